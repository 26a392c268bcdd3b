package io.granary.modules.timeseries;

import io.granary.modules.timeseries.storage.Accumulator;
import io.granary.modules.timeseries.storage.Aggregator;
import io.granary.modules.timeseries.storage.Buckets;
import io.granary.modules.timeseries.storage.DuplicatePolicy;
import io.granary.modules.timeseries.storage.Links;
import io.granary.modules.timeseries.storage.Rule;
import io.granary.modules.timeseries.storage.Sample;
import io.granary.modules.timeseries.storage.Series;
import io.granary.modules.timeseries.storage.SeriesEditor;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.tree.ByteTree;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Keeps the destinations of a source series up to date after a change of its samples, for one call. */
final class Compactions {

    private static final CommandException UNCORRECTABLE = SeriesArguments.error(
            "the sample would falsify the aggregate of a compaction bucket whose older samples have expired");

    private final SlotCall call;
    private final SeriesEditor source;
    private final Links links;

    /** What replaces the recomputation of a bucket, or follows that of a deletion, by the key of the rule's destination. */
    private final Map<String, Consumer<SeriesEditor>> corrections = new HashMap<>();

    Compactions(SlotCall call, SeriesEditor source) {
        this.call = call;
        this.source = source;
        this.links = source.links();
    }

    // -- links

    static Stream<String> peers(Links links) {
        return Stream.concat(Stream.ofNullable(links.source()), links.rules().stream().map(Rule::destination));
    }

    static boolean isNamed(SlotStore store, long record, String key) {
        return store.keyLength(record) == key.length() && SeriesArguments.key(store, record).equals(key);
    }

    /** Opens a series of the call's slot for a change. If it has expired, its removal is replicated before the change. */
    static @Nullable SeriesEditor edit(SlotCall call, String key) {
        long record = call.lookupWrite(SeriesArguments.bytes(key));
        return isSeries(call.store(), record) ? SeriesEditor.of(call.store(), record, call.trees().bytes()) : null;
    }

    static boolean isSeries(SlotStore store, long record) {
        return record != SlotStore.NONE && store.type(record) == ValueType.TIME_SERIES.code
                && !(store.mayHaveNotes() && store.notes().isDamaged(record));
    }

    /** The links of the series under a key; none if there is no series. */
    @FunctionalInterface
    interface Peers {

        Links linksOf(String key);

        /**
         * Does not remove expired keys.
         *
         * @param use gets the record of each series that is read
         */
        static Peers toRead(SlotStore store, ByteTree tree, LongPredicate hasExpired, LongConsumer use) {
            return key -> {
                long record = store.find(SeriesArguments.bytes(key));
                if (!isSeries(store, record) || hasExpired.test(record)) {
                    return Links.NONE;
                }
                use.accept(record);
                return Series.of(store, record, tree).links();
            };
        }

        static Peers toRead(SlotCall call) {
            return toRead(call, record -> call.keyTouch().read(call.store(), record, call.nowMs()));
        }

        /** Sets no access clock. */
        static Peers toInspect(SlotCall call) {
            return toRead(call, _ -> { });
        }

        private static Peers toRead(SlotCall call, LongConsumer use) {
            return toRead(call.store(), call.trees().bytes(), record -> call.hasExpired(call.store(), record), use);
        }

        static Peers toWrite(SlotCall call) {
            return key -> {
                Series peer = edit(call, key);
                return peer == null ? Links.NONE : peer.links();
            };
        }

        /** The links that the other keys confirm. */
        default Links active(Links links) {
            return new Links(links.key(), ruleOf(links) == null ? null : links.source(),
                    links.rules().stream().filter(rule -> isDestination(linksOf(rule.destination()), links)).toList());
        }

        /** The aggregate of the open bucket, which the source has not written to a destination yet. */
        default @Nullable Sample latest(Series destination) {
            Rule rule = ruleOf(destination.links());
            Sample latest = rule == null ? null : rule.latest();
            return latest != null && (destination.isEmpty() || latest.timestamp() > destination.lastTimestamp()) ? latest : null;
        }

        private @Nullable Rule ruleOf(Links destination) {
            return destination.source() == null ? null : linksOf(destination.source()).ruleFor(destination.key());
        }
    }

    /** Rules cannot be chained, so a series is never its own destination. */
    private static boolean isDestination(Links destination, Links source) {
        return source.key().equals(destination.source()) && destination.rules().isEmpty();
    }

