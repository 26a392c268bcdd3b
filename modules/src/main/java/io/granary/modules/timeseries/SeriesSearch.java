package io.granary.modules.timeseries;

import io.granary.modules.timeseries.storage.Label;
import io.granary.modules.timeseries.storage.Sample;
import io.granary.modules.timeseries.storage.SampleSource;
import io.granary.modules.timeseries.storage.Series;
import io.granary.slots.SlotSet;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.HeapRoom;
import io.granary.slots.command.NameFilter;
import io.granary.slots.command.RowMemory;
import io.granary.slots.command.SlotCall;
import io.granary.slots.command.ValueCheck;
import io.granary.slots.keyspace.KeyTerms;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StripeLock;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.tree.ByteTree;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates a label query on the keys of this node. It takes the candidates from the label index, and locks the slot of each only to
 * read its labels or one block. So it finds every series that matches for the whole time, but is no snapshot.
 */
final class SeriesSearch {

    private static final int CANDIDATES_AT_ONCE = 256;
    private static final int TEXT_OVERHEAD_BYTES = 96;

    private final LabelQuery query;
    private final Keyspace keyspace;
    private final int database;
    private final long nowMs;
    private final NameFilter readable;
    private final Runnable step;
    private final RowMemory memory;
    private final Consumer<byte[]> results;
    private final ByteTree tree;

    /** What earlier results have contributed to TS.QUERYLABELS. */
    private final Set<String> listed = new HashSet<>();

    /** @param sample the one of TS.MGET, or the open bucket for a range */
    private record Match(String key, List<Label> labels, @Nullable Sample sample) {}

    SeriesSearch(
            LabelQuery query, Keyspace keyspace, int database, long nowMs, NameFilter readable, Runnable step, RowMemory memory,
            Consumer<byte[]> results) {
        this.query = query;
        this.keyspace = keyspace;
        this.database = database;
        this.nowMs = nowMs;
        this.readable = readable;
        this.step = step;
        this.memory = memory;
        this.results = results;
        tree = keyspace.newTrees().bytes();
    }

    void run(SlotSet slots) {
        KeyTerms index = keyspace.terms(database);
        if (index.isComplete()) {
            for (int term : query.filter.terms(index)) {
                List<KeyTerms.Key> keys = index.find(term, null, CANDIDATES_AT_ONCE);
                while (!keys.isEmpty()) {
                    visit(keys, slots);
                    keys = index.find(term, keys.getLast(), CANDIDATES_AT_ONCE);
                }
            }
        } else {
            scan(slots);
        }
        if (keyspace.terms(database) != index) {
            throw new CommandException("TRYAGAIN the database was replaced during the query");
        }
    }

    private void scan(SlotSet slots) {
        long cursor = 0;
        do {
            List<KeyTerms.Key> keys = new ArrayList<>();
            cursor = keyspace.scanStored(database, cursor, CANDIDATES_AT_ONCE,
                    (store, record) -> keys.add(new KeyTerms.Key(store.slot(), store.hash(record))));
            visit(keys, slots);
        } while (cursor != 0);
    }

    private void visit(List<KeyTerms.Key> keys, SlotSet slots) {
        for (KeyTerms.Key key : keys) {
            Match match = slots.contains(key.slot()) ? read(key, this::match) : null;
            if (match != null && (query.kind != LabelQuery.Kind.QUERYLABELS || addsText(match))) {
                long count = query.range == null ? 1 : query.range.count();
                List<Label> labels = query.needsLabels() ? match.labels : List.of();
                FoundSeries.encode(match.key, labels, rows(key, match), count, results);
            }
        }
    }

    private boolean addsText(Match match) {
        boolean adds = false;
        for (String text : query.listed(match.labels)) {
            if (query.repeatsLabels) {
                return true;
            } else if (listed.add(text)) {
                memory.take((long) TEXT_OVERHEAD_BYTES + text.length());
                adds = true;
            }
        }
        return adds;
    }

    private @Nullable Match match(SlotStore store, long record) {
        Series series = Series.of(store, record, tree);
        List<Label> labels = series.isComplete() ? series.labels() : List.of();
        if (!query.filter.matches(labels)) {
            return null;
        }
        Sample sample = query.latest ? Compactions.Peers.toRead(store, tree, peer -> hasExpired(store, peer)).latest(series) : null;
        if (sample == null && query.kind == LabelQuery.Kind.MGET && !series.isEmpty()) {
            sample = new Sample(series.lastTimestamp(), series.lastValue());
        }
        HeapRoom.require(store.keyLength(record));
        return new Match(SeriesArguments.key(store, record), labels, sample);
    }

    private @Nullable Rows rows(KeyTerms.Key key, Match match) {
        if (query.range == null) {
            return match.sample == null ? null
                    : new SampleCursor((_, _, _) -> SampleSource.END, 0, Long.MAX_VALUE, false, SampleFilter.NONE, match.sample);
        }
        SampleSource source = (timestamp, reverse, into) -> Objects.requireNonNullElse(
                read(key, (store, record) -> Series.of(store, record, tree).read(timestamp, reverse, into)), SampleSource.END);
        return query.range.rows(source, 0, match.sample);
    }

    @FunctionalInterface
    private interface Reader<T> {

        @Nullable T read(SlotStore store, long record);
    }

    /** Reads a series with the lock of its slot. Returns null if it does not exist any more, or if the client may not read it. */
    private <T> @Nullable T read(KeyTerms.Key key, Reader<T> reader) {
        step.run();
        StripeLock lock = keyspace.lock(key.slot());
        lock.lock();
        try {
            SlotStore store = keyspace.store(database, key.slot());
            long record = store.findByHash(key.hash());
            if (record == SlotStore.NONE || store.type(record) != ValueType.TIME_SERIES.code || hasExpired(store, record)
                    || !readable.matches(store.memory(), store.keyOffset(record), store.keyLength(record))) {
                return null;
            }
            if (!Compactions.isSeries(store, record)) {
                throw ValueCheck.error(store, record);
            }
            return reader.read(store, record);
        } finally {
            lock.unlock();
        }
    }

    private boolean hasExpired(SlotStore store, long record) {
        return store.expiry(record) != SlotCall.NO_EXPIRY && store.expiry(record) < nowMs;
    }
}
