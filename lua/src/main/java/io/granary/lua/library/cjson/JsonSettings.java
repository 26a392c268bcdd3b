package io.granary.lua.library.cjson;

/**
 * The settings of the library, which scripts can change. In Redis, a change also applies to all later scripts. So the host gives the
 * same settings to all its engines, which may run in several threads.
 */
public final class JsonSettings {

    /** The field in the metatable of a table that is always encoded as an array. */
    static final String ARRAY_MARK = "__is_cjson_array";
    static final int PRECISION_MAX = 14;

    private static final int DEPTH = 1000;
    private static final int SPARSE_RATIO = 2;
    private static final int SPARSE_SAFE = 10;

    /** Whether an array with too many holes becomes an object. Otherwise it is an error. */
    volatile boolean sparseConvert;

    /** An array has too many holes if its length exceeds the number of its values multiplied by this number. 0 means no limit. */
    volatile int sparseRatio;

    /** Arrays up to this length may have any number of holes. */
    volatile int sparseSafe;

    volatile int encodeMaxDepth;
    volatile int decodeMaxDepth;

    /** The number of significant digits in numbers. */
    volatile int precision;

    volatile InvalidNumbers encodeInvalidNumbers;

    /** Whether the decoder accepts {@code inf}, {@code nan}, hexadecimal numbers and leading zeros. */
    volatile boolean decodeInvalidNumbers;

    /** Whether decoded arrays get a metatable, by which the encoder tells an empty array from an empty object. */
    volatile boolean markArrays;
    /** Whether lua-cjson keeps its buffer. This setting has no effect here. */
    volatile boolean keepBuffer;

    public JsonSettings() {
        reset();
    }

    /** How to encode numbers that JSON cannot represent. */
    enum InvalidNumbers {
        ERROR, TEXT, NULL
    }

    /** Goes back to the defaults. */
    public void reset() {
        sparseConvert = false;
        sparseRatio = SPARSE_RATIO;
        sparseSafe = SPARSE_SAFE;
        encodeMaxDepth = DEPTH;
        decodeMaxDepth = DEPTH;
        precision = PRECISION_MAX;
        encodeInvalidNumbers = InvalidNumbers.ERROR;
        decodeInvalidNumbers = true;
        markArrays = false;
        keepBuffer = true;
    }
}
