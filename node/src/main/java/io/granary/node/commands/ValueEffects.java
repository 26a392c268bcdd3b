package io.granary.node.commands;

import io.granary.slots.command.Effects;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.GatedArena;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * Replicates a whole value as one request: SET for a string, else RESTORE. The payload has a version that Redis 7.0 can load,
 * because a replica may be older than the server that has sent the value.
 */
public final class ValueEffects {

    private static final int SET_ARGUMENTS = 3;
    private static final int RESTORE_ARGUMENTS = 6;

    private ValueEffects() {}

    /** The number of arguments of the request for a record. */
    public static int argc(SlotStore store, long record) {
        if (isString(store, record)) {
            return store.expiry(record) < 0 ? SET_ARGUMENTS : SET_ARGUMENTS + 2;
        }
        return RESTORE_ARGUMENTS;
    }

    /** Writes the arguments of the request. The caller has begun it with {@link #argc} arguments and holds the lock of the slot. */
    public static void of(Effects effects, SlotStore store, long record) {
        long expiryMs = store.expiry(record);
        MemorySegment memory = store.memory();
        if (isString(store, record)) {
            effects.arg("SET").argCopy(memory, store.keyOffset(record), store.keyLength(record))
                    .argCopy(memory, store.valueOffset(record), store.valueLength(record));
            if (expiryMs >= 0) {
                effects.arg("PXAT").arg(expiryMs);
            }
            return;
        }
        try (Arena arena = new GatedArena()) {
            MemorySegment payload = ValuePayload.of(store, record, false, arena);
            effects.arg("RESTORE").argCopy(memory, store.keyOffset(record), store.keyLength(record))
                    .arg(Math.max(0, expiryMs)).argCopy(payload, 0, payload.byteSize()).arg("REPLACE").arg("ABSTTL");
        }
    }

    private static boolean isString(SlotStore store, long record) {
        return store.type(record) == ValueType.STRING.code;
    }
}
