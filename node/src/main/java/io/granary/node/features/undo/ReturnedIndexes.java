package io.granary.node.features.undo;

import io.granary.node.dispatch.BackgroundCommands;
import io.granary.node.dispatch.InternalRequests;
import io.granary.node.dispatch.NodeCall;
import io.granary.slots.command.Command;
import io.granary.slots.hash.HashValue;
import io.granary.slots.keyspace.ReservedKeys;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Brings back the definitions of search indexes. All of them lie in one hash, and an application makes its index again as soon as it is
 * missing. The hash then exists, but those of the other applications are still missing in it.
 */
final class ReturnedIndexes {

    private static final long NO_HASH = 0;
    private static final byte[] HSETNX = "HSETNX".getBytes(StandardCharsets.US_ASCII);

    private final @Nullable Command<NodeCall> add;

    /** @param add HSETNX; null if {@code rename-command} has removed it */
    ReturnedIndexes(@Nullable Command<NodeCall> add) {
        this.add = add;
    }

    /** Adds the missing fields of a flushed hash to the present one, if the hash has definitions. */
    void add(SlotStore store, long record, BackgroundCommands commands, Arena arena) {
        Command<NodeCall> command = add;
        MemorySegment key = store.memory().asSlice(store.keyOffset(record), store.keyLength(record));
        if (command != null && store.type(record) == ValueType.HASH.code && ReservedKeys.hasIndexes(key, 0, store.keyLength(record))) {
            new HashValue(store, record, NO_HASH, store.newTrees())
                    .forEach((field, value, _) -> commands.repeat(command, InternalRequests.of(
                            arena, MemorySegment.ofArray(HSETNX), key, MemorySegment.ofArray(field.toArray()),
                            MemorySegment.ofArray(value.toArray()))));
        }
    }
}