    /** Reports a change of a key that the request does not name. */
    static void changed(SlotCall call, SeriesEditor series, @Nullable String event) {
        SlotStore store = call.store();
        store.changed(store.memory(), store.keyOffset(series.record()), store.keyLength(series.record()), event);
        if (call.recording()) {
            call.effects().anyKey();
        }
    }

    /**
     * Replicates a series and its peers as they are, because the request would have another result on a replica. For example, a change
     * may have run out of memory after some of its steps.
     */
    static void repeatWhole(SlotCall call, SeriesEditor series) {
        if (call.recording() && series.hasLinks()) {
            SlotStore store = call.store();
            TimeSeriesKind.repeat(call.effects(), store, series.record());
            peers(series.links()).mapToLong(peer -> store.find(SeriesArguments.bytes(peer))).filter(record -> isSeries(store, record))
                    .forEach(record -> TimeSeriesKind.repeat(call.effects(), store, record));
        }
    }

    /** About the bytes that {@link #repeatWhole} replicates. */
    static long wholeBytes(SlotStore store, SeriesEditor series) {
        return store.memoryUsage(series.record()) + peers(series.links()).mapToLong(peer -> store.find(SeriesArguments.bytes(peer)))
                .filter(record -> isSeries(store, record)).map(store::memoryUsage).sum();
    }

    // -- changes of the source

    /** The source has got a new latest sample. */
    void appended(long timestamp, double value) {
        keepRules(rule -> {
            long start = rule.buckets().startOf(timestamp);
            if (rule.openBucket() == Rule.NO_BUCKET) {
                rule.accumulator().begin(Buckets.first(start), rule.buckets().end(start));
                rule.openBucket(Buckets.first(start));
            }
            if (start <= rule.openBucket()) {
                touchDestination(rule);
            } else if (!withDestination(rule, destination -> close(rule, destination, timestamp, value))) {
                return false;
            }
            rule.accumulator().add(timestamp, value);
            return true;
        });
    }

    /** A sample in the open bucket is a use of the destination, which could otherwise be evicted before the bucket closes. */
    private void touchDestination(Rule rule) {
        MemorySegment key = call.scratchCopy(SeriesArguments.bytes(rule.destination()));
        long record = call.store().find(key, 0, rule.destination().length());
        if (isSeries(call.store(), record)) {
            call.touchWritten(record);
        }
    }

    private void close(Rule rule, SeriesEditor destination, long timestamp, double value) {
        rule.accumulator().follow(timestamp, value);
        if (put(destination, rule.openBucket(), rule.accumulator())) {
            changed(call, destination, "ts.add:dest");
        }
        long start = rule.buckets().startOf(timestamp);
        rule.accumulator().advance(start, rule.buckets().end(start));
        rule.openBucket(start);
    }

    /**
     * Prepares {@link #updated} before the source changes. Returns whether a rule needs more than the recomputation of one bucket.
     *
     * @throws CommandException if this is impossible, unless the primary has accepted the sample
     */
    boolean prepareUpdate(long timestamp, double value, DuplicatePolicy policy) {
        Sample old = SampleCursor.at(source, timestamp);
        if (old != null && policy.refuses(old.value(), value)) {
            return false;
        }
        Sample added = new Sample(timestamp, old == null ? value : policy.merge(old.value(), value));
        for (Rule rule : links.rules()) {
            withDestination(rule, destination -> {
                StoredAggregate aggregate = new StoredAggregate(rule, source, destination, timestamp);
                if (aggregate.includesExpired()) {
                    prepareCorrection(rule, aggregate, old, added);
                } else if (rule.accumulator().aggregator() == Aggregator.TWA) {
                    prepareNeighbors(rule, aggregate, old, added);
                } else if (aggregate.mayBecomeEmpty(old, added)) {
                    long start = rule.buckets().startOf(timestamp);
                    corrections.put(rule.destination(), changed -> replace(changed, Buckets.first(start), recomputed(rule, start)));
                }
            });
        }
        return !corrections.isEmpty();
    }

    private void prepareCorrection(Rule rule, StoredAggregate aggregate, @Nullable Sample old, Sample added) {
        if (aggregate.ignores(old, added)) {
            corrections.put(rule.destination(), _ -> { });
            return;
        }
        Accumulator corrected = aggregate.corrected(old, added);
        if (corrected != null) {
            long first = Buckets.first(rule.buckets().startOf(added.timestamp()));
            corrections.put(rule.destination(),
                    aggregate.isOpen() ? _ -> rule.accumulator(corrected) : destination -> replace(destination, first, corrected));
        } else {
            refuse();
        }
    }

