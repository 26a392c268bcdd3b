package io.granary.tools.granary;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option that names where the local cluster keeps its files. */
final class DataFolder {

    private static final Path INSTALLED_PROGRAMS = Path.of("/usr");

    @Option(names = "--data", paramLabel = "DIR",
            description = "the data directory of the local cluster (default: data/ next to bin/, or ~/.local/share/granary for a "
                    + "system-wide installation)")
    private @Nullable Path folder;

    Path path() {
        Path home = Path.of(System.getProperty("granary.home", ".")).toAbsolutePath().normalize();
        return (folder != null ? folder : byDefault(home, System.getenv())).toAbsolutePath().normalize();
    }

    /**
     * The folder if the user names none. Granary may be installed in a folder that belongs to another user or to the package manager.
     * Then the folder is below the home of the user.
     */
    static Path byDefault(Path home, Map<String, String> environment) {
        Path beside = home.resolve("data");
        String user = environment.getOrDefault("HOME", "");
        boolean own = Files.exists(beside) ? Files.isWritable(beside) : Files.isWritable(home) && !home.startsWith(INSTALLED_PROGRAMS);
        if (own || user.isEmpty()) {
            return beside;
        }
        String shared = environment.getOrDefault("XDG_DATA_HOME", "");
        return (shared.isEmpty() ? Path.of(user, ".local/share") : Path.of(shared)).resolve("granary");
    }

    /** The option that makes another command use the same folder; empty for the default folder. */
    String option() {
        return folder == null ? "" : " --data " + Suggestion.word(folder.toString());
    }
}
