package io.granary.modules.timeseries;

import io.granary.modules.timeseries.storage.Accumulator;
import io.granary.modules.timeseries.storage.Aggregator;
import io.granary.modules.timeseries.storage.Buckets;
import io.granary.modules.timeseries.storage.Rule;
import io.granary.modules.timeseries.storage.Sample;
import io.granary.modules.timeseries.storage.Series;
import org.jspecify.annotations.Nullable;

/**
 * What a rule has stored for one bucket, before a change of its source: the state of the open bucket, or a sample of the destination.
 *
 * <p>A bucket is normally recomputed from the source. If some of its samples have expired, that would drop them from the aggregate, so the
 * aggregate is corrected instead. The correction depends only on unexpired samples and on the rule, so replicas compute the same one.
 */
final class StoredAggregate {

    /** The order of the samples changes an aggregate by less than this fraction. */
    private static final double ROUNDING_MAX = 1e-6;

    private final Rule rule;
    private final Aggregator aggregator;
    private final Series source;
    private final Series destination;
    private final long start;
    private final long first;
    private final long last;
    private final boolean open;

    /** Null if the bucket has no aggregate. */
    private final @Nullable Sample stored;

    /** @param timestamp any one in the bucket */
    StoredAggregate(Rule rule, Series source, Series destination, long timestamp) {
        this.rule = rule;
        this.source = source;
        this.destination = destination;
        aggregator = rule.accumulator().aggregator();
        start = rule.buckets().startOf(timestamp);
        first = Buckets.first(start);
        last = rule.buckets().last(start);
        open = rule.buckets().contains(start, source.lastTimestamp());
        if (open) {
            stored = rule.openBucket() == first && rule.accumulator().hasSamples() ? rule.latest() : null;
        } else {
            stored = SampleCursor.at(destination, first);
        }
    }

    /** Whether the aggregate includes samples that the source may no longer have. */
    boolean includesExpired() {
        if (stored == null) {
            return false;
        }
        if (aggregator == Aggregator.TWA) {
            return lacksStartOfLine();
        }
        // after TS.ALTER or TS.DEL, the retention period may begin before the samples that have expired
        return first < source.retainedFrom() || (!new SampleCursor(source, 0, first - 1, true).next() && !isReproducible(stored.value()));
    }

    /** TWA also depends on the last number before the bucket. */
    private boolean lacksStartOfLine() {
        if (new SampleCursor(source, 0, first - 1, true).nextNumber() != null) {
            return false;
        }
        Sample earliest = new SampleCursor(source, first, last, false).nextNumber();
        if (earliest == null || earliest.timestamp() == first) {
            return earliest == null;
        }
        return open ? rule.accumulator().coveredFrom() < earliest.timestamp()
                : first < source.retainedFrom() || new SampleCursor(destination, 0, first - 1, true).next();
    }

    /** Whether the samples of the bucket give a result, or its latest samples do, which a newer rule has aggregated alone. */
    private boolean isReproducible(double result) {
        Accumulator all = new Accumulator(aggregator, false);
        Compactions.accumulate(source, rule.buckets(), start, all);
        if (all.hasSamples() && Double.compare(all.result(), result) == 0) {
            return true;
        }
        Accumulator latest = new Accumulator(aggregator, true);
        for (SampleCursor samples = new SampleCursor(source, first, last, true); samples.next(); ) {
            latest.add(samples.timestamp(), samples.value());
            if (latest.hasSamples() && Math.abs(latest.result() - result) <= ROUNDING_MAX * Math.abs(result)) {
                return true;
            }
        }
        return false;
    }

    boolean isOpen() {
        return open;
    }

    long start() {
        return start;
    }

    /** The bucket with a timestamp. Returns null if it is this bucket, or if the rule has stored nothing for it. */
    @Nullable StoredAggregate neighbor(long timestamp) {
        if (rule.buckets().contains(start, timestamp)) {
            return null;
        }
        StoredAggregate other = new StoredAggregate(rule, source, destination, timestamp);
        return other.stored != null || rule.openBucket() == other.first ? other : null;
    }

    /** Whether an earlier bucket has an aggregate, and samples may have expired. */
    boolean followsExpired() {
        return source.retainedFrom() > 0 && new SampleCursor(destination, 0, first - 1, true).next();
    }

