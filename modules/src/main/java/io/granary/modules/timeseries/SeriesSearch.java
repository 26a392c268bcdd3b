package io.granary.modules.timeseries;

import io.granary.modules.timeseries.storage.Label;
import io.granary.modules.timeseries.storage.Sample;
import io.granary.modules.timeseries.storage.SampleSource;
import io.granary.modules.timeseries.storage.Series;
import io.granary.slots.SlotSet;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.HeapRoom;
import io.granary.slots.command.RowMemory;
import io.granary.slots.command.SlotCall;
import io.granary.slots.command.ValueCheck;
import io.granary.slots.keyspace.KeyTerms;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StripeLock;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.Layouts;
import io.granary.slots.tree.ByteTree;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates a label query on the keys of this node. It takes the candidates from the label index, and locks the slot of each only to
 * read its labels or one block. So it finds every series that matches for the whole time, but is no snapshot.
 */
final class SeriesSearch {

    private static final int CANDIDATES_AT_ONCE = 256;

    private final LabelQuery query;
    private final Keyspace keyspace;
    private final SeriesScope scope;
    private final LabelQuery.Client client;
    private final int database;
    private final Runnable step;
    private final RowMemory memory;
    private final Consumer<byte[]> results;
    private final ByteTree tree;

    /** What earlier results have contributed to TS.QUERYLABELS. */
    private final Set<String> listed = new HashSet<>();

    /** The estimated number of rows in the earlier results. */
    private long sentRows;

    /**
     * @param sample the one of TS.MGET, or the open bucket for a range
     * @param rows their estimated number, if the scope limits them
     */
    private record Match(String key, List<Label> labels, @Nullable Sample sample, int rows) {}

    SeriesSearch(
            LabelQuery query, Keyspace keyspace, SeriesScope scope, LabelQuery.Client client, Runnable step, RowMemory memory,
            Consumer<byte[]> results) {
        this.query = query;
        this.keyspace = keyspace;
        this.scope = scope;
        this.client = client;
        this.step = step;
        this.memory = memory;
        this.results = results;
        database = client.database();
        tree = keyspace.newTrees().bytes();
    }

    void run(SlotSet slots) {
        KeyTerms index = keyspace.terms(database);
        if (!scope.keys().isEmpty()) {
            visit(scope.keys().stream().map(this::locate).toList(), slots);
        } else if (index.isComplete()) {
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

    private KeyTerms.Key locate(String name) {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment key = arena.allocateFrom(Layouts.BYTE, SeriesArguments.bytes(name));
            return new KeyTerms.Key(keyspace.numbers().slotOf(database, key, 0, name.length()), keyspace.hash(key, 0, name.length()));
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
                send(key, match);
            }
        }
    }

    private void send(KeyTerms.Key key, Match match) {
        List<Label> labels = query.needed(match.labels);
        if (match.rows > 0 && match.rows > scope.rowsMax() - sentRows && match.key.length() <= SeriesScope.KEY_BYTES_MAX) {
            results.accept(FoundSeries.defer(match.key, labels, match.rows));
        } else {
            sentRows += match.rows;
            FoundSeries.encode(match.key, labels, rows(key, match), query.range == null ? 1 : query.range.count(), results);
        }
    }

    private boolean addsText(Match match) {
        boolean adds = false;
        for (String text : query.listed(match.labels)) {
            if (query.repeatsLabels) {
                return true;
            } else if (listed.add(text)) {
                memory.take((long) LabelQuery.LISTED_BYTES + text.length());
                adds = true;
            }
        }
        return adds;
    }

    private @Nullable Match match(SlotStore store, long record) {
        Series series = Series.of(store, record, tree);
        List<Label> labels = series.isComplete() ? series.labels() : List.of();
        if (!query.filter.matches(labels) || (query.grouping != null && query.grouping.select(labels).isEmpty())) {
            return null;
        }
        // the first search of a query has counted the use of a deferred series
        boolean counts = query.readsSamples() && scope.keys().isEmpty();
        LongConsumer use = counts ? used -> client.touch().read(store, used, client.nowMs()) : _ -> { };
        use.accept(record);
        Sample sample = query.latest ? Compactions.Peers.toRead(store, tree, peer -> hasExpired(store, peer), use).latest(series) : null;
        if (sample == null && query.kind == LabelQuery.Kind.MGET && !series.isEmpty()) {
            sample = new Sample(series.lastTimestamp(), series.lastValue());
        }
        HeapRoom.require(store.keyLength(record));
        int rows = query.range == null || scope.rowsMax() == Long.MAX_VALUE ? 0 : query.range.estimateRows(series);
        return new Match(SeriesArguments.key(store, record), labels, sample, rows);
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
                    || !client.readable().matches(store.memory(), store.keyOffset(record), store.keyLength(record))) {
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
        return store.expiry(record) != SlotCall.NO_EXPIRY && store.expiry(record) < client.nowMs();
    }
}
