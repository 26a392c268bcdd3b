package io.granary.lua.library.cjson;

import io.granary.lua.LuaBuffer;
import io.granary.lua.LuaState;
import io.granary.lua.LuaString;

/** Builds a string that contains escapes. Code points are converted to UTF-8. */
final class JsonText {

    private static final String ESCAPED = "\"\\/btnfr";
    private static final String MEANT = "\"\\/\b\t\n\f\r";

    /** The length of an escape like {@code \\u00e9}. */
    private static final int ESCAPE_LENGTH = 6;

    private static final int FIRST_HIGH_SURROGATE = 0xD800;
    private static final int FIRST_LOW_SURROGATE = 0xDC00;

    private final byte[] json;
    private final LuaBuffer text;

    /** Begins with the bytes of the string before its first escape. */
    JsonText(LuaState state, byte[] json, int start, int end) {
        this.json = json;
        this.text = new LuaBuffer(state).append(json, start, end);
    }

    void append(byte character) {
        text.append(character);
    }

    /** Appends the character for an escape such as {@code \n}. Returns false if the escape is invalid. */
    boolean appendEscaped(int letter) {
        int meant = letter == 0 ? -1 : ESCAPED.indexOf(letter);
        if (meant >= 0) {
            text.append(MEANT.charAt(meant));
        }
        return meant >= 0;
    }

    /**
     * Appends the character for a Unicode escape, or for two that form a surrogate pair. Returns the length of the escapes, or
     * 0 if they are invalid.
     */
    int appendUnicode(int start) {
        int unit = unit(start);
        if (unit < 0 || unit >> 10 == FIRST_LOW_SURROGATE >> 10) {
            return 0;
        }
        if (unit >> 10 != FIRST_HIGH_SURROGATE >> 10) {
            appendUtf8(unit);
            return ESCAPE_LENGTH;
        }
        int low = unit(start + ESCAPE_LENGTH);
        if (low >> 10 != FIRST_LOW_SURROGATE >> 10) {
            return 0;
        }
        appendUtf8(Character.toCodePoint((char) unit, (char) low));
        return 2 * ESCAPE_LENGTH;
    }

    /** The UTF-16 code unit of an escape, or -1 if there is no valid escape. */
    private int unit(int start) {
        if (start + ESCAPE_LENGTH > json.length || json[start] != '\\' || json[start + 1] != 'u') {
            return -1;
        }
        int unit = 0;
        for (int i = start + 2; i < start + ESCAPE_LENGTH; i++) {
            int digit = json[i] < 0 ? -1 : Character.digit(json[i], 16);
            if (digit < 0) {
                return -1;
            }
            unit = unit << 4 | digit;
        }
        return unit;
    }

    private void appendUtf8(int character) {
        if (character < 0x80) {
            text.append(character);
        } else if (character < 0x800) {
            text.append(0xC0 | character >> 6);
            appendTail(character);
        } else if (character < 0x10000) {
            text.append(0xE0 | character >> 12);
            appendTail(character >> 6);
            appendTail(character);
        } else {
            text.append(0xF0 | character >> 18);
            appendTail(character >> 12);
            appendTail(character >> 6);
            appendTail(character);
        }
    }

    private void appendTail(int character) {
        text.append(0x80 | (character & 0x3F));
    }

    LuaString toLuaString() {
        return text.toLuaString();
    }
}
