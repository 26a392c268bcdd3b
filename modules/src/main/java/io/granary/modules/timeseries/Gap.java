package io.granary.modules.timeseries;

import io.granary.modules.timeseries.storage.Accumulator;
import io.granary.modules.timeseries.storage.Sample;
import io.granary.modules.timeseries.storage.SampleSource;
import org.jspecify.annotations.Nullable;

/**
 * The two numbers before and the two after a time without any. They give empty buckets their values. A number is a sample that is not
 * NaN, and is null here if it does not exist.
 */
record Gap(@Nullable Sample secondBefore, @Nullable Sample before, @Nullable Sample after, @Nullable Sample secondAfter) {

    static Gap around(long timestamp, SampleSource source, SampleFilter filter) {
        SampleCursor earlier = new SampleCursor(source, 0, timestamp - 1, true, filter, null);
        SampleCursor later = new SampleCursor(source, timestamp, Long.MAX_VALUE, false, filter, null);
        Sample before = earlier.nextNumber();
        return new Gap(earlier.nextNumber(), before, later.nextNumber(), later.nextNumber());
    }

    boolean contains(long timestamp) {
        return (before == null || before.timestamp() < timestamp) && (after == null || timestamp <= after.timestamp());
    }

    /** The time-weighted average between two times. Beyond the series, a value lasts for half the interval of the nearest samples. */
    double average(long from, long to) {
        if (before != null && after != null) {
            return (Accumulator.interpolate(before.timestamp(), before.value(), after.timestamp(), after.value(), from)
                    + Accumulator.interpolate(before.timestamp(), before.value(), after.timestamp(), after.value(), to)) / 2;
        }
        if (after != null && secondAfter != null && after.timestamp() - to < (secondAfter.timestamp() - after.timestamp()) / 2) {
            return after.value();
        }
        if (before != null && secondBefore != null && from - before.timestamp() < (before.timestamp() - secondBefore.timestamp()) / 2) {
            return before.value();
        }
        return Double.NaN;
    }
}
