package io.granary.slots.packed;

import static io.granary.resp.Segments.getByte;
import static io.granary.resp.Segments.getLong;
import static io.granary.resp.Segments.setByte;
import static io.granary.resp.Segments.setLong;

import io.granary.resp.DoubleText;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/**
 * The score of a member in the listpack of a sorted set. The listpack stores it as an integer if possible, and otherwise as the
 * text that Redis gives it. If the member expires, the element is a string with the score and the expiry as numbers. One instance
 * holds the bytes of one score after another.
 *
 * <pre>
 * string for a member that expires:   255 | score 8 | expiry 8
 * </pre>
 */
public final class PackedScore {
    /** Larger numbers are stored as text, even if they are integers. */
    private static final double INTEGER_MAX = 0x1p62;

    private static final byte EXPIRES = -1;
    private static final int SCORE = 1;
    private static final int EXPIRY = 9;
    private static final int EXPIRING_BYTES = 17;

    private final DoubleText text = new DoubleText();

    /** Memory for the text. It is allocated for the first score that is not an integer. */
    private MemorySegment bytes = MemorySegment.NULL;

    private int length;

    /** Whether a score is stored as an integer. */
    public static boolean isInteger(double score) {
        return (long) score == score && Math.abs(score) <= INTEGER_MAX && (score != 0 || 1 / score > 0);
    }

    /** Reads an element of a listpack. */
    public static double read(MemorySegment memory, long element) {
        if (Listpack.isInteger(memory, element)) {
            return Listpack.integer(memory, element);
        }
        long start = Listpack.stringOffset(memory, element);
        return expires(memory, element)
                ? Double.longBitsToDouble(getLong(memory, start + SCORE))
                : DoubleParser.parse(memory, start, Listpack.stringLength(memory, element));
    }

    /** Reads the score that follows a member. */
    public static double ofMember(MemorySegment memory, long member) {
        return read(memory, Listpack.next(memory, member));
    }

    /** Whether the member of this score expires. */
    public static boolean expires(MemorySegment memory, long element) {
        return !Listpack.isInteger(memory, element) && Listpack.stringLength(memory, element) == EXPIRING_BYTES
                && getByte(memory, Listpack.stringOffset(memory, element)) == EXPIRES;
    }

    /** The expiry of the member as unix time in milliseconds, or -1. */
    public static long expiryMs(MemorySegment memory, long element) {
        return expires(memory, element) ? getLong(memory, Listpack.stringOffset(memory, element) + EXPIRY) : -1;
    }

    /** Writes the text of a score, which replaces the previous text. Returns this object. */
    public PackedScore write(double score) {
        allocate();
        text.write(score);
        length = text.length();
        MemorySegment.copy(text.bytes(), 0, bytes, ValueLayout.JAVA_BYTE, 0, length);
        return this;
    }

    /** Writes a score with the expiry of its member. Returns this object. */
    public PackedScore write(double score, long expiryMs) {
        allocate();
        setByte(bytes, 0, EXPIRES);
        setLong(bytes, SCORE, Double.doubleToRawLongBits(score));
        setLong(bytes, EXPIRY, expiryMs);
        length = EXPIRING_BYTES;
        return this;
    }

    private void allocate() {
        if (bytes.byteSize() == 0) {
            bytes = Arena.ofAuto().allocate(DoubleText.BYTES_MAX);
        }
    }

    /** Appends a score to a listpack. */
    public void add(double score, ListpackBuilder into) {
        if (isInteger(score)) {
            into.add((long) score);
        } else {
            write(score);
            into.add(bytes, 0, length);
        }
    }

    /** Appends a score with the expiry of its member, or with -1 if the member does not expire. */
    public void add(double score, long expiryMs, ListpackBuilder into) {
        if (expiryMs < 0) {
            add(score, into);
        } else {
            write(score, expiryMs);
            into.add(bytes, 0, length);
        }
    }

    public MemorySegment bytes() {
        return bytes;
    }

    public int length() {
        return length;
    }
}
