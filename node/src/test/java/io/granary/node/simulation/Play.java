package io.granary.node.simulation;

import java.io.Serializable;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * All that decides how a play goes.
 *
 * @param steps the indexes of the steps to take; null for all
 * @param chosenCase the case of a {@link Swept} test; null for its recording, and for other tests
 */
record Play(String testClass, String method, long seed, List<Integer> steps, String chosenCase) implements Serializable {

    Play with(List<Integer> fewer) {
        return new Play(testClass, method, seed, List.copyOf(fewer), chosenCase);
    }

    Play ofCase(String name) {
        return new Play(testClass, method, seed, steps, name);
    }

    /** The test as {@code tools/test} names it. */
    String test() {
        return testClass.substring(testClass.lastIndexOf('.') + 1) + "#" + method;
    }

    /** The folder that gets the log and the files if the play fails. */
    String folder() {
        return "target/plays/" + test().replace('#', '-') + "-" + seed + (chosenCase == null ? "" : "/" + chosenCase);
    }

    /** Where the files of a failure are, and the command that repeats it. Each option begins with a space. */
    String directions(String options) {
        String all = Stream.of("granary.voters", "granary.preempt").filter(name -> System.getProperty(name) != null)
                .map(name -> " -D" + name + "=" + System.getProperty(name)).reduce(options, String::concat);
        return """
                log of all nodes, and files: %s
                to play it again: TEST_OPTS='-Dgranary.seed=%d -Dgranary.seeds=1%s' tools/test '%s'"""
                .formatted(Path.of(folder()).toAbsolutePath(), seed, all, test());
    }

    @Override
    public String toString() {
        return test() + ": seed " + seed + (chosenCase == null ? "" : " " + chosenCase);
    }
}
