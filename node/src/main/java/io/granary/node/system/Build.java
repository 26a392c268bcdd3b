package io.granary.node.system;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/** The sources from which this program was built. */
public final class Build {

    /**
     * {@code 1a2b3c4d}, {@code 1a2b3c4d-dirty} if files were changed, or {@code unknown}. {@code packages/commit} writes it into a
     * resource, because a constant would make Maven compile the module after each commit.
     */
    public static final String COMMIT = commit();

    private Build() {}

    private static String commit() {
        try (InputStream file = Build.class.getResourceAsStream("commit")) {
            return file == null ? "unknown" : new String(file.readAllBytes(), StandardCharsets.US_ASCII).strip();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
