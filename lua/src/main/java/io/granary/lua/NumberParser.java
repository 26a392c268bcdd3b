package io.granary.lua;

import java.nio.charset.StandardCharsets;

/**
 * Reads a number as strtod does: decimal or hexadecimal, with a fraction and an exponent, or {@code inf} and {@code nan}, in
 * upper or lower case. Blanks around the number are ignored. A zero byte ends the text.
 */
public final class NumberParser {

    /** The powers of ten that a double can represent exactly. */
    private static final double[] POWERS_OF_TEN = {1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13,
        1e14, 1e15, 1e16, 1e17, 1e18, 1e19, 1e20, 1e21, 1e22};

    /** The number of digits that always fit the 53 bits of a double's mantissa. */
    private static final int EXACT_DIGITS_MAX = 15;

    private final byte[] bytes;
    private int at;

    public NumberParser(byte[] bytes) {
        this.bytes = bytes;
    }

    /** Reads the number that begins at an index, and ignores the text after it. Returns null if there is no number. */
    public Double numberAt(int index) {
        at = index;
        return signed();
    }

    /** The end of the last number that was read. */
    public int end() {
        return at;
    }

    /** Returns null if the text is not a number. */
    static Double parse(byte[] bytes) {
        NumberParser parser = new NumberParser(bytes);
        parser.skipBlanks();
        Double value = parser.signed();
        parser.skipBlanks();
        return parser.peek() == 0 ? value : null;
    }

    private int peek() {
        return at < bytes.length ? bytes[at] : 0;
    }

    private void skipBlanks() {
        while (peek() == ' ' || (peek() >= '\t' && peek() <= '\r')) {
            at++;
        }
    }

    private Double signed() {
        boolean negative = peek() == '-';
        if (negative || peek() == '+') {
            at++;
        }
        Double value = unsigned();
        return value != null && negative ? Double.valueOf(-value) : value;
    }

    private Double unsigned() {
        if (peek() == '0' && at + 1 < bytes.length && (bytes[at + 1] | 0x20) == 'x') {
            return hexadecimal();
        }
        if (isDigit(peek()) || peek() == '.') {
            return decimal();
        }
        if (skipWord("inf")) {
            skipWord("inity");
            return Double.POSITIVE_INFINITY;
        }
        if (skipWord("nan")) {
            skipParentheses();
            return Double.NaN;
        }
        return null;
    }

    private boolean skipWord(String word) {
        for (int i = 0; i < word.length(); i++) {
            if (at + i >= bytes.length || (bytes[at + i] | 0x20) != word.charAt(i)) {
                return false;
            }
        }
        at += word.length();
        return true;
    }

    /** Skips the parentheses that may follow {@code nan}, as in {@code nan(123)}. */
    private void skipParentheses() {
        if (peek() == '(') {
            int end = at + 1;
            while (end < bytes.length && (isDigit(bytes[end]) || isLetter(bytes[end]) || bytes[end] == '_')) {
                end++;
            }
            if (end < bytes.length && bytes[end] == ')') {
                at = end + 1;
            }
        }
    }

    private static boolean isDigit(int character) {
        return character >= '0' && character <= '9';
    }

    private static boolean isLetter(int character) {
        return (character | 0x20) >= 'a' && (character | 0x20) <= 'z';
    }

    private Double decimal() {
        int start = at;
        long mantissa = 0;
        int digits = 0;
        int decimals = 0;
        boolean afterPoint = false;
        for (; isDigit(peek()) || (peek() == '.' && !afterPoint); at++) {
            if (peek() == '.') {
                afterPoint = true;
            } else {
                // With too many digits the mantissa overflows, but then it is not used.
                mantissa = mantissa * 10 + (peek() - '0');
                digits++;
                decimals += afterPoint ? 1 : 0;
            }
        }
        if (digits == 0) {
            return null;
        }
        boolean hasExponent = skipExponent('e');
        if (!hasExponent && digits <= EXACT_DIGITS_MAX) {
            return mantissa / POWERS_OF_TEN[decimals];
        }
        return Double.valueOf(text(start));
    }

    /** Skips an exponent if it is complete. */
    private boolean skipExponent(char letter) {
        int end = at;
        if ((peek() | 0x20) != letter) {
            return false;
        }
        end++;
        if (end < bytes.length && (bytes[end] == '+' || bytes[end] == '-')) {
            end++;
        }
        int firstDigit = end;
        while (end < bytes.length && isDigit(bytes[end])) {
            end++;
        }
        if (end == firstDigit) {
            return false;
        }
        at = end;
        return true;
    }

    private Double hexadecimal() {
        int start = at;
        at += 2;
        int digits = 0;
        boolean afterPoint = false;
        for (; Character.digit(peek(), 16) >= 0 || (peek() == '.' && !afterPoint); at++) {
            if (peek() == '.') {
                afterPoint = true;
            } else {
                digits++;
            }
        }
        if (digits == 0) {
            at = start + 1;
            return 0.0;
        }
        return Double.valueOf(skipExponent('p') ? text(start) : text(start) + "p0");
    }

    private String text(int start) {
        return new String(bytes, start, at - start, StandardCharsets.ISO_8859_1);
    }
}