    /** TWA interpolates between buckets, so the first and the last number of a bucket also count in the neighboring buckets. */
    private void prepareNeighbors(Rule rule, StoredAggregate own, @Nullable Sample old, Sample added) {
        long timestamp = added.timestamp();
        Sample before = new SampleCursor(source, 0, timestamp - 1, true).nextNumber();
        boolean lacksBefore = before == null && own.followsExpired();
        if (own.ignores(old, added)) {
            if (lacksBefore) {
                corrections.put(rule.destination(), _ -> { });
            }
            return;
        }
        StoredAggregate previous = before == null ? null : own.neighbor(before.timestamp());
        if (lacksBefore || (previous != null && previous.includesExpired())) {
            refuse();
            return;
        }
        StoredAggregate next = neighborAfter(own, timestamp);
        if (previous != null || next != null) {
            refreshLater(rule, Stream.of(previous, own, next));
        }
    }

    /** The bucket whose line begins at the last number up to a timestamp, unless it is the bucket of this timestamp. */
    private @Nullable StoredAggregate neighborAfter(StoredAggregate own, long timestamp) {
        Sample after = own.isOpen() ? null : new SampleCursor(source, timestamp + 1, Long.MAX_VALUE, false).nextNumber();
        return own.neighbor(after == null ? source.lastTimestamp() : after.timestamp());
    }

    private void refreshLater(Rule rule, Stream<@Nullable StoredAggregate> buckets) {
        List<Long> starts = buckets.filter(Objects::nonNull).map(StoredAggregate::start).toList();
        corrections.put(rule.destination(), changed -> starts.forEach(start -> refresh(rule, start, changed)));
    }

    private void refuse() {
        if (!call.settings().streamed()) {
            throw UNCORRECTABLE;
        }
    }

    private void replace(SeriesEditor destination, long timestamp, Accumulator aggregate) {
        if (!put(destination, timestamp, aggregate)) {
            destination.delete(timestamp, timestamp);
        }
        changed(call, destination, null);
    }

    /** The source has got a late sample, or a new value for a timestamp. */
    void updated(long timestamp) {
        keepRules(rule -> withDestination(rule, destination -> {
            Consumer<SeriesEditor> correction = corrections.get(rule.destination());
            if (correction != null) {
                correction.accept(destination);
            } else {
                refresh(rule, rule.buckets().startOf(timestamp), destination);
            }
        }));
    }

    /** Recomputes an open or a closed bucket. */
    private void refresh(Rule rule, long start, SeriesEditor destination) {
        if (rule.buckets().contains(start, source.lastTimestamp())) {
            open(rule, start);
        } else if (recompute(rule, start, destination)) {
            changed(call, destination, null);
        }
    }

    /** Whether a deletion would recompute an aggregate that includes expired samples. */
    boolean wouldFalsify(long from, long to) {
        if (links.rules().isEmpty() || from > to || from == 0) {
            return false;
        }
        // The bucket of the previous sample loses samples, or is opened again. That sample may have expired.
        SampleCursor kept = new SampleCursor(source, 0, from - 1, true);
        boolean isKept = kept.next();
        long previous = isKept ? kept.timestamp() : from - 1;
        for (Rule rule : links.rules()) {
            SeriesEditor destination = destinationOf(rule);
            boolean recomputed = (isKept && to >= source.lastTimestamp())
                    || rule.buckets().contains(rule.buckets().startOf(previous), from);
            if (destination != null && recomputed && new StoredAggregate(rule, source, destination, previous).includesExpired()) {
                return true;
            }
            if (destination != null && rule.accumulator().aggregator() == Aggregator.TWA && lacksLineTo(from, rule, destination)) {
                return true;
            }
        }
        return false;
    }

    /** Whether the last number before a timestamp has expired, or the weighted average of its bucket cannot be recomputed. */
    private boolean lacksLineTo(long timestamp, Rule rule, Series destination) {
        Sample before = new SampleCursor(source, 0, timestamp - 1, true).nextNumber();
        StoredAggregate aggregate = new StoredAggregate(rule, source, destination, before == null ? timestamp : before.timestamp());
        return aggregate.includesExpired() || (before == null && aggregate.followsExpired());
    }

