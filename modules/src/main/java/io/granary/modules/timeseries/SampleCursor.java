package io.granary.modules.timeseries;

import io.granary.modules.timeseries.storage.Sample;
import io.granary.modules.timeseries.storage.SampleSource;
import io.granary.modules.timeseries.storage.Samples;
import org.jspecify.annotations.Nullable;

/** The samples of a series between two timestamps, both inclusive. */
final class SampleCursor implements Rows {

    private final SampleSource source;
    private final long from;
    private final long to;
    private final boolean reverse;
    private final SampleFilter filter;
    private final Samples block = new Samples();

    /** The timestamp from which the next block is read, or {@link SampleSource#END}. */
    private long position;

    private int index;
    private int left;

    /** A sample after the stored ones that has not been returned yet. */
    private @Nullable Sample latest;

    SampleCursor(SampleSource source, long from, long to, boolean reverse) {
        this(source, from, to, reverse, SampleFilter.NONE, null);
    }

    SampleCursor(SampleSource source, long from, long to, boolean reverse, SampleFilter filter, @Nullable Sample latest) {
        this.source = source;
        this.from = Math.max(from, filter.lowestTimestamp());
        this.to = Math.min(to, filter.highestTimestamp());
        this.reverse = reverse;
        this.filter = filter;
        this.latest = latest != null && latest.timestamp() >= from && latest.timestamp() <= to ? latest : null;
        position = reverse ? this.to : this.from;
    }

    /** The sample with a timestamp, or null. */
    static @Nullable Sample at(SampleSource source, long timestamp) {
        SampleCursor samples = new SampleCursor(source, timestamp, timestamp, false);
        return samples.next() ? new Sample(timestamp, samples.value()) : null;
    }

    @Override
    public boolean next() {
        while (left > 0 || readBlock()) {
            left--;
            index += reverse ? -1 : 1;
            if (filter.accepts(timestamp(), value())) {
                return true;
            }
        }
        return false;
    }

    /** Returns false if no block with a sample in the range is left. */
    private boolean readBlock() {
        while (left <= 0) {
            block.clear();
            boolean stored = position >= from && position <= to;
            if (latest != null && (reverse || !stored)) {
                block.add(latest.timestamp(), latest.value());
                select(from, to);
                // the bucket may be closed before the next read
                position = reverse ? Math.min(position, latest.timestamp() - 1) : SampleSource.END;
                latest = null;
            } else if (stored) {
                long begin = position;
                position = source.read(begin, reverse, block);
                select(reverse ? from : begin, reverse ? begin : latest == null ? to : latest.timestamp() - 1);
            } else {
                return false;
            }
        }
        return true;
    }

    private void select(long lowest, long highest) {
        int first = block.ceiling(lowest);
        int end = block.higher(highest);
        index = reverse ? end : first - 1;
        left = end - first;
    }

    /** Moves to the next sample that is not NaN. Returns null if there is none. */
    @Nullable Sample nextNumber() {
        while (next()) {
            if (!Double.isNaN(value())) {
                return new Sample(timestamp(), value());
            }
        }
        return null;
    }

    @Override
    public long timestamp() {
        return block.timestamp(index);
    }

    double value() {
        return block.value(index);
    }

    @Override
    public int columns() {
        return 1;
    }

    @Override
    public double value(int column) {
        return value();
    }
}
