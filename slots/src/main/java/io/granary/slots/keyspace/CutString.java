package io.granary.slots.keyspace;

import static io.granary.resp.Segments.getLong;
import static io.granary.resp.Segments.setLong;

import io.granary.resp.Segments;
import io.granary.slots.memory.Heap;
import io.granary.slots.memory.Layouts;
import java.lang.foreign.MemorySegment;

/**
 * A long string and its key, as they were at the cut of a snapshot. The snapshot reads the string piece by piece where it is stored, so it
 * needs no copy of the whole.
 *
 * <p>The memory of the record is pinned, so its bytes stay if the key is removed, flushed or gets other memory. A writer that is about to
 * overwrite bytes first copies their pages, unless the snapshot has read them already. The lock of the slot guards this state.
 */
public final class CutString {
    /** The most bytes that a snapshot reads under one lock. A string that is read in pieces must be longer. */
    public static final int PIECE_BYTES = 256 * 1024;

    private static final int PAGE_BYTES = 4096;
    private static final MemorySegment ZEROS = Layouts.nativeCopy(new byte[PAGE_BYTES]);

    /** Stands for the copy of a page of zeros. A slot move allocates a whole string first, and may fill it during a snapshot. */
    private static final long ONLY_ZEROS = -1;

    private final Heap ofRecord;
    private final Heap ofCopies;
    private final MemorySegment memory;
    private final long record;
    private final long value;
    private final int length;
    private final int keyLength;
    private final int database;
    private final int slot;
    private final long expiryMs;
    private final int accessClock;
    private final boolean blessed;

    /** For each page the address of its copy, {@link #ONLY_ZEROS}, or 0. A copy of the key follows this table. */
    private final long copies;

    /** The number of bytes that the snapshot has read. */
    private int position;

    /** @throws io.granary.slots.memory.MemoryExhaustedException if there is no memory for the table; the cut was not taken */
    CutString(Heap ofCopies, int database, SlotStore store, NotedKeys notes, long record) {
        this.ofCopies = ofCopies;
        this.database = database;
        this.record = record;
        ofRecord = store.heap;
        memory = store.memory();
        value = store.valueOffset(record);
        length = (int) store.valueLength(record);
        keyLength = store.keyLength(record);
        slot = store.slot();
        expiryMs = store.expiry(record);
        accessClock = store.accessClock(record);
        blessed = notes.isBlessed(record);
        copies = ofCopies.allocateZeroed(tableBytes() + keyLength);
        Segments.copy(memory, store.keyOffset(record), memory, keyOffset(), keyLength);
        ofRecord.pin(record);
    }

    private long tableBytes() {
        return Math.ceilDiv(length, PAGE_BYTES) * (long) Long.BYTES;
    }

    private long entry(long page) {
        return copies + page / PAGE_BYTES * Long.BYTES;
    }

    private long pageBytes(long page) {
        return Math.min(PAGE_BYTES, length - page);
    }

    /** Copies the pages with these bytes that the snapshot still needs. */
    void keep(long from, long count) {
        long end = from + Math.min(count, length - from);
        for (long page = Math.max(position, from & -PAGE_BYTES); page < end; page += PAGE_BYTES) {
            if (getLong(memory, entry(page)) == 0) {
                setLong(memory, entry(page), copy(value + page, pageBytes(page)));
            }
        }
    }

    private long copy(long from, long count) {
        if (MemorySegment.mismatch(memory, from, from + count, ZEROS, 0, count) < 0) {
            return ONLY_ZEROS;
        }
        long copy = ofCopies.allocate(PAGE_BYTES);
        Segments.copy(memory, from, memory, copy, count);
        return copy;
    }

    /** Copies the next piece to an address in {@link #memory}. */
    void read(long into) {
        int count = Math.min(PIECE_BYTES, length - position);
        for (int done = 0; done < count; done += PAGE_BYTES) {
            long page = (long) position + done;
            long copy = getLong(memory, entry(page));
            if (copy == ONLY_ZEROS) {
                Segments.copy(ZEROS, 0, memory, into + done, pageBytes(page));
            } else {
                Segments.copy(memory, copy == 0 ? value + page : copy, memory, into + done, pageBytes(page));
            }
            if (copy > 0) {
                ofCopies.free(copy);
            }
        }
        position += count;
    }

    /** The length if the key no longer uses the record, otherwise 0. Without the lock, this is a hint. */
    long orphanedBytes() {
        return ofRecord.isOnlyPinned(record) ? length : 0;
    }

    int position() {
        return position;
    }

    long record() {
        return record;
    }

    /** Frees the copies, and the record if its key no longer uses it. No writer may use this object any more. */
    void close() {
        for (long page = position; page < length; page += PAGE_BYTES) {
            long copy = getLong(memory, entry(page));
            if (copy > 0) {
                ofCopies.free(copy);
            }
        }
        ofCopies.free(copies);
        ofRecord.unpin(record);
    }

    // -- data for the snapshot

    /** The memory that contains the key and the pieces. */
    public MemorySegment memory() {
        return memory;
    }

    public long keyOffset() {
        return copies + tableBytes();
    }

    public int keyLength() {
        return keyLength;
    }

    /** The length of the string, in bytes. */
    public int length() {
        return length;
    }

    /** The number that the database had at the cut. */
    public int database() {
        return database;
    }

    public int slot() {
        return slot;
    }

    /** Unix time in milliseconds, or -1. */
    public long expiryMs() {
        return expiryMs;
    }

    public int accessClock() {
        return accessClock;
    }

    /** Whether no policy evicts the key. */
    public boolean isBlessed() {
        return blessed;
    }
}