    /** Prepares {@link #deleted} before the source changes. Returns whether TWA has to recompute a bucket outside the range. */
    boolean prepareDeletion(long from, long to) {
        for (Rule rule : links.rules()) {
            if (rule.accumulator().aggregator() == Aggregator.TWA && new SampleCursor(source, from, to, false).nextNumber() != null) {
                withDestination(rule, destination -> {
                    Sample before = new SampleCursor(source, 0, from - 1, true).nextNumber();
                    StoredAggregate previous = before == null ? null
                            : new StoredAggregate(rule, source, destination, from).neighbor(before.timestamp());
                    StoredAggregate next = to >= source.lastTimestamp() ? null
                            : neighborAfter(new StoredAggregate(rule, source, destination, to), to);
                    if (previous != null || next != null) {
                        refreshLater(rule, Stream.of(previous, next));
                    }
                });
            }
        }
        return !corrections.isEmpty();
    }

    /** The source has lost the samples between two timestamps. */
    void deleted(long from, long to, long formerLast) {
        keepRules(rule -> withDestination(rule, destination -> {
            Buckets buckets = rule.buckets();
            long open = buckets.startOf(formerLast);
            long first = buckets.startOf(from);
            long last = buckets.startOf(to);
            if (first < open) {
                destination.delete(Buckets.first(first), Buckets.first(last < open ? last : last - buckets.duration()));
                recompute(rule, first, destination);
                if (last > first && last < open) {
                    recompute(rule, last, destination);
                }
            }
            if (last >= open) {
                reopen(rule, open, destination);
            }
            corrections.getOrDefault(rule.destination(), _ -> { }).accept(destination);
            changed(call, destination, null);
        }));
    }

    /** Recomputes the open bucket. If it has become empty, the destination's sample for the previous one is withdrawn. */
    private void reopen(Rule rule, long open, SeriesEditor destination) {
        long start = rule.buckets().startOf(source.lastTimestamp());
        if (!source.isEmpty() && (start == open || destination.delete(Buckets.first(start), Buckets.first(start)) > 0)) {
            open(rule, start);
        } else {
            rule.accumulator().begin(0, 0);
            rule.openBucket(Rule.NO_BUCKET);
        }
    }

    private void open(Rule rule, long start) {
        accumulate(source, rule.buckets(), start, rule.accumulator());
        rule.openBucket(Buckets.first(start));
    }

    /** Writes the aggregate of a closed bucket. Returns false if there is none. */
    private boolean recompute(Rule rule, long start, SeriesEditor destination) {
        return put(destination, Buckets.first(start), recomputed(rule, start));
    }

    private Accumulator recomputed(Rule rule, long start) {
        Accumulator accumulator = new Accumulator(rule.accumulator().aggregator(), false);
        accumulate(source, rule.buckets(), start, accumulator);
        return accumulator;
    }

    static void accumulate(Series source, Buckets buckets, long start, Accumulator into) {
        long first = Buckets.first(start);
        long last = buckets.last(start);
        boolean weighted = into.aggregator() == Aggregator.TWA;
        into.begin(first, buckets.end(start));
        if (weighted) {
            into.precede(new SampleCursor(source, 0, first - 1, true).nextNumber());
        }
        for (SampleCursor samples = new SampleCursor(source, first, last, false); samples.next(); ) {
            into.add(samples.timestamp(), samples.value());
        }
        Sample next = weighted && last < Long.MAX_VALUE ? new SampleCursor(source, last + 1, Long.MAX_VALUE, false).nextNumber() : null;
        if (next != null) {
            into.follow(next.timestamp(), next.value());
        }
    }

    private static boolean put(SeriesEditor destination, long timestamp, Accumulator aggregate) {
        return aggregate.hasSamples() && timestamp >= destination.retainedFrom()
                && destination.put(timestamp, aggregate.result(), DuplicatePolicy.LAST);
    }

    /** Returns false if the rule has no destination any more. */
    private boolean withDestination(Rule rule, Consumer<SeriesEditor> change) {
        SeriesEditor destination = destinationOf(rule);
        if (destination != null) {
            change.accept(destination);
        }
        return destination != null;
    }

    private @Nullable SeriesEditor destinationOf(Rule rule) {
        SeriesEditor destination = edit(call, rule.destination());
        return destination != null && isDestination(destination.links(), links) ? destination : null;
    }

    /** Updates each rule, and stores those for which the update returns true. */
    private void keepRules(Predicate<Rule> update) {
        if (!links.rules().isEmpty()) {
            List<Rule> kept = new ArrayList<>();
            for (Rule rule : links.rules()) {
                if (update.test(rule)) {
                    kept.add(rule);
                } else {
                    call.keyspace().droppedRules().add(links.key(), rule.destination());
                }
            }
            source.links(new Links(links.key(), links.source(), kept));
        }
    }
}
