package io.granary.node.features.undo;

import io.granary.node.dispatch.BackgroundCommands;
import io.granary.node.dispatch.InternalRequests;
import io.granary.persistence.rdb.RestoreParts;
import io.granary.slots.hash.HashValue;
import io.granary.slots.keyspace.ReservedKeys;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.Arrays;
import java.util.List;

/**
 * Brings back the definitions of search indexes. All of them lie in one hash, and an application makes its index again as soon as it is
 * missing. The hash then exists, but those of the other applications are still missing in it.
 */
final class ReturnedIndexes {

    private static final long NO_HASH = 0;

    private ReturnedIndexes() {}

    /**
     * Adds the fields of a flushed hash with definitions to the present one. Returns whether the present one has all of them now.
     *
     * @param replace whether a flushed definition overwrites a newer one
     */
    static boolean merge(FlushedKey key, boolean replace, BackgroundCommands commands, Arena arena) {
        SlotStore store = key.store();
        String command = replace ? "HSET" : "HSETNX";
        if (!ReservedKeys.hasIndexes(key.name(), 0, key.nameLength()) || !isHash(store, key.address()) || !isHash(store, key.successor())
                || commands.missing(List.of(command)) != null) {
            return false;
        }
        boolean[] complete = {true};
        open(store, key.address()).forEach((field, value, _) -> {
            MemorySegment name = arena.allocateFrom(ValueLayout.JAVA_BYTE, field.toArray());
            byte[] definition = value.toArray();
            commands.run(InternalRequests.of(
                    arena, RestoreParts.request(command, key.name(), name, definition).toArray(MemorySegment[]::new)));
            HashValue present = open(store, key.successor());
            complete[0] &= present.find(name, 0, (int) name.byteSize()) && Arrays.equals(present.value().toArray(), definition);
        });
        return complete[0];
    }

    private static boolean isHash(SlotStore store, long record) {
        return record != SlotStore.NONE && store.type(record) == ValueType.HASH.code;
    }

    private static HashValue open(SlotStore store, long record) {
        return new HashValue(store, record, NO_HASH, store.newTrees());
    }
}
