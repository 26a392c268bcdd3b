package io.granary.node.commands;

import io.granary.node.snapshot.ValueIntake;
import io.granary.persistence.rdb.DumpPayload;
import io.granary.persistence.rdb.RdbException;
import io.granary.persistence.rdb.RdbValue;
import io.granary.slots.command.CollectionLimits;
import io.granary.slots.keyspace.KeyHash;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StripeLock;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * The digest of a value in a payload of DUMP, as DEBUG DIGEST-VALUE returns it. Two servers may have different payloads of equal values,
 * because each has its own encodings and orders. For one thread.
 */
public final class PayloadDigest implements AutoCloseable {

    /** Address space, which takes no memory until it is used. */
    private static final long SPACE_BYTES = 16L << 30;
    private static final int NO_EXPIRY = -1;

    private final Keyspace keyspace = new Keyspace(
            NativeMemory.reserve(SPACE_BYTES, MemoryOptions.DEFAULT), new KeyHash(1, 2), 1, false, 1);

    /** @throws RdbException if the payload is damaged, or has a type that this version does not know */
    public String of(MemorySegment payload, long length) throws IOException {
        if (!DumpPayload.isIntact(payload, 0, length)) {
            throw new RdbException("the payload is damaged", 0);
        }
        StripeLock lock = keyspace.lock(0);
        lock.lock();
        try (RdbValue value = DumpPayload.read(payload, 0, length, Integer.MAX_VALUE); Arena arena = Arena.ofConfined()) {
            MemorySegment key = arena.allocate(1);
            SlotStore store = keyspace.store(0, 0);
            long hash = keyspace.hash(key, 0, 1);
            long record = ValueIntake.insert(store, key, 0, 1, hash, value, CollectionLimits.DEFAULT, NO_EXPIRY, _ -> { });
            try {
                return new DatasetDigest().ofValue(store, record);
            } finally {
                store.remove(record, hash);
            }
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void close() {
        keyspace.close();
    }
}
