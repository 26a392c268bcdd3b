package io.granary.slots.command;

import java.math.BigInteger;
import org.jspecify.annotations.Nullable;

/**
 * A finite number in the 80-bit floating point format of the x87. Redis uses this format on x86 as {@code long double}: a
 * mantissa of 64 bits times a power of two. Results are rounded to the nearest number, ties to even.
 *
 * <p>INCRBYFLOAT needs this arithmetic. It prints 17 digits behind the decimal point, which is more than a double holds. With
 * doubles the replies would differ from those of Redis. This class has only what the command needs: it parses numbers as strtold
 * does, adds them, and prints them as {@code %.17Lf} does, without trailing zeros.
 *
 * <p>Source: string2ld and ld2string in Redis's util.c; Intel SDM volume 1, 4.2.2.
 *
 * @param mantissa signed, at most 64 bits
 * @param exponent the power of two that the mantissa is multiplied with
 */
public record ExtendedDouble(BigInteger mantissa, int exponent) implements Comparable<ExtendedDouble> {

    public static final ExtendedDouble ZERO = new ExtendedDouble(BigInteger.ZERO, 0);

    private static final int MANTISSA_BITS = 64;
    /** The exponent of the lowest bit of the smallest number. */
    private static final int EXPONENT_MIN = -16445;
    /** Numbers of at least two to this power are infinite. */
    private static final int INFINITE_BITS = 16384;
    /** Redis copies a number into a buffer of this many bytes, including the zero byte at the end. */
    public static final int TEXT_BYTES_MAX = 5 * 1024;
    /** The largest decimal exponent that matters. A text is too short to have enough digits to compensate for a larger one. */
    private static final int DECIMAL_EXPONENT_MAX = 20_000;
    /** So many digits fit into a long, also hexadecimal ones. */
    private static final int LONG_DIGITS = 15;

    private static final int FRACTION_DIGITS = 17;
    private static final BigInteger FRACTION_SCALE = BigInteger.TEN.pow(FRACTION_DIGITS);

    /** The result of parsing a text. */
    public sealed interface Parsed {}

    /** A finite number. */
    public record Finite(ExtendedDouble value) implements Parsed {}

    /** The word for infinity. Redis parses it, but refuses an infinite sum. */
    public record Infinite() implements Parsed {}

    /** The text is not a number, or the number is too large or too small. */
    public record Invalid() implements Parsed {}

    public static ExtendedDouble of(long value) {
        return new ExtendedDouble(BigInteger.valueOf(value), 0);
    }

    /** The exact value of a finite double. */
    public static ExtendedDouble of(double value) {
        long bits = Double.doubleToRawLongBits(value);
        int biased = (int) (bits >>> 52) & 0x7FF;
        long fraction = bits & ((1L << 52) - 1);
        long mantissa = biased == 0 ? fraction : fraction | 1L << 52;
        return new ExtendedDouble(BigInteger.valueOf(value < 0 ? -mantissa : mantissa), Math.max(1, biased) - 1075);
    }

    /** Parses a text as strtold does. The number must be the whole text, without spaces around it. */
    public static Parsed parse(String text) {
        if (text.isEmpty() || text.length() >= TEXT_BYTES_MAX) {
            return new Invalid();
        }
        boolean negative = text.charAt(0) == '-';
        String magnitude = negative || text.charAt(0) == '+' ? text.substring(1) : text;
        if (magnitude.equalsIgnoreCase("inf") || magnitude.equalsIgnoreCase("infinity")) {
            return new Infinite();
        }
        boolean hexadecimal = magnitude.length() > 2 && magnitude.charAt(0) == '0' && (magnitude.charAt(1) | 0x20) == 'x';
        Digits digits = Digits.read(magnitude, hexadecimal);
        if (digits == null) {
            return new Invalid();
        }
        if (digits.value.signum() == 0) {
            return new Finite(ZERO);
        }
        BigInteger signed = negative ? digits.value.negate() : digits.value;
        ExtendedDouble value = hexadecimal ? rounded(signed, digits.exponent) : scaledByTen(signed, digits.exponent);
        return value == null || value.mantissa.signum() == 0 ? new Invalid() : new Finite(value);
    }

    /** The sum, or null if it is infinite. */
    public @Nullable ExtendedDouble plus(ExtendedDouble other) {
        int common = Math.min(exponent, other.exponent);
        BigInteger sum = mantissa.shiftLeft(exponent - common).add(other.mantissa.shiftLeft(other.exponent - common));
        return rounded(sum, common);
    }

    /** The difference, rounded to the nearest number; null if it is infinite. */
    public @Nullable ExtendedDouble minus(ExtendedDouble other) {
        return plus(new ExtendedDouble(other.mantissa.negate(), other.exponent));
    }

    @Override
    public int compareTo(ExtendedDouble other) {
        int lowest = Math.min(exponent, other.exponent);
        return mantissa.shiftLeft(exponent - lowest).compareTo(other.mantissa.shiftLeft(other.exponent - lowest));
    }

    /** The number in decimal digits without an exponent, with at most 17 digits behind the point and no trailing zeros. */
    @Override
    public String toString() {
        String digits = scaledDigits();
        if (digits.length() <= FRACTION_DIGITS) {
            digits = "0".repeat(FRACTION_DIGITS + 1 - digits.length()) + digits;
        }
        int end = digits.length();
        int point = end - FRACTION_DIGITS;
        while (end > point && digits.charAt(end - 1) == '0') {
            end--;
        }
        String fraction = end == point ? "" : "." + digits.substring(point, end);
        String text = digits.substring(0, point) + fraction;
        return mantissa.signum() < 0 && !text.equals("0") ? "-" + text : text;
    }