    /** Whether a closed bucket loses a sample, as it does for COUNTNAN if a number replaces NaN. */
    boolean mayBecomeEmpty(@Nullable Sample old, Sample added) {
        return !open && stored != null && old != null && aggregator.accepts(old.value()) && !aggregator.accepts(added.value());
    }

    /** Whether a sample leaves the aggregate as it is, whatever the other samples are. */
    boolean ignores(@Nullable Sample old, Sample added) {
        return (old != null && Double.compare(old.value(), added.value()) == 0)
                || (!aggregator.accepts(added.value()) && (old == null || !aggregator.accepts(old.value())));
    }

    /**
     * The state after a sample that the aggregate does not ignore. Returns null if this state depends on the expired samples.
     *
     * @param old the sample that it replaces
     */
    @Nullable Accumulator corrected(@Nullable Sample old, Sample added) {
        Accumulator state = open ? rule.accumulator().copy() : stored == null ? null : Accumulator.ofResult(aggregator, stored.value());
        return state != null && correct(state, old, added) ? state : null;
    }

    private boolean correct(Accumulator state, @Nullable Sample old, Sample added) {
        long timestamp = added.timestamp();
        Sample oldNumber = old == null || Double.isNaN(old.value()) ? null : old;
        switch (aggregator) {
            case FIRST -> {
                // an aggregate that differs from the earliest number is the value of an expired sample
                Sample earliest = new SampleCursor(source, first, last, false).nextNumber();
                return numberBefore(timestamp) != null
                        || (first < source.retainedFrom() && (earliest == null || earliest.value() != state.result()));
            }
            case LAST -> {
                if (numberAfter(timestamp) == null) {
                    state.add(timestamp, added.value());
                }
                return true;
            }
            case TWA -> {
                Sample before = numberBefore(timestamp);
                return before != null && before.timestamp() >= state.coveredFrom()
                        && state.reroute(before, oldNumber, added, numberAfter(timestamp));
            }
            default -> {
                if (old == null) {
                    state.add(timestamp, added.value());
                    return true;
                }
                if (findsExtremes()) {
                    return state.replace(old.value(), added.value()) || hasEqual(old);
                }
                return !mayLack(state, old) && state.replace(old.value(), added.value());
            }
        }
    }

    /**
     * Whether the rule may be newer than a sample, which must not be subtracted then. Nothing records the age of a rule. But its state then
     * equals that of later samples, or is too small for all samples of the bucket.
     */
    private boolean mayLack(Accumulator state, Sample sample) {
        boolean isTerm = aggregator.accepts(sample.value()) && (aggregator != Aggregator.SUM || sample.value() != 0);
        if (!isTerm || sample.timestamp() == source.lastTimestamp()) {
            return false;
        }
        Accumulator retained = new Accumulator(aggregator, true);
        boolean cancels = false;
        for (SampleCursor samples = new SampleCursor(source, first, last, true); samples.next(); ) {
            retained.add(samples.timestamp(), samples.value());
            cancels |= aggregator == Aggregator.SUM && samples.value() * sample.value() < 0;
            if (samples.timestamp() > sample.timestamp() && retained.hasSamples() && retained.compareTerms(state) == 0) {
                return true;
            }
        }
        return !cancels && retained.compareTerms(state) > 0;
    }

    private @Nullable Sample numberBefore(long timestamp) {
        return new SampleCursor(source, first, timestamp - 1, true).nextNumber();
    }

    private @Nullable Sample numberAfter(long timestamp) {
        return timestamp == last ? null : new SampleCursor(source, timestamp + 1, last, false).nextNumber();
    }

    private boolean findsExtremes() {
        return aggregator == Aggregator.MIN || aggregator == Aggregator.MAX || aggregator == Aggregator.RANGE;
    }

    /** Whether another sample of the bucket has the same value, and so keeps it as an extreme. */
    private boolean hasEqual(Sample sample) {
        for (SampleCursor samples = new SampleCursor(source, first, last, true); samples.next(); ) {
            if (samples.value() == sample.value() && samples.timestamp() != sample.timestamp()) {
                return true;
            }
        }
        return false;
    }
}
