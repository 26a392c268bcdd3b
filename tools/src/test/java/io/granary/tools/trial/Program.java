package io.granary.tools.trial;

import java.nio.file.Path;
import java.util.List;
import java.util.function.IntFunction;

/**
 * A server program that takes redis-server's arguments.
 *
 * @param name the name in the report
 * @param words the command line before the directives
 * @param machines makes the machine for the node on a port
 */
public record Program(String name, List<String> words, IntFunction<Machine> machines) {

    @SuppressWarnings("UnnecessaryLambda") // equal programs need the same object
    private static final IntFunction<Machine> REAL = _ -> new ThisMachine();

    /** A program that runs in real processes. */
    public Program(String name, List<String> words) {
        this(name, words, REAL);
    }

    /** Granary, started by its launcher. */
    public static Program granary(Path launcher) {
        return new Program("granary", List.of(launcher.toString()));
    }
}
