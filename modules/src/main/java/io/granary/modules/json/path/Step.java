package io.granary.modules.json.path;

import java.util.List;

/** One step of a path: which elements or members it takes from a value. */
sealed interface Step {

    /** Members with these names, in this order: {@code .a}, {@code ["a"]} or {@code ["a","b"]}. */
    record Names(List<byte[]> names) implements Step {}

    /** Elements with these indexes, in this order: {@code [1]} or {@code [0,-1]}. Negative indexes count from the end. */
    record Indexes(long... indexes) implements Step {}

    /** The elements from one index to another, which is not included: {@code [from:to:step]}. */
    record Slice(long from, long to, long step) implements Step {}

    /** All elements or members: {@code *}. */
    record All() implements Step {}

    /** The value itself and all values within it: {@code ..}. */
    record Descendants() implements Step {}

    /**
     * The elements or members that fulfil a condition: {@code [?(@.a > 1)]}.
     *
     * @param single whether a value that is neither array nor object is tested itself
     */
    record Filter(Condition condition, boolean single) implements Step {}

    /** Whether the step takes at most one value. */
    default boolean isDefinite() {
        return (this instanceof Names names && names.names().size() == 1)
                || (this instanceof Indexes indexes && indexes.indexes().length == 1);
    }
}
