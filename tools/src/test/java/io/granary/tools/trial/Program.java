package io.granary.tools.trial;

import io.granary.node.trial.Machine;
import io.granary.node.trial.ProcessMachine;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * A server program that takes redis-server's arguments.
 *
 * @param name the name in the report
 * @param words the command line before the directives
 * @param machines makes the machine for a node
 */
public record Program(String name, List<String> words, Function<TrialNode, Machine> machines) {

    @SuppressWarnings("UnnecessaryLambda") // equal programs need the same object
    private static final Function<TrialNode, Machine> REAL = Program::process;

    /** A program that runs in real processes. */
    public Program(String name, List<String> words) {
        this(name, words, REAL);
    }

    /** Granary, started by its launcher. */
    public static Program granary(Path launcher) {
        return new Program("granary", List.of(launcher.toString()));
    }

    private static Machine process(TrialNode node) {
        List<String> words = new ArrayList<>(node.program().words());
        words.addAll(List.of(
                "--port", Integer.toString(node.address().port()), "--bind", node.address().host(), "--dir", node.folder().toString()));
        words.addAll(node.directives());
        return new ProcessMachine(new ProcessBuilder(words), node.log());
    }
}
