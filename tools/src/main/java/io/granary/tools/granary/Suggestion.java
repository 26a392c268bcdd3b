package io.granary.tools.granary;

import io.granary.tools.client.Caller;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/** Commands of this tool that the user can type as they are printed, in the folder in which the tool was called. */
final class Suggestion {

    private static final String NAME = "granary";

    private Suggestion() {}

    /** @param words the verb and its arguments, each one word of the shell */
    static String of(String... words) {
        StringBuilder command = new StringBuilder(word(name(System.getProperty("granary.command", NAME), System.getenv())));
        for (String word : words) {
            command.append(' ').append(word(word));
        }
        return command.toString();
    }

    /**
     * The short name of the tool if the shell finds the same file by it.
     *
     * @param called the name by which the launcher was called; the shell completes a name that it has found in {@code PATH}
     */
    static String name(String called, Map<String, String> environment) {
        for (String folder : environment.getOrDefault("PATH", "").split(File.pathSeparator)) {
            Path found = Path.of(folder, NAME);
            if (!folder.isEmpty() && Files.isExecutable(found)) {
                return found.toString().equals(called) ? NAME : called;
            }
        }
        return called;
    }

    /** The text as one word of the shell. */
    static String word(String text) {
        return Caller.word(text);
    }
}
