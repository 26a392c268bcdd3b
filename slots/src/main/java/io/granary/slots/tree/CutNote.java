package io.granary.slots.tree;

import static io.granary.resp.Segments.getInt;
import static io.granary.resp.Segments.getLong;
import static io.granary.resp.Segments.setInt;
import static io.granary.resp.Segments.setLong;

import io.granary.resp.Segments;
import java.lang.foreign.MemorySegment;

/**
 * The data that a snapshot needs about a large value and its key, as they were at the cut. One instance gives access to one note
 * after another.
 *
 * <pre>
 * next 8 | head 8 | expiry 8 | database 4 | slot 4 | access clock 4 | type and encoding 4 | key length 4 | - 4
 *        | limit 8
 *        | copy of the head | copy of the head of the tree below, if snapshots read it | key
 * </pre>
 */
public final class CutNote {
    private static final int HEAD = 8;
    private static final int EXPIRY = 16;
    private static final int DATABASE = 24;
    private static final int SLOT = 28;
    private static final int CLOCK = 32;
    private static final int KIND = 36;
    private static final int KEY_LENGTH = 40;
    private static final int LIMIT = 48;
    private static final int COPY = 56;
    private static final int COPY_BELOW = COPY + ValueHead.BYTES;
    private static final int KEY = COPY_BELOW + ValueHead.BYTES;

    /** A bit beside type and encoding. */
    static final int BLESSED = 1 << 8;

    private final MemorySegment memory;
    private final ValueHead copy;
    private final ValueHead copyBelow;
    private long offset;

    CutNote(MemorySegment memory) {
        this.memory = memory;
        this.copy = new ValueHead(memory);
        this.copyBelow = new ValueHead(memory);
    }

    CutNote at(long note) {
        offset = note;
        copy.at(note + COPY);
        copyBelow.at(note + COPY_BELOW);
        return this;
    }

    static long bytes(int keyLength) {
        return KEY + (long) keyLength;
    }

    void write(long head, MemorySegment key, long keyOffset, int keyLength) {
        next(0);
        setLong(memory, offset + HEAD, head);
        setInt(memory, offset + KEY_LENGTH, keyLength);
        Segments.copy(memory, head, memory, offset + COPY, ValueHead.BYTES);
        Segments.copy(key, keyOffset, memory, offset + KEY, keyLength);
    }

    /** Copies the head of the tree below the value. */
    void writeBelow(long head) {
        Segments.copy(memory, head, memory, offset + COPY_BELOW, ValueHead.BYTES);
    }

    ValueHead below() {
        return copyBelow;
    }

    /** Writes the database and slot of the key, and the data of its record. */
    void write(int database, int slot, long expiryMs, int accessClock, int kind, long limit) {
        setInt(memory, offset + DATABASE, database);
        setInt(memory, offset + SLOT, slot);
        setLong(memory, offset + EXPIRY, expiryMs);
        setInt(memory, offset + CLOCK, accessClock);
        setInt(memory, offset + KIND, kind);
        setLong(memory, offset + LIMIT, limit);
    }

    long offset() {
        return offset;
    }

    long next() {
        return getLong(memory, offset);
    }

    void next(long note) {
        setLong(memory, offset, note);
    }

    /** The address of the value's own head, which writers change. */
    long headOffset() {
        return getLong(memory, offset + HEAD);
    }

    // -- data for the snapshot

    /** The memory that contains the key. */
    public MemorySegment memory() {
        return memory;
    }

    public long keyOffset() {
        return offset + KEY;
    }

    public int keyLength() {
        return getInt(memory, offset + KEY_LENGTH);
    }

    /** The number that the database had at the cut. */
    public int database() {
        return getInt(memory, offset + DATABASE);
    }

    public int slot() {
        return getInt(memory, offset + SLOT);
    }

    /** Unix time in milliseconds, or -1. */
    public long expiryMs() {
        return getLong(memory, offset + EXPIRY);
    }

    public int accessClock() {
        return getInt(memory, offset + CLOCK);
    }

    /** Type and encoding as one number. */
    public int kind() {
        return getInt(memory, offset + KIND) & ~BLESSED;
    }

    /** Whether no policy evicts the key. */
    public boolean isBlessed() {
        return (getInt(memory, offset + KIND) & BLESSED) != 0;
    }

    /** The number of the limit of the collection, or 0. */
    public long limit() {
        return getLong(memory, offset + LIMIT);
    }

    /** The copy of the head from the moment of the cut. It contains the number of elements, of leaves and so on. */
    public ValueHead head() {
        return copy;
    }
}
