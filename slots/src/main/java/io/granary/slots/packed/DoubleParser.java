package io.granary.slots.packed;

import static io.granary.resp.Segments.getByte;
import static io.granary.resp.Segments.getLong;

import io.granary.slots.memory.Layouts;
import java.lang.foreign.MemorySegment;

/** Parses doubles as C's {@code strtod} does. Redis uses this function for scores, distances, weights and bounds. */
public final class DoubleParser {
    /** The longest text that is parsed. No program writes a longer number. */
    private static final int TEXT_BYTES_MAX = 8192;

    private static final String DECIMAL = "0123456789.eE+-";
    private static final String HEXADECIMAL = "0123456789abcdefABCDEF.xXpP+-";

    /**
     * All integers up to this one are exact doubles, and so are the powers of ten below. So a single division gives the same
     * result as an exact conversion of the whole text.
     */
    private static final long EXACT_INTEGER_MAX = 1L << 53;

    private static final int EXACT_DIGITS_MAX = 18;
    private static final double[] POWERS_OF_TEN = {
        1e0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18
    };

    private DoubleParser() {}

    /**
     * The number in a text, or NaN if the whole text is not a number. Spaces before the number are allowed. A number that is too
     * large becomes infinite.
     */
    public static double parse(MemorySegment bytes, long offset, int length) {
        boolean negative = length > 0 && getByte(bytes, offset) == '-';
        long digits = 0;
        int point = -1;
        for (int i = negative ? 1 : 0; i < length; i++) {
            int character = getByte(bytes, offset + i);
            long eight = length - i < Long.BYTES ? -1 : eightDigits(getLong(bytes, offset + i));
            if (eight >= 0) {
                digits = digits * 100_000_000 + eight;
                i += Long.BYTES - 1;
            } else if (character >= '0' && character <= '9') {
                digits = digits * 10 + character - '0';
            } else if (character == '.' && point < 0) {
                point = i;
            } else {
                return parseAny(bytes, offset, length);
            }
        }
        int count = length - (negative ? 1 : 0) - (point < 0 ? 0 : 1);
        int behindPoint = point < 0 ? 0 : length - 1 - point;
        double magnitude = count == 0 || count > EXACT_DIGITS_MAX ? Double.NaN : divide(digits, POWERS_OF_TEN[behindPoint]);
        return Double.isNaN(magnitude) ? parseAny(bytes, offset, length) : negative ? -magnitude : magnitude;
    }

    /** The value of eight digits in a little-endian word, or -1 if a byte is no digit. Each multiplication joins neighbouring groups. */
    private static long eightDigits(long word) {
        long ones = word - 0x3030303030303030L;
        long pairs = (ones * 10 + (ones >>> 8)) & 0x00FF00FF00FF00FFL;
        long fours = (pairs * 100 + (pairs >>> 16)) & 0x0000FFFF0000FFFFL;
        boolean allDigits = ((ones | (word + 0x4646464646464646L)) & 0x8080808080808080L) == 0;
        return allDigits ? (fours * 10_000 + (fours >>> 32)) & 0xFFFFFFFFL : -1;
    }

    /**
     * The nearest double to a quotient. The text of most doubles has more digits than a double holds exactly. The quotient of such digits
     * may be wrong in its last bits, and the remainder corrects them. Returns NaN for a tie, beside a power of two, and from 2^53 on.
     */
    private static double divide(long digits, double powerOfTen) {
        double quotient = digits / powerOfTen;
        if (digits <= EXACT_INTEGER_MAX) {
            return quotient;
        }
        long divisor = (long) powerOfTen;
        int shift = Double.PRECISION - 1 - Math.getExponent(quotient);
        long bits = (long) Math.scalb(quotient, shift);
        // Both terms overflow, but their difference is below twice the divisor, and so it is exact.
        long remainder = (digits << shift) - bits * divisor + divisor / 2;
        bits += Math.floorDiv(remainder, divisor);
        boolean certain = shift >= 0 && remainder % divisor != 0 && bits > EXACT_INTEGER_MAX / 2 && bits <= EXACT_INTEGER_MAX;
        return certain ? Math.scalb((double) bits, -shift) : Double.NaN;
    }

    private static double parseAny(MemorySegment bytes, long offset, int length) {
        if (length > TEXT_BYTES_MAX) {
            return Double.NaN;
        }
        return parse(Layouts.text(bytes, offset, length));
    }

    /** As {@link #parse(MemorySegment, long, int)}, for a text with one character for each byte. */
    public static double parse(String text) {
        if (text.length() > TEXT_BYTES_MAX) {
            return Double.NaN;
        }
        int start = 0;
        while (start < text.length() && Ascii.isSpace(text.charAt(start))) {
            start++;
        }
        boolean negative = text.startsWith("-", start);
        double magnitude = magnitude(text.substring(negative || text.startsWith("+", start) ? start + 1 : start));
        return negative ? -magnitude : magnitude;
    }

    private static double magnitude(String text) {
        if (text.equalsIgnoreCase("inf") || text.equalsIgnoreCase("infinity")) {
            return Double.POSITIVE_INFINITY;
        }
        boolean hexadecimal = text.startsWith("0x") || text.startsWith("0X");
        String allowed = hexadecimal ? HEXADECIMAL : DECIMAL;
        if (text.isEmpty() || text.charAt(0) == '+' || text.charAt(0) == '-'
                || !text.chars().allMatch(character -> allowed.indexOf(character) >= 0)) {
            return Double.NaN;
        }
        try {
            // Java requires an exponent in a hexadecimal number.
            boolean complete = !hexadecimal || text.indexOf('p') >= 0 || text.indexOf('P') >= 0;
            return Double.parseDouble(complete ? text : text + "p0");
        } catch (NumberFormatException _) {
            return Double.NaN;
        }
    }

    /**
     * As {@link #parse(MemorySegment, long, int)}, for an argument of a command. The result is also NaN if there are spaces
     * before the number, or if the number is too large or too small for a double.
     */
    public static double parseStrictly(MemorySegment bytes, long offset, int length) {
        double value = parse(bytes, offset, length);
        boolean outOfRange = (Double.isInfinite(value) && hasDigit(bytes, offset, length, '0'))
                || (value == 0 && hasDigit(bytes, offset, length, '1'));
        return length == 0 || outOfRange || Ascii.isSpace(getByte(bytes, offset)) ? Double.NaN : value;
    }

    /** Whether there is a digit before the exponent. {@code least} is the lowest character that counts as a digit. */
    private static boolean hasDigit(MemorySegment bytes, long offset, int length, char least) {
        for (int i = 0; i < length && (getByte(bytes, offset + i) | 0x20) != 'e'; i++) {
            int character = getByte(bytes, offset + i);
            if (character >= least && character <= '9') {
                return true;
            }
        }
        return false;
    }
}
