package io.granary.modules.timeseries;

import io.granary.modules.timeseries.storage.Accumulator;
import io.granary.modules.timeseries.storage.Aggregator;
import io.granary.modules.timeseries.storage.Buckets;
import io.granary.modules.timeseries.storage.Sample;
import io.granary.modules.timeseries.storage.SampleSource;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The buckets of a range, with one column for each aggregator. With {@code EMPTY}, buckets without samples are included, but not before
 * the first number of the series or after its last one.
 */
final class AggregatedRows implements Rows {

    private final RangeQuery query;
    private final Buckets buckets;
    private final SampleSource source;
    private final SampleCursor samples;
    private final Accumulator[] accumulators;
    private final double[] values;
    private final boolean weighted;

    /** From the start of a bucket to that of the next one in the direction of the range. */
    private final long step;

    private boolean begun;

    /** Whether {@link #samples} is at a sample that no bucket has taken yet. */
    private boolean hasSample;

    private long bucket;
    private long nextEmpty;
    private long lowestEmpty;

    /** Unsigned. */
    private long emptyLeft;

    private @Nullable Gap gap;
    private @Nullable Gap carriedGap;

    AggregatedRows(RangeQuery query, List<Aggregator> aggregators, SampleSource source, SampleCursor samples) {
        this.query = query;
        this.buckets = query.buckets();
        this.source = source;
        this.samples = samples;
        accumulators = aggregators.stream().map(each -> new Accumulator(each, query.isReverse())).toArray(Accumulator[]::new);
        values = new double[accumulators.length];
        weighted = aggregators.contains(Aggregator.TWA);
        step = query.isReverse() ? -buckets.duration() : buckets.duration();
        hasSample = samples.next();
        if (query.reportsEmpty() && query.from() <= query.to()) {
            planEmpty(buckets.startOf(query.isReverse() ? query.to() : query.from()), true);
        }
    }

    @Override
    public boolean next() {
        while (emptyLeft == 0 && hasSample) {
            boolean hasValue = aggregate();
            if (query.reportsEmpty()) {
                planEmpty(bucket + step, !hasSample);
            }
            if (hasValue) {
                return true;
            }
        }
        if (emptyLeft == 0) {
            return false;
        }
        query.countEmptyBucket();
        emptyLeft--;
        bucket = nextEmpty;
        nextEmpty += step;
        Arrays.setAll(values, column -> emptyValue(accumulators[column].aggregator(), lowestEmpty));
        return true;
    }

    /** Plans the empty buckets from one up to the next sample, or to the end of the range. */
    private void planEmpty(long first, boolean atEdge) {
        long end = hasSample ? buckets.startOf(samples.timestamp()) : buckets.startOf(query.isReverse() ? query.from() : query.to()) + step;
        nextEmpty = first;
        emptyLeft = Long.divideUnsigned(query.isReverse() ? first - end : end - first, buckets.duration());
        lowestEmpty = query.isReverse() ? end - step : first;
        if (emptyLeft != 0 && atEdge) {
            Gap edge = gapAt(low(first));
            emptyLeft = lowestEmpty < 0 || edge.before() == null || edge.after() == null ? 0 : emptyLeft;
        }
    }

    /** Takes the samples of the next bucket. Returns whether the bucket is a row. */
    private boolean aggregate() {
        bucket = buckets.startOf(samples.timestamp());
        Sample predecessor = weighted && !begun ? neighbor(samples.timestamp(), !query.isReverse()) : null;
        begun = true;
        for (Accumulator each : accumulators) {
            each.advance(low(bucket), high(bucket));
            each.precede(predecessor);
        }
        long last;
        do {
            last = samples.timestamp();
            for (Accumulator each : accumulators) {
                each.add(last, samples.value());
            }
            hasSample = samples.next();
        } while (hasSample && buckets.contains(bucket, samples.timestamp()));
        Sample successor = !weighted ? null : hasSample ? new Sample(samples.timestamp(), samples.value())
                : neighbor(last, query.isReverse());
        return finish(successor);
    }

    private boolean finish(@Nullable Sample successor) {
        boolean isRow = query.reportsEmpty();
        for (Accumulator each : accumulators) {
            isRow |= each.hasSamples();
        }
        for (int column = 0; isRow && column < values.length; column++) {
            Accumulator each = accumulators[column];
            if (successor != null) {
                each.follow(successor.timestamp(), successor.value());
            }
            values[column] = each.hasSamples() ? each.result() : emptyValue(each.aggregator(), low(bucket));
        }
        return isRow;
    }

    /** The nearest number before or after a timestamp, also outside the range. */
    private @Nullable Sample neighbor(long timestamp, boolean earlier) {
        if (earlier) {
            return new SampleCursor(source, 0, timestamp - 1, true, query.filter(), null).nextNumber();
        }
        return timestamp == Long.MAX_VALUE ? null
                : new SampleCursor(source, timestamp + 1, Long.MAX_VALUE, false, query.filter(), null).nextNumber();
    }

    /** @param carriedTo LAST repeats the last number before this time */
    private double emptyValue(Aggregator aggregator, long carriedTo) {
        if (aggregator == Aggregator.TWA) {
            return gapAt(low(bucket)).average(low(bucket), high(bucket));
        }
        if (aggregator == Aggregator.LAST && (carriedGap == null || !carriedGap.contains(carriedTo))) {
            carriedGap = Gap.around(carriedTo, source, query.filter());
        }
        Sample carried = aggregator == Aggregator.LAST && carriedGap != null ? carriedGap.before() : null;
        return carried != null ? carried.value() : aggregator == Aggregator.SUM || aggregator.counts() ? 0 : Double.NaN;
    }

    private Gap gapAt(long timestamp) {
        if (gap == null || !gap.contains(timestamp)) {
            gap = Gap.around(timestamp, source, query.filter());
        }
        return gap;
    }

    private long low(long start) {
        return Math.max(start, query.from());
    }

    private long high(long start) {
        return Math.min(buckets.end(start), query.to());
    }

    @Override
    public long timestamp() {
        return Buckets.first(bucket) + query.reportedOffset();
    }

    @Override
    public int columns() {
        return values.length;
    }

    @Override
    public double value(int column) {
        return values[column];
    }
}
