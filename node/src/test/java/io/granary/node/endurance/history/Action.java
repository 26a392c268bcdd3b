package io.granary.node.endurance.history;

import java.util.List;

/**
 * What an operation did to its key, and what it saw there. A key is either a register or a sequence. No two operations on a key write the
 * same value or element. A write that has changed nothing, such as a failed compare-and-set, is the read of what its reply shows.
 */
public sealed interface Action {

    /** The value of a register that was never written. */
    String NO_VALUE = "";

    record Read(String value) implements Action {}

    record Write(String value) implements Action {}

    /** Replaces exactly this value of a register. */
    record Swap(String before, String after) implements Action {}

    /**
     * Makes a sequence longer by one. A counter is a sequence of which clients see only the length.
     *
     * @param length the new length; without meaning unless the operation is done
     */
    record Append(String element, long length) implements Action {}

    record ReadLength(long length) implements Action {}

    record ReadElements(List<String> elements) implements Action {}
}
