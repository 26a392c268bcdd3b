package io.granary.modules.json.document;

import static io.granary.slots.memory.Layouts.BYTE;

import java.lang.foreign.MemorySegment;

/** Parses a JSON number of any length. {@link Double#parseDouble} alone would keep several copies of it on the heap. */
final class LongNumber {

    /** No tie between two doubles has more than 768 significant digits. Further digits matter only in that they are not all zero. */
    static final int DIGITS_MAX = 800;

    /** No text has enough digits to make up for a higher exponent. */
    private static final long EXPONENT_MAX = 1L << 40;

    private LongNumber() {}

    /** @param text a valid number */
    static double parse(MemorySegment text) {
        boolean negative = text.get(BYTE, 0) == '-';
        StringBuilder digits = new StringBuilder();
        long exponent = 0;
        boolean fraction = false;
        boolean inexact = false;
        long at = negative ? 1 : 0;
        for (; at < text.byteSize() && Character.toLowerCase(text.get(BYTE, at)) != 'e'; at++) {
            char next = (char) text.get(BYTE, at);
            if (next == '.') {
                fraction = true;
            } else if (digits.length() == DIGITS_MAX) {
                inexact |= next != '0';
                exponent += fraction ? 0 : 1;
            } else {
                if (next != '0' || !digits.isEmpty()) {
                    digits.append(next);
                }
                exponent -= fraction ? 1 : 0;
            }
        }
        exponent += writtenExponent(text.asSlice(at)) - 1;
        return Double.parseDouble((negative ? "-" : "") + digits + (inexact ? "1e" : "0e") + exponent);
    }

    private static long writtenExponent(MemorySegment text) {
        long value = 0;
        boolean negative = false;
        for (long at = 1; at < text.byteSize(); at++) {
            byte next = text.get(BYTE, at);
            negative |= next == '-';
            value = next < '0' ? value : Math.min(EXPONENT_MAX, 10 * value + next - '0');
        }
        return negative ? -value : value;
    }
}
