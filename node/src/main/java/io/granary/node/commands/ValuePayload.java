package io.granary.node.commands;

import io.granary.modules.DataTypes;
import io.granary.persistence.rdb.DumpPayload;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.tree.Trees;
import io.granary.slots.types.PackedParts;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/** The value of a record as DUMP gives it. */
public final class ValuePayload {

    private ValuePayload() {}

    /**
     * The payload, in memory of the arena's. The slot's lock is held.
     *
     * @param pack whether long strings are packed ({@code rdbcompression})
     */
    public static MemorySegment of(SlotStore store, long record, boolean pack, Arena arena) {
        return of(DumpPayload.Receiver.USUAL, store, record, pack, arena);
    }

    /** As the other method, for a certain server. */
    public static MemorySegment of(DumpPayload.Receiver receiver, SlotStore store, long record, boolean pack, Arena arena) {
        if (store.isLarge(record)) {
            Trees trees = store.newTrees();
            try (PackedParts parts = new PackedParts(DataTypes.KINDS, trees)) {
                return DumpPayload.of(receiver, ValueType.of(store.type(record)), trees.head(store.head(record)),
                        visitor -> parts.forEach(store, record, visitor), pack, arena);
            }
        }
        return DumpPayload.of(receiver, ValueType.of(store.type(record)), Encoding.of(store.encoding(record)),
                store.memory(), store.valueOffset(record), store.valueLength(record), pack, arena);
    }
}
