package io.granary.modules.json.document;

import static io.granary.slots.memory.Layouts.BYTE;

import io.granary.resp.Decimal;
import java.lang.foreign.MemorySegment;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;

/**
 * Doubles as decimal digits and an exponent of ten, and their text.
 *
 * <p>The text is that of Redis's JSON module (the Rust crate ryu): the fewest digits that give the same double, always with a
 * point or an exponent. The exponent has neither a plus sign nor leading zeros.
 */
final class Numbers {

    /** The room for the text of a number. It includes the bytes after the digits that {@link Decimal} may overwrite. */
    static final int TEXT_BYTES_MAX = 32;

    /** Two decimals with at most this many digits are never the same double. */
    static final int DIGITS_MAX = 15;

    /** Digits times a power of ten up to this exponent have only one rounding, so the product is the nearest double. */
    private static final int EXACT_EXPONENT_MAX = 22;

    /** Numbers are written in full if their point is at most this many places after the first digit, ... */
    private static final int FULL_PLACES_MAX = 16;

    /** ... or at most this many places before it. */
    private static final int FULL_ZEROS_MAX = 5;

    private static final double[] POWERS = new double[EXACT_EXPONENT_MAX + 1];

    static {
        for (int i = 0; i < POWERS.length; i++) {
            POWERS[i] = BigDecimal.ONE.scaleByPowerOfTen(i).doubleValue();
        }
    }

    private Numbers() {}

    static double toDouble(long digits, int exponent) {
        if (exponent >= 0 && exponent <= EXACT_EXPONENT_MAX) {
            return digits * POWERS[exponent];
        }
        if (exponent < 0 && exponent >= -EXACT_EXPONENT_MAX) {
            return digits / POWERS[-exponent];
        }
        return Double.parseDouble(digits + "e" + exponent);
    }

    static double unsignedToDouble(long bits) {
        // One more shift than necessary, with the lost bit kept: the sum is then rounded only once.
        return bits >= 0 ? bits : (double) (bits >>> 1 | (bits & 1)) * 2;
    }

    /** Adds a double to a document, as a decimal if it has few digits. */
    static void add(double value, DocumentBuilder into) {
        if (value == 0) {
            if (1 / value < 0) {
                into.binaryDouble(value);
            } else {
                into.decimal(0, 0);
            }
            return;
        }
        BigDecimal shortest = new BigDecimal(Double.toString(value)).stripTrailingZeros();
        int exponent = -shortest.scale();
        if (shortest.precision() <= DIGITS_MAX && exponent == (byte) exponent) {
            into.decimal(shortest.unscaledValue().longValue(), exponent);
        } else {
            into.binaryDouble(value);
        }
    }

    /** Writes the text of a double. Returns the position after it. */
    static long write(double value, MemorySegment into, long at) {
        if (value == 0) {
            return write(1 / value < 0 ? "-0.0" : "0.0", into, at);
        }
        BigDecimal shortest = new BigDecimal(Double.toString(value)).stripTrailingZeros();
        // Java shows at least two digits, which is one too many for the least of all doubles.
        return Math.abs(value) == Double.MIN_VALUE ? write(value < 0 ? -5 : 5, -324, into, at)
                : write(shortest.unscaledValue().longValue(), -shortest.scale(), into, at);
    }

    private static long write(String text, MemorySegment into, long at) {
        byte[] bytes = text.getBytes(StandardCharsets.US_ASCII);
        MemorySegment.copy(bytes, 0, into, BYTE, at, bytes.length);
        return at + bytes.length;
    }

    /** Writes the text of digits times ten to the power of an exponent. Returns the position after it. */
    static long write(long digits, int exponent, MemorySegment into, long at) {
        long next = at;
        if (digits < 0) {
            into.set(BYTE, next++, (byte) '-');
        }
        long number = Math.abs(digits);
        int count = Decimal.length(number);
        int point = count + exponent;
        if (number == 0) {
            return write("0.0", into, next);
        }
        if (exponent >= 0 && point <= FULL_PLACES_MAX) {
            next = zeros(Decimal.write(number, into, next), exponent, into);
            into.set(BYTE, next, (byte) '.');
            into.set(BYTE, next + 1, (byte) '0');
            return next + 2;
        }
        if (point > 0 && point <= FULL_PLACES_MAX) {
            return digitsWithPoint(number, count, point, into, next);
        }
        if (point <= 0 && point > -FULL_ZEROS_MAX) {
            into.set(BYTE, next, (byte) '0');
            into.set(BYTE, next + 1, (byte) '.');
            return Decimal.write(number, into, zeros(next + 2, -point, into));
        }
        next = count == 1 ? Decimal.write(number, into, next) : digitsWithPoint(number, count, 1, into, next);
        into.set(BYTE, next++, (byte) 'e');
        return write(Integer.toString(point - 1), into, next);
    }

    /** Writes digits with a point after the first {@code point} of them. */
    private static long digitsWithPoint(long number, int count, int point, MemorySegment into, long at) {
        Decimal.write(number, into, at + 1);
        for (int i = 0; i < point; i++) {
            into.set(BYTE, at + i, into.get(BYTE, at + i + 1));
        }
        into.set(BYTE, at + point, (byte) '.');
        return at + count + 1;
    }

    private static long zeros(long at, int count, MemorySegment into) {
        for (int i = 0; i < count; i++) {
            into.set(BYTE, at + i, (byte) '0');
        }
        return at + count;
    }
}
