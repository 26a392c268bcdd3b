package io.granary.tools.trial;

import java.nio.file.Path;
import java.util.List;

/**
 * A server program that takes redis-server's arguments.
 *
 * @param name the name in the report
 * @param words the command line before the directives
 */
public record Program(String name, List<String> words) {

    /** Granary, started by its launcher. */
    public static Program granary(Path launcher) {
        return new Program("granary", List.of(launcher.toString()));
    }
}
