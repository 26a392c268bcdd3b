package io.granary.node.config;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The lines of all sources (files, standard input, arguments), and the source of each line. */
final class ConfigText {

    private record Part(int firstLine, String source, @Nullable Path file) {}

    private final StringBuilder text = new StringBuilder();
    private final List<Part> parts = new ArrayList<>();

    /** Appends what a variable holds, or the standard input. */
    void append(String source, byte[] content) {
        append(source, null, content);
    }

    void append(Path file, byte[] content) {
        append(file.toString(), file, content);
    }

    private void append(String source, @Nullable Path file, byte[] content) {
        // The last line of a file may have no line end. It must not join the first line of the next source.
        if (!text.isEmpty() && text.charAt(text.length() - 1) != '\n') {
            text.append('\n');
        }
        parts.add(new Part(lines(), source, file));
        text.append(FileText.of(content));
    }

    /** Appends the options of the command line, behind a line end. */
    void appendOptions(String options) {
        text.append('\n');
        parts.add(new Part(lines(), "", null));
        text.append(options);
    }

    /** The number of lines, including the last one, which may be empty. */
    int lines() {
        int lines = 1;
        for (int i = 0; i < text.length(); i++) {
            lines += text.charAt(i) == '\n' ? 1 : 0;
        }
        return lines;
    }

    /** Where a line stands, by its number from 1. */
    String place(int line) {
        Part found = part(line);
        return found == null || found.source.isEmpty()
                ? "the arguments" : found.source + ", line " + (line - found.firstLine + 1);
    }

    /** The file of a line; null if it comes from elsewhere. */
    @Nullable Path file(int line) {
        Part found = part(line);
        return found == null ? null : found.file;
    }

    private @Nullable Part part(int line) {
        Part found = null;
        for (Part part : parts) {
            found = part.firstLine <= line ? part : found;
        }
        return found;
    }

    @Override
    public String toString() {
        return text.toString();
    }
}
