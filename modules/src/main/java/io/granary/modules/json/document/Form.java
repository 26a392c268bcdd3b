package io.granary.modules.json.document;

import java.util.Arrays;

/**
 * The binary form of a value. All numbers are little-endian.
 *
 * <pre>
 * 00..3F     the integer 0 to 63
 * 40..7F     a string of 0 to 63 bytes, which follow
 * 80 81 82   null, false, true
 * 83 84      a string: its length in 1 or 4 bytes, then its bytes
 * 85 86      an array: the length of its contents and the number of its elements, in 1 or 4 bytes each, then its elements
 * 87 88      an object, likewise; each member is a string and a value
 * 89..8F     a decimal: an exponent of ten in 1 byte, then a signed number in 1 to 7 bytes; the last digit of the number is not 0
 * 90         any other double, in 8 bytes
 * 91..98     an integer in 1 to 8 bytes
 * 99         an integer above 2^63 - 1, in 8 bytes
 * 9A         an array of numbers with 4 bytes each: the length of its contents and their kind in 4 bytes each, then the numbers
 * E0..FF     the integer -32 to -1
 * </pre>
 *
 * <p>Most doubles in documents have a short decimal text. The form of a decimal keeps exactly its digits, so it is shorter than a
 * double, and it is written as text without arithmetic. A string is UTF-8. A container may have the long header although the
 * short one would do: it has grown in the meantime.
 */
public final class Form {

    static final int SHORT_STRING = 0x40;
    static final int SHORT_STRING_BYTES_MAX = 0x3F;
    static final int NULL = 0x80;
    static final int FALSE = 0x81;
    static final int TRUE = 0x82;
    static final int STRING = 0x83;
    static final int LONG_STRING = 0x84;
    static final int ARRAY = 0x85;
    static final int LONG_ARRAY = 0x86;
    static final int OBJECT = 0x87;
    static final int LONG_OBJECT = 0x88;

    /** The byte before the first kind of decimal: a decimal of n bytes begins with DECIMAL + n. */
    static final int DECIMAL = 0x88;
    static final int DOUBLE = 0x90;

    /** The byte before the first kind of integer: an integer of n bytes begins with INTEGER + n. */
    static final int INTEGER = 0x90;

    static final int UNSIGNED = 0x99;

    /** See {@link ShortNumbers}. */
    static final int SHORT_NUMBERS = 0x9A;

    static final int NEGATIVE = 0xE0;
    static final int LEAST_NEGATIVE = -32;

    /** The sizes of the headers of arrays and objects. */
    static final int SHORT_HEADER_BYTES = 3;

    static final int LONG_HEADER_BYTES = 9;

    /** The most bytes and elements of an array or object with a short header. */
    public static final int SHORT_MAX = 0xFF;

    /** The most arrays and objects within each other. */
    public static final int DEPTH_MAX = 127;

    private static final JsonType[] TYPES = new JsonType[256];

    static {
        Arrays.fill(TYPES, 0, SHORT_STRING, JsonType.INTEGER);
        Arrays.fill(TYPES, SHORT_STRING, NULL, JsonType.STRING);
        TYPES[NULL] = JsonType.NULL;
        Arrays.fill(TYPES, FALSE, STRING, JsonType.BOOLEAN);
        Arrays.fill(TYPES, STRING, ARRAY, JsonType.STRING);
        Arrays.fill(TYPES, ARRAY, OBJECT, JsonType.ARRAY);
        Arrays.fill(TYPES, OBJECT, DECIMAL + 1, JsonType.OBJECT);
        Arrays.fill(TYPES, DECIMAL + 1, INTEGER + 1, JsonType.NUMBER);
        Arrays.fill(TYPES, INTEGER + 1, UNSIGNED + 1, JsonType.INTEGER);
        TYPES[SHORT_NUMBERS] = JsonType.ARRAY;
        Arrays.fill(TYPES, NEGATIVE, TYPES.length, JsonType.INTEGER);
    }

    private Form() {}

    /** The type of a value with this first byte, or null if no value has it. */
    static JsonType type(int form) {
        return TYPES[form];
    }

    /** The number of bytes that a signed number needs, from 1 to 8. */
    static int bytes(long number) {
        return (Long.SIZE + 8 - Long.numberOfLeadingZeros(number ^ number >> (Long.SIZE - 1))) / 8;
    }
}
