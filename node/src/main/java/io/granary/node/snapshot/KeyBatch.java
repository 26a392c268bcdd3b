package io.granary.node.snapshot;

import io.granary.persistence.rdb.RdbEntry;
import io.granary.persistence.rdb.RdbException;
import io.granary.resp.Segments;
import io.granary.slots.packed.NativeBytes;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;

/**
 * Collects short keys of an RDB with their values before they are added to their tables. It first reads the places of some keys in the
 * tables. These reads do not depend on each other, so the processor waits for the memory once and not for each key.
 * For one thread at a time.
 */
final class KeyBatch implements AutoCloseable {

    private static final int PREFETCHED = 32;
    private static final int RECORD_BYTES_MAX = 16 * 1024;
    private static final int BYTES_OF_KEY = 128;

    /** The size of a batch that stays in the fastest cache. */
    static final int SMALL_BYTES = PREFETCHED * BYTES_OF_KEY;

    private final int fullBytes;
    private final ByteBuf buffer;
    private final MemorySegment memory;
    private final LoadedKey[] keys;
    private int count;
    private int used;

    /** Stores the result of the reads, so that the compiler does not remove them. */
    private long touched;

    /** Adds keys to the data. Different threads may do so for different slots. */
    interface Taker {

        /** Sets the store and the hash. */
        void locate(LoadedKey key, MemorySegment memory);

        /** The value follows the name in memory. */
        void take(LoadedKey key, MemorySegment memory) throws RdbException;
    }

    KeyBatch(int fullBytes) {
        this.fullBytes = fullBytes;
        buffer = Unpooled.directBuffer(fullBytes + RECORD_BYTES_MAX);
        memory = MemorySegment.ofBuffer(buffer.nioBuffer(0, fullBytes + RECORD_BYTES_MAX));
        keys = new LoadedKey[Math.ceilDiv(fullBytes, BYTES_OF_KEY)];
        Arrays.setAll(keys, _ -> new LoadedKey());
    }

    /** Whether a key with its value is short enough for a batch. */
    static boolean fits(RdbEntry entry) {
        return !entry.value().isInParts() && entry.key().length() + entry.value().bytes().length() <= RECORD_BYTES_MAX;
    }

    boolean isFull() {
        return count == keys.length || used >= fullBytes;
    }

    /** Copies the name and the value of an entry. The caller describes it in the result. */
    LoadedKey add(RdbEntry entry) {
        LoadedKey key = keys[count++];
        key.offset = used;
        append(entry.key());
        append(entry.value().bytes());
        return key;
    }

    private void append(NativeBytes bytes) {
        Segments.copy(bytes.segment(), 0, memory, used, bytes.length());
        used += (int) bytes.length();
    }

    /** Passes all keys on in their order. */
    void empty(Taker taker) throws RdbException {
        int all = count;
        count = 0;
        used = 0;
        for (int first = 0; first < all; first += PREFETCHED) {
            pass(taker, first, Math.min(all, first + PREFETCHED));
        }
    }

    private void pass(Taker taker, int first, int end) throws RdbException {
        for (int i = first; i < end; i++) {
            taker.locate(keys[i], memory);
        }
        long sum = 0;
        for (int i = first; i < end; i++) {
            sum += keys[i].store.table().touchTable(keys[i].hash);
        }
        touched = sum;
        for (int i = first; i < end; i++) {
            taker.take(keys[i], memory);
        }
    }

    long touched() {
        return touched;
    }

    @Override
    public void close() {
        buffer.release();
    }
}
