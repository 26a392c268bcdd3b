package io.granary.slots.keyspace;

/**
 * The type and the encoding of a value in one byte, as records store them and as slot moves send them.
 *
 * <pre>
 * 0x00 to 0xDF   the types 0 to 15: the type in the lower four bits, the encoding in the upper ones
 * 0xE0 to 0xF3   in no record; slot moves use four of them for sets whose members expire
 * 0xF4 to 0xFF   the types 16 to 27: one byte for each type, whose encoding is always RAW
 * </pre>
 *
 * <p>Version 0.2.0 refuses the bytes of the types from 16 on, so it cannot take such a value for one of another type.
 */
final class KindByte {

    /** The number of codes for types. */
    static final int TYPES = 28;

    private static final int ENCODING_SHIFT = 4;
    private static final int TYPE_MASK = 0xF;
    private static final int TYPES_WITH_ENCODINGS = 16;
    private static final int FIRST_WITHOUT_ENCODING = 0xF4;

    private KindByte() {}

    static int of(int type, int encoding) {
        return type < TYPES_WITH_ENCODINGS ? type | encoding << ENCODING_SHIFT : type - TYPES_WITH_ENCODINGS + FIRST_WITHOUT_ENCODING;
    }

    static int type(int kind) {
        return kind < FIRST_WITHOUT_ENCODING ? kind & TYPE_MASK : kind - FIRST_WITHOUT_ENCODING + TYPES_WITH_ENCODINGS;
    }

    static int encoding(int kind) {
        return kind < FIRST_WITHOUT_ENCODING ? kind >>> ENCODING_SHIFT : Encoding.RAW.code;
    }

    /** Needs no branch, unlike {@link #type}: in the byte of any other type, one of the lower bits is set. */
    static boolean isString(int kind) {
        return (kind & TYPE_MASK) == 0;
    }
}
