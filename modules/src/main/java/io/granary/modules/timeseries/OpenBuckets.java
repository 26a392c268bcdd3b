package io.granary.modules.timeseries;

import io.granary.modules.timeseries.storage.Accumulator;
import io.granary.modules.timeseries.storage.Aggregator;
import io.granary.modules.timeseries.storage.Buckets;
import io.granary.modules.timeseries.storage.Rule;
import io.granary.modules.timeseries.storage.Sample;
import io.granary.modules.timeseries.storage.Series;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Rebuilds the open bucket of a compaction rule, which the DUMP of Redis leaves out. It has two inputs: the samples of the source, and the
 * present aggregate, which {@code TS.GET destination LATEST} returns. The samples alone are not enough, because some may have expired, or
 * may be older than the rule.
 */
public final class OpenBuckets {

    /** Another implementation may round the last digits differently. */
    private static final double TOLERANCE = 1e-9;

    private OpenBuckets() {}

    /** Whether the state of an aggregator is more than its result. */
    public static boolean needsSamples(Aggregator aggregator) {
        return Accumulator.ofResult(aggregator, 0) == null;
    }

    /**
     * Returns the rule with its state, or null if the samples do not explain the aggregate.
     *
     * @param rule without an open bucket
     * @param latest the latest sample of the destination, including the open bucket; null if there is none
     */
    public static @Nullable Rule rebuild(Rule rule, Series source, @Nullable Sample latest) {
        long start = rule.buckets().startOf(source.lastTimestamp());
        if (source.isEmpty() || latest == null || latest.timestamp() != Buckets.first(start)) {
            return rule;
        }
        Aggregator aggregator = rule.accumulator().aggregator();
        if (aggregator.counts()) {
            long[] count = {Double.doubleToLongBits(latest.value())};
            return opened(rule, start, new Accumulator(aggregator, count, latest.value() > 0));
        }
        if (!needsSamples(aggregator)) {
            Accumulator result = new Accumulator(aggregator, false);
            result.add(source.lastTimestamp(), latest.value());
            return opened(rule, start, result);
        }
        // the first bucket of a rule does not know the sample before it
        return Stream.of(true, false).flatMap(preceded -> Stream.ofNullable(fromSamples(rule, source, preceded)))
                .filter(rebuilt -> isClose(rebuilt.accumulator().result(), latest.value())).findFirst().orElse(null);
    }

    /** For a server that does not report the aggregate of an open bucket. Returns null if samples of this bucket may have expired. */
    public static @Nullable Rule rebuild(Rule rule, Series source) {
        return source.isEmpty() ? rule : fromSamples(rule, source, true);
    }

    private static @Nullable Rule fromSamples(Rule rule, Series source, boolean preceded) {
        long start = rule.buckets().startOf(source.lastTimestamp());
        long first = Buckets.first(start);
        if (source.retainedFrom() > first) {
            return null;
        }
        Accumulator state = new Accumulator(rule.accumulator().aggregator(), false);
        state.begin(first, rule.buckets().end(start));
        state.precede(preceded ? new SampleCursor(source, 0, first - 1, true).nextNumber() : null);
        for (SampleCursor samples = new SampleCursor(source, first, Long.MAX_VALUE, false); samples.next(); ) {
            state.add(samples.timestamp(), samples.value());
        }
        return opened(rule, start, state);
    }

    private static Rule opened(Rule rule, long start, Accumulator state) {
        return new Rule(rule.destination(), rule.buckets(), state, Buckets.first(start));
    }

    private static boolean isClose(double one, double other) {
        return Double.compare(one, other) == 0 || Math.abs(one - other) <= TOLERANCE * Math.abs(other);
    }
}
