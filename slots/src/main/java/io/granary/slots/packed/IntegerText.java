package io.granary.slots.packed;

import static io.granary.resp.Segments.getByte;

import io.granary.resp.Decimal;
import java.lang.foreign.MemorySegment;

/**
 * The only valid text of a 64-bit integer in Redis: without a plus sign, spaces, leading zeros or {@code -0}. Commands such as
 * INCR accept only strings in this form, and OBJECT ENCODING calls them {@code int}. Source: string2ll in Redis's util.c.
 */
public final class IntegerText {
    /** The length of the longest text, which is that of the smallest integer. */
    public static final int BYTES_MAX = 20;

    private static final int DIGITS_MAX = 19;

    private IntegerText() {}

    /** Whether the bytes are the text of an integer. */
    public static boolean is(MemorySegment bytes, long offset, long length) {
        if (length == 0 || length > BYTES_MAX) {
            return false;
        }
        boolean negative = getByte(bytes, offset) == '-';
        long first = negative ? offset + 1 : offset;
        long end = offset + length;
        if (end - first > DIGITS_MAX || first == end) {
            return false;
        }
        if (getByte(bytes, first) == '0') {
            return length == 1;
        }
        long value = 0;
        for (long at = first; at < end; at++) {
            int digit = getByte(bytes, at) - '0';
            if (digit < 0 || digit > 9) {
                return false;
            }
            value = value * 10 + digit;
        }
        // Nineteen digits fit into 64 bits without a sign. So a number that is too large appears as a negative number.
        return value >= 0 || negative && value == Long.MIN_VALUE;
    }

    /** Parses the text of an integer. {@link #is} must have returned true for these bytes. */
    public static long parse(MemorySegment bytes, long offset, long length) {
        boolean negative = getByte(bytes, offset) == '-';
        long value = 0;
        for (long at = negative ? offset + 1 : offset, end = offset + length; at < end; at++) {
            value = value * 10 + (getByte(bytes, at) - '0');
        }
        return negative ? -value : value;
    }

    /** Writes the text of an integer; returns its length. */
    public static int write(long value, MemorySegment into) {
        return (int) Decimal.write(value, into, 0);
    }
}
