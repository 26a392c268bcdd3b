package io.granary.node.snapshot;

import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.MemorySegment;

/**
 * Collects some short keys with their values before they are added to a table. It first reads the places of all these keys in the
 * table. These reads do not depend on each other, so the processor waits for the memory once and not for each key. For one thread.
 */
final class KeyBatch implements AutoCloseable {

    private static final int KEYS_MAX = 32;
    private static final int RECORD_BYTES_MAX = 1024;

    private final NativeBytes bytes = new NativeBytes();
    private final SlotStore[] stores = new SlotStore[KEYS_MAX];
    private final long[] hashes = new long[KEYS_MAX];
    private final long[] offsets = new long[KEYS_MAX];
    private final int[] keyLengths = new int[KEYS_MAX];
    private final int[] valueLengths = new int[KEYS_MAX];
    private final int[] kinds = new int[KEYS_MAX];
    private final int[] accessClocks = new int[KEYS_MAX];
    private final long[] expiries = new long[KEYS_MAX];
    private int count;
    /** Stores the result of the reads, so that the compiler does not remove them. */
    private long touched;

    interface Taker<E extends Exception> {

        /** Takes a key. The value follows the key in memory. */
        void take(
                SlotStore store, long hash, MemorySegment memory, long key, int keyLength, int valueLength, int kind, int accessClock,
                long expiryMs) throws E;
    }

    /** Whether a key with its value is short enough for a batch. */
    static boolean fits(long keyLength, long valueLength) {
        return keyLength + valueLength <= RECORD_BYTES_MAX;
    }

    boolean isFull() {
        return count == KEYS_MAX;
    }

    /** Copies a key and its value, both from offset 0 on. */
    void add(
            SlotStore store, long hash, MemorySegment key, int keyLength, MemorySegment value, int valueLength, int kind, int accessClock,
            long expiryMs) {
        stores[count] = store;
        hashes[count] = hash;
        offsets[count] = bytes.length();
        keyLengths[count] = keyLength;
        valueLengths[count] = valueLength;
        kinds[count] = kind;
        accessClocks[count] = accessClock;
        expiries[count] = expiryMs;
        bytes.append(key, 0, keyLength);
        bytes.append(value, 0, valueLength);
        count++;
    }

    /** Passes all keys on in their order. */
    <E extends Exception> void empty(Taker<E> taker) throws E {
        long sum = 0;
        for (int i = 0; i < count; i++) {
            sum += stores[i].table().touchTable(hashes[i]);
        }
        touched = sum;
        int all = count;
        count = 0;
        for (int i = 0; i < all; i++) {
            taker.take(stores[i], hashes[i], bytes.segment(), offsets[i], keyLengths[i], valueLengths[i], kinds[i], accessClocks[i],
                    expiries[i]);
        }
        bytes.clear();
    }

    long touched() {
        return touched;
    }

    @Override
    public void close() {
        bytes.close();
    }
}