    /** The magnitude times {@link #FRACTION_SCALE}, rounded to an integer. Usual numbers need only the arithmetic of longs. */
    private String scaledDigits() {
        BigInteger magnitude = mantissa.abs();
        if (exponent > 0 || exponent < -Long.SIZE || magnitude.bitLength() > Long.SIZE) {
            BigInteger scaled = magnitude.multiply(FRACTION_SCALE);
            return (exponent >= 0 ? scaled.shiftLeft(exponent) : shiftRightToNearest(scaled, -exponent, false)).toString();
        }
        long scale = FRACTION_SCALE.longValue();
        long whole = exponent == -Long.SIZE ? 0 : magnitude.longValue() >>> -exponent;
        long fraction = exponent == 0 ? 0 : magnitude.longValue() << (Long.SIZE + exponent);
        long decimals = Math.unsignedMultiplyHigh(fraction, scale);
        long rest = fraction * scale;
        if (rest < 0 && (rest != Long.MIN_VALUE || (decimals & 1) != 0)) {
            decimals++;
        }
        return Long.toUnsignedString(decimals == scale ? whole + 1 : whole).concat(Long.toString(scale + decimals).substring(1));
    }

    /** {@code digits} times ten to the {@code power}; null if the result is infinite. */
    private static @Nullable ExtendedDouble scaledByTen(BigInteger digits, int power) {
        if (power >= 0) {
            return rounded(digits.multiply(BigInteger.TEN.pow(power)), 0);
        }
        BigInteger divisor = BigInteger.TEN.pow(-power);
        // Compute enough bits of the quotient to round at the 64th bit. One more bit below them tells whether there is a
        // remainder.
        int shift = Math.max(0, MANTISSA_BITS + 3 + divisor.bitLength() - digits.bitLength());
        BigInteger[] parts = digits.abs().shiftLeft(shift).divideAndRemainder(divisor);
        BigInteger quotient = parts[0].shiftLeft(1);
        if (parts[1].signum() != 0) {
            quotient = quotient.setBit(0);
        }
        return rounded(digits.signum() < 0 ? quotient.negate() : quotient, -shift - 1);
    }

    /** The nearest number in this format; null if it is infinite. */
    private static @Nullable ExtendedDouble rounded(BigInteger value, int exponent) {
        int excess = Math.max(value.abs().bitLength() - MANTISSA_BITS, EXPONENT_MIN - exponent);
        ExtendedDouble result = new ExtendedDouble(value, exponent);
        if (excess > 0) {
            result = new ExtendedDouble(shiftRightToNearest(value.abs(), excess, value.signum() < 0), exponent + excess);
        }
        return result.mantissa.abs().bitLength() + result.exponent > INFINITE_BITS ? null : result;
    }

    private static BigInteger shiftRightToNearest(BigInteger magnitude, int bits, boolean negate) {
        BigInteger quotient = magnitude.shiftRight(bits);
        boolean half = magnitude.testBit(bits - 1);
        if (half && (quotient.testBit(0) || magnitude.getLowestSetBit() < bits - 1)) {
            quotient = quotient.add(BigInteger.ONE);
        }
        return negate ? quotient.negate() : quotient;
    }

    /** The digits of a number without its sign, as an integer, and its exponent. The base of the exponent is ten or two. */
    private record Digits(BigInteger value, int exponent) {

        /** Parses the whole text; null if it is not a number. */
        static @Nullable Digits read(String text, boolean hexadecimal) {
            int radix = hexadecimal ? 16 : 10;
            int at = hexadecimal ? 2 : 0;
            StringBuilder digits = new StringBuilder();
            int behindPoint = 0;
            boolean pointSeen = false;
            for (; at < text.length(); at++) {
                char c = text.charAt(at);
                if (c == '.' && !pointSeen) {
                    pointSeen = true;
                } else if (c < 128 && Character.digit(c, radix) >= 0) {
                    digits.append(c);
                    behindPoint += pointSeen ? 1 : 0;
                } else {
                    break;
                }
            }
            Integer exponent = exponent(text, at, hexadecimal ? 'p' : 'e');
            if (digits.isEmpty() || exponent == null) {
                return null;
            }
            int unit = hexadecimal ? 4 : 1;
            BigInteger value = digits.length() <= LONG_DIGITS ? BigInteger.valueOf(Long.parseLong(digits, 0, digits.length(), radix))
                    : new BigInteger(digits.toString(), radix);
            return new Digits(value, exponent - behindPoint * unit);
        }

        /** The exponent that ends the text: 0 if there is no text left, or null if the rest is not an exponent. */
        private static @Nullable Integer exponent(String text, int from, char letter) {
            if (from == text.length()) {
                return 0;
            }
            if ((text.charAt(from) | 0x20) != letter) {
                return null;
            }
            int at = from + 1;
            boolean negative = at < text.length() && text.charAt(at) == '-';
            if (negative || (at < text.length() && text.charAt(at) == '+')) {
                at++;
            }
            if (at == text.length()) {
                return null;
            }
            int limit = letter == 'p' ? 4 * DECIMAL_EXPONENT_MAX : DECIMAL_EXPONENT_MAX;
            int value = 0;
            for (; at < text.length(); at++) {
                char c = text.charAt(at);
                if (c < '0' || c > '9') {
                    return null;
                }
                value = Math.min(value * 10 + (c - '0'), limit);
            }
            return negative ? -value : value;
        }
    }
}
