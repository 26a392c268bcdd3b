package io.granary.modules.timeseries;

import static io.granary.modules.timeseries.SeriesArguments.ABSENT;
import static io.granary.modules.timeseries.SeriesArguments.error;
import static io.granary.modules.timeseries.SeriesArguments.find;

import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import java.util.Arrays;
import java.util.stream.IntStream;

/** The options {@code FILTER_BY_VALUE} and {@code FILTER_BY_TS}. */
final class SampleFilter {

    static final SampleFilter NONE = new SampleFilter(false, 0, 0, new long[0]);

    private static final int TIMESTAMPS_MAX = 128;

    private final boolean byValue;
    private final double min;
    private final double max;

    /** Sorted; empty for all timestamps. */
    private final long[] timestamps;

    private SampleFilter(boolean byValue, double min, double max, long[] timestamps) {
        this.byValue = byValue;
        this.min = min;
        this.max = max;
        this.timestamps = timestamps;
    }

    static SampleFilter parse(Request request, int from) {
        int at = find(request, "FILTER_BY_VALUE", from);
        if (at == ABSENT) {
            return new SampleFilter(false, 0, 0, timestamps(request, from));
        }
        if (at + 2 >= request.count()) {
            throw error("FILTER_BY_VALUE one or more arguments are missing");
        }
        return new SampleFilter(true, Arguments.decimal(request, at + 1, error("Couldn't parse MIN")),
                Arguments.decimal(request, at + 2, error("Couldn't parse MAX")), timestamps(request, from));
    }

    private static long[] timestamps(Request request, int from) {
        int at = find(request, "FILTER_BY_TS", from);
        if (at == ABSENT) {
            return NONE.timestamps;
        }
        long[] timestamps = IntStream.rangeClosed(at + 1, at + TIMESTAMPS_MAX).takeWhile(i -> SeriesArguments.isTimestamp(request, i))
                .mapToLong(i -> Arguments.integer(request, i)).sorted().toArray();
        if (timestamps.length == 0) {
            throw error("FILTER_BY_TS one or more arguments are missing");
        }
        return timestamps;
    }

    long lowestTimestamp() {
        return timestamps.length == 0 ? 0 : timestamps[0];
    }

    long highestTimestamp() {
        return timestamps.length == 0 ? Long.MAX_VALUE : timestamps[timestamps.length - 1];
    }

    boolean accepts(long timestamp, double value) {
        return (!byValue || (value >= min && value <= max)) && (timestamps.length == 0 || Arrays.binarySearch(timestamps, timestamp) >= 0);
    }
}
