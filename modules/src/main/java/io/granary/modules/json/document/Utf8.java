package io.granary.modules.json.document;

import static io.granary.slots.memory.Layouts.BYTE;
import static io.granary.slots.memory.Layouts.LONG;

import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;

/** Checks and writes single characters in UTF-8. */
final class Utf8 {

    /** The length of the longest character. */
    static final int BYTES_MAX = 4;

    private static final long HIGH_BITS = 0x8080_8080_8080_8080L;
    private static final int TWO_BYTES_MIN = 0x80;
    private static final int THREE_BYTES_MIN = 0x800;
    private static final int FOUR_BYTES_MIN = 0x10000;

    private Utf8() {}

    /** The number of bytes of the character at a position; 0 if it is not valid. */
    static int length(MemorySegment text, long at, long end) {
        int first = text.get(BYTE, at);
        if (first >= 0) {
            return 1;
        }
        int length = first >> 5 == -2 ? 2 : first >> 4 == -2 ? 3 : first >> 3 == -2 ? 4 : 0;
        if (length == 0 || end - at < length) {
            return 0;
        }
        int character = first & 0x7F >> length;
        for (int i = 1; i < length; i++) {
            int next = text.get(BYTE, at + i);
            if (next >> 6 != -2) {
                return 0;
            }
            character = character << 6 | (next & 0x3F);
        }
        int least = length == 2 ? TWO_BYTES_MIN : length == 3 ? THREE_BYTES_MIN : FOUR_BYTES_MIN;
        boolean surrogate = character >= Character.MIN_SURROGATE && character <= Character.MAX_SURROGATE;
        return character < least || surrogate || character > Character.MAX_CODE_POINT ? 0 : length;
    }

    /** The number of ASCII characters from a position on. */
    static long asciiBytes(MemorySegment text, long first, long end) {
        long at = first;
        while (at + Long.BYTES <= end && (text.get(LONG, at) & HIGH_BITS) == 0) {
            at += Long.BYTES;
        }
        while (at < end && text.get(BYTE, at) >= 0) {
            at++;
        }
        return at - first;
    }

    /** Whether all bytes of a string form valid characters. */
    static boolean isValid(MemorySegment text, long offset, long length) {
        long end = offset + length;
        for (long at = offset; at < end; ) {
            int character = length(text, at, end);
            if (character == 0) {
                return false;
            }
            at += character;
        }
        return true;
    }

    static void append(int character, NativeBytes into) {
        if (character < TWO_BYTES_MIN) {
            into.appendByte(character);
        } else {
            into.append(Character.toString(character).getBytes(StandardCharsets.UTF_8));
        }
    }
}
