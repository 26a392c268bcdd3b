package io.granary.slots.tree;

import static io.granary.resp.Segments.getByte;
import static io.granary.resp.Segments.getInt;
import static io.granary.resp.Segments.getLong;
import static io.granary.resp.Segments.getShort;
import static io.granary.resp.Segments.setByte;
import static io.granary.resp.Segments.setInt;
import static io.granary.resp.Segments.setLong;
import static io.granary.resp.Segments.setShort;

import io.granary.slots.memory.Reference;
import java.lang.foreign.MemorySegment;

/**
 * The head of a large value: a cell of 64 bytes that no command moves. The record of the key refers to it. One instance gives access
 * to one head after another.
 *
 * <pre>
 * root 5 | height 1 | state 1 | kind 1 | elements 8 | leaves 4 | expiring 4 | bytes 8 | earliest expiry 8
 *        | head of the tree below 5 | group 1 | saved 2 | specific to the kind 16
 * </pre>
 *
 * <p>The elements of lists and streams have no expiry. Their heads use "expiring" for the lower half of {@link #savedBytes}.
 */
public final class ValueHead {
    public static final int BYTES = 64;

    /** No element has an expiry. */
    public static final long NO_EXPIRY = -1;

    /** The reference to the root is at the beginning, as in the entry of an inner node. */
    static final int ROOT = 0;

    /** Where the reference to the head of the tree below is. */
    static final int BELOW = 40;

    private static final int HEIGHT = 5;
    private static final int STATE = 6;
    private static final int KIND = 7;
    private static final int ELEMENTS = 8;
    private static final int LEAVES = 16;
    private static final int EXPIRING = 20;
    private static final int SIZE = 24;
    private static final int EARLIEST_EXPIRY = 32;
    private static final int GROUP = 45;
    private static final int SAVED = 46;
    private static final int SPECIFIC = 48;

    private static final int NUMBERS = 3;

    /** A bit of the state beside {@link Cell#MARK}: a snapshot still has to read a part of the value. */
    private static final int NOTED = 4;

    /** A bit of the state: no record refers to the head any more. */
    private static final int GONE = 8;

    /** A bit of the state: see {@link IdTree#isIdempotent}. */
    private static final int IDEMPOTENT = 16;

    private final MemorySegment memory;
    private long offset;

    public ValueHead(MemorySegment memory) {
        this.memory = memory;
    }

    /** Selects another head; returns this object. */
    public ValueHead at(long head) {
        offset = head;
        return this;
    }

    /** The address of the head. */
    public long offset() {
        return offset;
    }

    void clear() {
        memory.asSlice(offset, BYTES).fill((byte) 0);
        earliestExpiryMs(NO_EXPIRY);
    }

    long root() {
        return Reference.read(memory, offset + ROOT);
    }

    void root(long cell) {
        Reference.write(memory, offset + ROOT, cell);
    }

    /** The number of inner nodes between the head and each leaf. */
    int height() {
        return getByte(memory, offset + HEIGHT);
    }

    void height(int height) {
        setByte(memory, offset + HEIGHT, (byte) height);
    }

    /** The mark of the cells that writers may change. */
    int mark() {
        return getByte(memory, offset + STATE) & Cell.MARK;
    }

    /** See {@link TreeKind#code}. */
    int kind() {
        return getByte(memory, offset + KIND);
    }

    void kind(int kind) {
        setByte(memory, offset + KIND, (byte) kind);
    }

    /** The memory group of the value's key; 0 if the value has no key yet, or if there are no groups. */
    public int group() {
        return getByte(memory, offset + GROUP);
    }

    /** Sets the memory group. The caller counts {@link #bytes} for the new group instead of the old one. */
    public void group(int group) {
        setByte(memory, offset + GROUP, (byte) group);
    }

    /** The number of elements, including expired ones that were not removed yet. */
    public long elements() {
        return getLong(memory, offset + ELEMENTS);
    }

    void elements(long elements) {
        setLong(memory, offset + ELEMENTS, elements);
    }

    public int leaves() {
        return getInt(memory, offset + LEAVES);
    }

    void leaves(int leaves) {
        setInt(memory, offset + LEAVES, leaves);
    }

    /** The number of elements that have an expiry of their own. Not for lists and streams. */
    public long expiring() {
        return getInt(memory, offset + EXPIRING) & 0xFFFFFFFFL;
    }

    void expiring(long expiring) {
        setInt(memory, offset + EXPIRING, (int) expiring);
    }

    /** The exact number of bytes that the value takes, including the head. */
    public long bytes() {
        return getLong(memory, offset + SIZE);
    }

    void bytes(long bytes) {
        setLong(memory, offset + SIZE, bytes);
    }

    /** How many more {@link #bytes} the value would take if no leaf were compressed. */
    public long savedBytes() {
        return isSequence() ? ((long) getShort(memory, offset + SAVED) << Integer.SIZE) | expiring() : 0;
    }

    void savedBytes(long bytes) {
        setShort(memory, offset + SAVED, (short) (bytes >>> Integer.SIZE));
        expiring(bytes);
    }

    private boolean isSequence() {
        return kind() == TreeKind.LIST.code || kind() == TreeKind.STREAM.code;
    }

    boolean isIdempotent() {
        return (state() & IDEMPOTENT) != 0;
    }

    void idempotent() {
        state(state() | IDEMPOTENT);
    }

    /** No element expires before this unix time in milliseconds; {@link #NO_EXPIRY} if no element has an expiry. */
    public long earliestExpiryMs() {
        return getLong(memory, offset + EARLIEST_EXPIRY);
    }

    void earliestExpiryMs(long expiryMs) {
        setLong(memory, offset + EARLIEST_EXPIRY, expiryMs);
    }

    /** The head of the tree below the value; 0 if there is none. */
    long below() {
        return Reference.read(memory, offset + BELOW);
    }

    void below(long head) {
        Reference.write(memory, offset + BELOW, head);
    }

    /** The address of a removed value's reference to the next removed value. */
    long link() {
        return offset + EARLIEST_EXPIRY;
    }

    /**
     * One of three numbers whose meaning depends on the kind. The third one uses the place of the earliest expiry, for kinds
     * whose elements have no expiry.
     */
    long number(int index) {
        return getLong(memory, numberOffset(index));
    }

    void number(int index, long value) {
        setLong(memory, numberOffset(index), value);
    }

    /** Copies the data of another head of the same kind, except for data that the tree determines. */
    void takeFacts(ValueHead other) {
        state(state() | (other.state() & IDEMPOTENT));
        if (!isSequence()) {
            expiring(other.expiring());
        }
        for (int i = 0; i < NUMBERS; i++) {
            number(i, other.number(i));
        }
    }

    private long numberOffset(int index) {
        return offset + (index == NUMBERS - 1 ? EARLIEST_EXPIRY : SPECIFIC + (long) index * Long.BYTES);
    }

    // -- snapshots

    /** Gives all cells of the value to the snapshot. */
    void cut() {
        state((state() ^ Cell.MARK) | NOTED);
    }

    /** Called when the snapshot has passed all cells of the value. */
    void passed() {
        state(state() & ~NOTED);
    }

    /** Whether a snapshot still has to read a part of the value. */
    public boolean isNoted() {
        return (state() & NOTED) != 0;
    }

    void gone() {
        state(state() | GONE);
    }

    /** Whether the value was removed while a snapshot still had to read a part of it. */
    boolean isGone() {
        return (state() & GONE) != 0;
    }

    private int state() {
        return getByte(memory, offset + STATE);
    }

    private void state(int state) {
        setByte(memory, offset + STATE, (byte) state);
    }
}
