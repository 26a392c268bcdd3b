package io.granary.slots.packed;

import static io.granary.resp.Segments.getByte;

import io.granary.resp.Decimal;
import io.granary.slots.memory.Layouts;
import java.lang.foreign.MemorySegment;

/**
 * The only valid text of a 64-bit integer in Redis: without a plus sign, spaces, leading zeros or {@code -0}. Commands such as
 * INCR accept only strings in this form, and OBJECT ENCODING calls them {@code int}. Source: string2ll in Redis's util.c.
 */
public final class IntegerText {
    /** The length of the longest text, which is that of the smallest integer. */
    public static final int BYTES_MAX = 20;

    private static final int DIGITS_MAX = 19;
    private static final long ONES = 0x0101010101010101L;
    private static final long NOT_DIGITS = -1;

    private IntegerText() {}

    /** Whether the bytes are the text of an integer. */
    public static boolean is(MemorySegment bytes, long offset, long length) {
        // short enough to be inlined, and it decides for most texts
        return length != 0 && length <= BYTES_MAX && getByte(bytes, offset) <= '9' && isNumber(bytes, offset, length);
    }

    private static boolean isNumber(MemorySegment bytes, long offset, long length) {
        boolean negative = getByte(bytes, offset) == '-';
        long first = negative ? offset + 1 : offset;
        long end = offset + length;
        if (end - first > DIGITS_MAX || first == end) {
            return false;
        }
        if (getByte(bytes, first) == '0') {
            return length == 1;
        }
        long value = magnitude(bytes, first, end);
        // Nineteen digits fit into 64 bits without a sign. So a number that is too large appears as a negative number.
        return value >= 0 || negative && value == Long.MIN_VALUE;
    }

    /** Parses the text of an integer. {@link #is} must have returned true for these bytes. */
    public static long parse(MemorySegment bytes, long offset, long length) {
        boolean negative = getByte(bytes, offset) == '-';
        long value = magnitude(bytes, negative ? offset + 1 : offset, offset + length);
        return negative ? -value : value;
    }

    /** The unsigned value of at least one digit, or {@link #NOT_DIGITS}. It reads a word at a time, and pads the first with zeros. */
    private static long magnitude(MemorySegment bytes, long first, long end) {
        long value = 0;
        long at = first;
        while (at != end) {
            int padding = (int) (at - end) & (Long.BYTES - 1);
            long digits = (Layouts.word(bytes, at) ^ ('0' * ONES)) << (Byte.SIZE * padding);
            // Only a byte from 0 to 9 stays below 16 when 6 is added.
            if (((digits | (digits + 6 * ONES)) & (0xF0 * ONES)) != 0) {
                return NOT_DIGITS;
            }
            value = value * 100_000_000 + valueOfEight(digits);
            at += Long.BYTES - padding;
        }
        return value;
    }

    /** The first digit is in the lowest byte. Each step combines all neighboring parts of the word at once. */
    private static long valueOfEight(long digits) {
        long twos = (digits * 10 + (digits >>> Byte.SIZE)) & 0x00FF_00FF_00FF_00FFL;
        long fours = (twos * 100 + (twos >>> Short.SIZE)) & 0x0000_FFFF_0000_FFFFL;
        return (fours * 10_000 + (fours >>> Integer.SIZE)) & 0xFFFF_FFFFL;
    }

    /** Writes the text of an integer; returns its length. */
    public static int write(long value, MemorySegment into) {
        return (int) Decimal.write(value, into, 0);
    }
}
