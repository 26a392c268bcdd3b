package io.granary.node.simulation;

import java.io.Serializable;
import java.util.List;

/**
 * All that decides how a play goes.
 *
 * @param steps the indexes of the steps to take; null for all
 */
record Play(String testClass, String method, long seed, List<Integer> steps) implements Serializable {

    Play with(List<Integer> fewer) {
        return new Play(testClass, method, seed, List.copyOf(fewer));
    }

    /** The test as {@code tools/test} names it. */
    String test() {
        return testClass.substring(testClass.lastIndexOf('.') + 1) + "#" + method;
    }

    /** The folder that gets the log and the files if the play fails. */
    String folder() {
        return "target/plays/" + test().replace('#', '-') + "-" + seed;
    }
}
