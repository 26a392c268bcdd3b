package io.granary.lua.library;

import io.granary.lua.NumberText;

/** Parses unsigned 64-bit integers in any base, as strtoul does. A minus sign gives the two's complement. */
final class UnsignedText {

    private UnsignedText() {}

    /** The number, or null if the text contains anything except one number and blanks around it. A zero byte ends the text. */
    static Double parse(byte[] text, int base) {
        int at = skipBlanks(text, 0);
        boolean negative = at < text.length && text[at] == '-';
        if (negative || (at < text.length && text[at] == '+')) {
            at++;
        }
        if (base == 16 && at + 2 < text.length && text[at] == '0' && (text[at + 1] | 0x20) == 'x'
                && Character.digit(text[at + 2], base) >= 0) {
            at += 2;
        }
        int start = at;
        long value = 0;
        boolean overflow = false;
        for (; at < text.length && Character.digit(text[at], base) >= 0; at++) {
            int digit = Character.digit(text[at], base);
            overflow |= Long.compareUnsigned(value, Long.divideUnsigned(-1 - digit, base)) > 0;
            value = value * base + digit;
        }
        int end = skipBlanks(text, at);
        if (at == start || (end < text.length && text[end] != 0)) {
            return null;
        }
        return NumberText.ofUnsigned(overflow ? -1 : negative ? -value : value);
    }

    private static int skipBlanks(byte[] text, int from) {
        int at = from;
        while (at < text.length && (text[at] == ' ' || (text[at] >= '\t' && text[at] <= '\r'))) {
            at++;
        }
        return at;
    }
}
