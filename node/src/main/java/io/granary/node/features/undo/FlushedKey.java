package io.granary.node.features.undo;

import io.granary.modules.DataTypes;
import io.granary.modules.timeseries.storage.Series;
import io.granary.node.commands.ValuePayload;
import io.granary.persistence.rdb.DumpPayload;
import io.granary.persistence.rdb.RdbException;
import io.granary.persistence.rdb.RdbValue;
import io.granary.persistence.rdb.RestoreParts;
import io.granary.persistence.rdb.SeriesCopies;
import io.granary.slots.command.ValueCheck;
import io.granary.slots.keyspace.CollectionLimit;
import io.granary.slots.keyspace.DetachedTable;
import io.granary.slots.keyspace.NotedKeys;
import io.granary.slots.keyspace.ReservedKeys;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;

/**
 * A flushed key with the requests that store it again. It is valid until its record is freed.
 *
 * @param name under which it is stored
 * @param replaces whether it overwrites a key of this name
 * @param losesLabels whether it is the copy of a time series that label queries must not find
 */
record FlushedKey(DetachedTable table, long address, MemorySegment name, boolean replaces, boolean losesLabels) {

    /** The key under its own name. A reserved key is never replaced, because it has the data of many keys or indexes. */
    static FlushedKey of(DetachedTable table, long record, boolean replace) {
        SlotStore store = table.store();
        MemorySegment name = store.memory().asSlice(store.keyOffset(record), store.keyLength(record));
        return new FlushedKey(table, record, name, replace && !ReservedKeys.contains(name, 0, store.keyLength(record)), false);
    }

    FlushedKey withPrefix(MemorySegment prefix, boolean withLabels, Arena arena) {
        MemorySegment longer = arena.allocate(prefix.byteSize() + name.byteSize()).copyFrom(prefix);
        longer.asSlice(prefix.byteSize()).copyFrom(name);
        return new FlushedKey(table, address, longer, false, !withLabels && store().type(address) == ValueType.TIME_SERIES.code);
    }

    SlotStore store() {
        return table.store();
    }

    int nameLength() {
        return (int) name.byteSize();
    }

    /** The memory that the key will take. */
    long bytes() {
        return store().memoryUsage(address);
    }

    /** Whether it is a long compressed list or stream, whose payload would take too much memory. */
    static boolean needsParts(SlotStore store, long record) {
        return store.savedBytes(record) > RestoreParts.WHOLE_BYTES_MAX;
    }

    static boolean isDamaged(SlotStore store, long record) {
        return !ValueCheck.isIntact(DataTypes.KINDS.of(store, record), store, record);
    }

    /** Whether it is the source of a compaction rule. The lock of its slot is held. */
    static boolean hasRules(SlotStore store, long record) {
        return store.type(record) == ValueType.TIME_SERIES.code && !isDamaged(store, record)
                && !Series.of(store, record, store.newTrees().bytes()).links().rules().isEmpty();
    }

    /** The RESTORE that writes the key. The lock of its former slot is held. */
    List<MemorySegment> restore(Arena arena) {
        MemorySegment payload = ValuePayload.of(store(), address, false, arena);
        List<MemorySegment> request = new ArrayList<>(RestoreParts.request(
                "RESTORE", name, Math.max(0, store().expiry(address)), losesLabels ? withoutLabels(payload, arena) : payload, "ABSTTL"));
        if (replaces) {
            request.addAll(RestoreParts.request("REPLACE"));
        }
        return request;
    }

    private static MemorySegment withoutLabels(MemorySegment payload, Arena arena) {
        try (RdbValue value = DumpPayload.read(payload, 0, payload.byteSize(), Integer.MAX_VALUE)) {
            SeriesCopies.isolate(value, false);
            return DumpPayload.of(value.type(), value.form(), value.bytes().segment(), 0, value.bytes().length(), false, arena);
        } catch (RdbException failure) {
            throw new UncheckedIOException("the node cannot read its own payload", failure);
        }
    }

    /** The requests for what BLESS and LIMIT had set. They follow a successful RESTORE, or they would change another key. */
    List<List<MemorySegment>> attributes() {
        NotedKeys notes = table.notes();
        List<List<MemorySegment>> requests = new ArrayList<>();
        if (notes.isBlessed(address)) {
            requests.add(RestoreParts.request("BLESS", "SET", name, "NO-EVICT"));
        }
        CollectionLimit limit = notes.limit(address);
        if (limit != null) {
            requests.add(RestoreParts.request("LIMIT", name, limit.word(), limit.most()));
        }
        return requests;
    }

    /** The record that has the former name of the key now, or {@link SlotStore#NONE}. The lock of its slot is held. */
    long successor() {
        return store().find(store().memory(), store().keyOffset(address), store().keyLength(address));
    }

    /** Whether the key that exists again has the same value and attributes, and lives as long. The lock of its slot is held. */
    boolean equalsSuccessor(MemorySegment payload, Arena arena) {
        SlotStore store = store();
        long other = successor();
        return other != SlotStore.NONE && store.type(other) == store.type(address) && store.isLarge(other) == store.isLarge(address)
                && store.notes().isBlessed(other) == table.notes().isBlessed(address)
                && store.notes().limitNumber(other) == table.notes().limitNumber(address)
                && (store.expiry(other) < 0 || (store.expiry(address) >= 0 && store.expiry(other) >= store.expiry(address)))
                && !needsParts(store, other) && !isDamaged(store, other)
                && ValuePayload.of(store, other, false, arena).mismatch(payload) < 0;
    }
}
