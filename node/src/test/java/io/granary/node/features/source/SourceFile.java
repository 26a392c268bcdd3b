package io.granary.node.features.source;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A configuration file with sources, because sources can only stand in a file. */
public final class SourceFile {

    private SourceFile() {}

    /** The directives of a node that reads a file with these lines. */
    public static String[] in(Path folder, String... lines) {
        try {
            Path file = Files.writeString(Files.createTempFile(folder, "sources", ".conf"), String.join("\n", lines) + "\n");
            return new String[] {"--include", file.toString()};
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
