package io.granary.resp;

import java.nio.charset.StandardCharsets;

/**
 * The text of a double as Redis 7.2 and later write it: integers up to 2^62 in full, other numbers with the digits of {@link
 * Grisu2}, plain or with an exponent. Any thread may call {@link #of}. An instance is the buffer of a single writer, and
 * allocates nothing after its creation.
 *
 * <p>Source: {@code d2string} of util.c and {@code emit_digits} of deps/fpconv in Redis 7.4.
 */
public final class DoubleText {

    /** This number of bytes is more than any text needs. */
    public static final int BYTES_MAX = 32;

    /** Doubles without a fraction are written as integers up to this number. */
    private static final double GREATEST_INTEGER = 0x1p62;
    /**
     * The maximum number of zeros at the end of an integer, or at the beginning of a fraction. With more zeros, the text with
     * an exponent is shorter.
     */
    private static final int ZEROS = 7;
    /** A number with a fraction is never written with an exponent if the absolute value of its decimal exponent is below this. */
    private static final int LEAST_EXPONENT = 4;

    private final Grisu2 decimal = new Grisu2();
    private final byte[] text = new byte[BYTES_MAX];
    private int length;

    /** The text of the value: {@code 3}, {@code 0.1}, {@code 1e+21}, {@code inf}, {@code -inf} or {@code nan}. */
    public static String of(double value) {
        DoubleText scratch = new DoubleText();
        scratch.write(value);
        return new String(scratch.text, 0, scratch.length, StandardCharsets.ISO_8859_1);
    }

    /** The text for digests, as {@code fpconv_dtoa} of Redis writes it: large integers have an exponent as well. */
    public static String ofDigits(double value) {
        DoubleText scratch = new DoubleText();
        scratch.write(value, 0);
        return new String(scratch.text, 0, scratch.length, StandardCharsets.ISO_8859_1);
    }

    /** The inverse of {@link #of}. Throws a {@link NumberFormatException} if the text is no number. */
    public static double parse(String text) {
        return switch (text) {
            case "inf" -> Double.POSITIVE_INFINITY;
            case "-inf" -> Double.NEGATIVE_INFINITY;
            case "nan" -> Double.NaN;
            default -> Double.parseDouble(text);
        };
    }

    /** The bytes of the last text. Only the first {@link #length()} of them are valid. */
    public byte[] bytes() {
        return text;
    }

    public int length() {
        return length;
    }

    /** Writes the text of a value, and replaces the previous text. */
    public void write(double value) {
        write(value, GREATEST_INTEGER);
    }

    private void write(double value, double greatestInteger) {
        length = 0;
        if (Double.isNaN(value)) {
            word("nan");
            return;
        }
        if (value < 0 || value == 0 && 1 / value < 0) {
            text[length++] = '-';
        }
        double magnitude = Math.abs(value);
        if (magnitude == Double.POSITIVE_INFINITY) {
            word("inf");
        } else if (magnitude <= greatestInteger && (long) magnitude == magnitude) {
            length = Decimal.write((long) magnitude, text, length);
        } else {
            decimal.convert(magnitude);
            layOut();
        }
    }

    private void word(String ascii) {
        for (int i = 0; i < ascii.length(); i++) {
            text[length++] = (byte) ascii.charAt(i);
        }
    }

    private void layOut() {
        int count = decimal.count;
        int magnitude = Math.abs(decimal.exponent + count - 1);
        if (decimal.exponent >= 0 && magnitude < count + ZEROS) {
            digits(0, count);
            zeros(decimal.exponent);
        } else if (decimal.exponent < 0 && (decimal.exponent > -ZEROS || magnitude < LEAST_EXPONENT)) {
            fraction(count + decimal.exponent, count);
        } else {
            scientific(count, decimal.exponent + count - 1);
        }
    }

    /**
     * Writes the digits with a point after the first {@code whole} ones. If {@code whole} is 0 or negative, zeros come before
     * the first digit.
     */
    private void fraction(int whole, int count) {
        if (whole > 0) {
            digits(0, whole);
            text[length++] = '.';
            digits(whole, count);
        } else {
            word("0.");
            zeros(-whole);
            digits(0, count);
        }
    }

    private void scientific(int count, int exponent) {
        digits(0, 1);
        if (count > 1) {
            text[length++] = '.';
            digits(1, count);
        }
        text[length++] = 'e';
        text[length++] = (byte) (exponent < 0 ? '-' : '+');
        length = Decimal.write(Math.abs(exponent), text, length);
    }

    private void digits(int from, int to) {
        System.arraycopy(decimal.digits, from, text, length, to - from);
        length += to - from;
    }

    private void zeros(int count) {
        for (int i = 0; i < count; i++) {
            text[length++] = '0';
        }
    }
}
