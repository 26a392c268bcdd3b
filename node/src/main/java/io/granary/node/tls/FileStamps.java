package io.granary.node.tls;

import io.granary.node.config.Configuration;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The modification times of all files in the {@code tls-*} directives, as one text. If the text changes, a file has changed. */
final class FileStamps {

    private static final List<String> DIRECTIVES = List.of(
            "tls-cert-file", "tls-key-file", "tls-client-cert-file", "tls-client-key-file", "tls-ca-cert-file", "tls-ca-cert-dir");

    private FileStamps() {}

    static String of(Configuration configuration) {
        StringBuilder stamps = new StringBuilder();
        for (String directive : DIRECTIVES) {
            Path file = configuration.path(directive);
            if (file != null) {
                stamps.append(file).append(' ').append(stamp(file)).append('\n');
            }
        }
        return stamps.toString();
    }

    private static String stamp(Path file) {
        try {
            if (!Files.isDirectory(file)) {
                return Files.getLastModifiedTime(file) + " " + Files.size(file);
            }
            // the time of a folder does not change with the content of its files
            try (Stream<Path> inside = Files.list(file)) {
                return inside.filter(Files::isRegularFile).sorted().map(each -> each.getFileName() + " " + stamp(each))
                        .collect(Collectors.joining(" "));
            }
        } catch (IOException | UncheckedIOException _) {
            return "missing";
        }
    }
}
