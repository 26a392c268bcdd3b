package io.granary.lua;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** Converts numbers to text and back, with the same results as C. */
public final class NumberText {

    /** The number of significant digits in the result of {@code tostring}. */
    private static final int PRECISION = 14;

    /** The smallest integer that is printed with an exponent. */
    private static final double LARGE = 1e14;

    private static final int TEXT_BYTES_MAX = 32;

    private NumberText() {}

    /** The result of {@code tostring} for a number: the format {@code %.14g}. */
    public static LuaString of(double value) {
        return LuaString.of(general(value, PRECISION));
    }

    /**
     * The format {@code %g} of C: either decimal or scientific notation, whichever is shorter.
     *
     * @param precision the number of significant digits, at least 1
     */
    public static byte[] general(double value, int precision) {
        if (Math.abs(value) < LARGE && precision >= PRECISION) {
            long integer = (long) value;
            if (integer == value && (integer != 0 || 1 / value > 0)) {
                return Long.toString(integer).getBytes(StandardCharsets.ISO_8859_1);
            }
        }
        if (Double.isNaN(value) || Double.isInfinite(value)) {
            return special(value).getBytes(StandardCharsets.ISO_8859_1);
        }
        return new Writer(value, precision).text();
    }

    /** The text of an infinite number or NaN. As with C on x86, the result of {@code 0/0} has a sign. */
    public static String special(double value) {
        String text = Double.isNaN(value) ? "nan" : "inf";
        return Double.doubleToRawLongBits(value) < 0 ? "-" + text : text;
    }

    /** Writes one number. */
    private static final class Writer {

        private final byte[] bytes;
        private int length;

        Writer(double value, int precision) {
            bytes = new byte[TEXT_BYTES_MAX + precision];
            if (Double.doubleToRawLongBits(value) < 0) {
                put('-');
            }
            if (value == 0) {
                put('0');
                return;
            }
            DecimalDigits digits = DecimalDigits.significant(Math.abs(value), precision);
            int exponent = digits.exponent();
            if (exponent < -4 || exponent >= precision) {
                putDigits(digits, 1, digits.count());
                put('e');
                put(exponent < 0 ? '-' : '+');
                int size = Math.abs(exponent);
                if (size >= 100) {
                    put('0' + size / 100);
                }
                put('0' + size / 10 % 10);
                put('0' + size % 10);
            } else {
                putDigits(digits, exponent + 1, digits.count());
            }
        }

        private void put(int character) {
            bytes[length++] = (byte) character;
        }

        /** Writes digits with a point after some of them. If the point is to the left of all digits, zeros are added after it. */
        private void putDigits(DecimalDigits digits, int before, int count) {
            for (int i = Math.min(0, before - 1); i < Math.max(before, count); i++) {
                if (i == before) {
                    put('.');
                }
                put(digits.at(i));
            }
        }

        byte[] text() {
            return Arrays.copyOf(bytes, length);
        }
    }

    /** The number in a text, or null if the text is not a number. */
    public static Double parse(LuaString text) {
        return NumberParser.parse(text.bytes());
    }

    /** Removes the fraction. If the number does not fit 64 bits, the result is the smallest long, as on x86. */
    public static long toLong(double value) {
        return value >= -0x1p63 && value < 0x1p63 ? (long) value : Long.MIN_VALUE;
    }

    /** Converts a number to the bits of an unsigned integer. If it does not fit, the result is that of x86. */
    public static long toUnsigned(double value) {
        return value >= 0x1p63 ? toLong(value - 0x1p63) ^ Long.MIN_VALUE : toLong(value);
    }

    /** Converts an unsigned integer to the nearest double. */
    public static double ofUnsigned(long bits) {
        // The lowest bit is kept when the number is halved, so that ties are still rounded correctly.
        return bits >= 0 ? bits : (double) ((bits >>> 1) | (bits & 1)) * 2;
    }
}
