package io.granary.slots.tree;

import static io.granary.resp.Segments.getInt;
import static io.granary.resp.Segments.getLong;
import static io.granary.resp.Segments.getShort;
import static io.granary.resp.Segments.setInt;
import static io.granary.resp.Segments.setLong;
import static io.granary.resp.Segments.setShort;

import io.granary.resp.Segments;
import io.granary.slots.memory.Layouts;
import java.lang.foreign.MemorySegment;

/**
 * The format of a sorted set's member in its cell. Two trees refer to this cell.
 *
 * <pre>
 * flags 2 bits, length 14 bits | score 8 | length 4, if the other one is 16382 or 16383 | expiry 8, if it is 16382 | member
 * </pre>
 *
 * <p>The score is changed in place. So snapshots must not read the score in the cell; they take it from the leaf. The expiry
 * never changes: a member with a new expiry gets a new cell.
 */
final class MemberCell {
    private static final int LENGTH_SHIFT = 2;
    private static final int LONG_LENGTH = 0x3FFF;
    private static final int EXPIRES = 0x3FFE;
    private static final int SCORE = 2;
    private static final int MEMBER = 10;

    private MemberCell() {}

    private static int shortLength(MemorySegment memory, long cell) {
        return (getShort(memory, cell) & 0xFFFF) >>> LENGTH_SHIFT;
    }

    static int length(MemorySegment memory, long cell) {
        int length = shortLength(memory, cell);
        return length >= EXPIRES ? getInt(memory, cell + MEMBER) : length;
    }

    /** Where the bytes of the member begin. */
    static long offset(MemorySegment memory, long cell) {
        int length = shortLength(memory, cell);
        return cell + MEMBER + (length < EXPIRES ? 0 : length == EXPIRES ? Integer.BYTES + Long.BYTES : Integer.BYTES);
    }

    /** The expiry as unix time in milliseconds, or {@link FieldEntry#NO_EXPIRY}. */
    static long expiryMs(MemorySegment memory, long cell) {
        return shortLength(memory, cell) == EXPIRES ? getLong(memory, cell + MEMBER + Integer.BYTES) : FieldEntry.NO_EXPIRY;
    }

    static double score(MemorySegment memory, long cell) {
        return Double.longBitsToDouble(getLong(memory, cell + SCORE));
    }

    static void score(MemorySegment memory, long cell, double score) {
        setLong(memory, cell + SCORE, Double.doubleToRawLongBits(score));
    }

    /** The number of bytes that a member of this length takes in its cell. */
    static long bytes(int length, long expiryMs) {
        boolean expires = expiryMs != FieldEntry.NO_EXPIRY;
        return MEMBER + (expires || length >= EXPIRES ? Integer.BYTES : 0) + (expires ? Long.BYTES : 0) + (long) length;
    }

    /** Writes a member into a cell whose flags are already set. */
    static void write(
            MemorySegment memory, long cell, double score, MemorySegment bytes, long offset, int length, long expiryMs) {
        int flags = Cell.flags(memory, cell);
        boolean expires = expiryMs != FieldEntry.NO_EXPIRY;
        int stored = expires ? EXPIRES : length >= EXPIRES ? LONG_LENGTH : length;
        setShort(memory, cell, (short) (flags | stored << LENGTH_SHIFT));
        score(memory, cell, score);
        if (stored >= EXPIRES) {
            setInt(memory, cell + MEMBER, length);
        }
        if (expires) {
            setLong(memory, cell + MEMBER + Integer.BYTES, expiryMs);
        }
        Segments.copy(bytes, offset, memory, offset(memory, cell), length);
    }

    static boolean equal(MemorySegment memory, long cell, MemorySegment member, long offset, int length) {
        return length(memory, cell) == length
                && Layouts.equal(memory, offset(memory, cell), member, offset, length);
    }

    /** Compares the bytes of a member with other bytes as memcmp does, and then compares the lengths. */
    static int compare(MemorySegment memory, long cell, MemorySegment member, long offset, int length) {
        return Layouts.compare(memory, offset(memory, cell), length(memory, cell), member, offset, length);
    }
}
