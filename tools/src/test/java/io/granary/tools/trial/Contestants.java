package io.granary.tools.trial;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The two programs that a benchmark compares, as options of its command line: Granary, and the server of {@code --peer}. */
final class Contestants {

    @Option(names = "--peer", defaultValue = "valkey-server", paramLabel = "COMMAND",
            description = "the server to compare with: a command that takes redis-server's arguments (default: ${DEFAULT-VALUE})")
    private String peer = "valkey-server";

    @Option(names = "--programs", split = ",", paramLabel = "NAME",
            description = "which of the two, as the table names them (default: both)")
    private @Nullable List<String> programs;

    /** The server to compare with. */
    Program peer() {
        return new Program(Path.of(peer).getFileName().toString(), List.of(peer));
    }

    /** The distribution in {@code -Dgranary.dist}. */
    Program granary() {
        return Program.granary(Path.of(System.getProperty("granary.dist", "target/dist"), "bin", "granary-server").toAbsolutePath());
    }

    /** Whether to measure a program. */
    boolean include(Program program) {
        return programs == null || programs.contains(program.name());
    }
}
