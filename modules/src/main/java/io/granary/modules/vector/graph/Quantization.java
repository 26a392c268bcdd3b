package io.granary.modules.vector.graph;

import org.jspecify.annotations.Nullable;

/** How exactly the components of a vector are stored. The codes are those in RDB files. */
public enum Quantization {
    /** A float for each component. */
    NONE("f32", "NOQUANT"),
    /** A signed byte for each component, and the greatest absolute value of the vector. */
    Q8("int8", "Q8"),
    /** A bit for each component: whether it is above 0. */
    BIN("bin", "BIN");

    private static final Quantization[] ALL = values();

    private final String text;
    private final String option;

    Quantization(String text, String option) {
        this.text = text;
        this.option = option;
    }

    /** The quantisation with a code; null if there is none. */
    public static @Nullable Quantization of(int code) {
        return code >= 0 && code < ALL.length ? ALL[code] : null;
    }

    public int code() {
        return ordinal();
    }

    /** The name in replies. */
    public String text() {
        return text;
    }

    /** The option of VADD. */
    public String option() {
        return option;
    }

    /** The number of bytes of a stored vector. */
    public int vectorBytes(int dimension) {
        return switch (this) {
            case NONE -> dimension * Float.BYTES;
            case Q8 -> dimension;
            case BIN -> (dimension + Long.SIZE - 1) / Long.SIZE * Long.BYTES;
        };
    }
}
