package io.granary.modules.search.query;

import io.granary.slots.packed.DoubleParser;

/** Reads numbers as Redis does, with {@code inf} and {@code +inf}. */
final class Numbers {

    /** Longer texts are no numbers. */
    private static final int LENGTH_MAX = 255;

    private Numbers() {}

    /** The number, or NaN if the text is none. */
    static double parse(String text) {
        return text.length() > LENGTH_MAX ? Double.NaN : DoubleParser.parse(text);
    }
}
