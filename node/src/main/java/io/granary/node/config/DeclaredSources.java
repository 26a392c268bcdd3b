package io.granary.node.config;

import static io.granary.slots.packed.Ascii.isSpace;

import io.granary.sources.SourceDefinition;
import io.granary.sources.SourceSyntaxException;
import java.util.ArrayList;
import java.util.List;

/**
 * The {@code source} directives of a configuration, in their order. A line with blanks at its beginning continues the directive
 * above it, because statements in SQL are long.
 */
public final class DeclaredSources {

    private static final String NAME = "source";

    private final List<SourceDefinition> definitions = new ArrayList<>();

    DeclaredSources() {}

    /** Takes the words behind {@code source}; always true, for the reader's table. */
    boolean declare(List<String> words) throws BadValueException {
        try {
            SourceDefinition source = SourceDefinition.of(words.stream().map(Latin1::toUtf8).toList(), System.getenv());
            if (definitions.stream().anyMatch(other -> other.name().equals(source.name()))) {
                throw new BadValueException("there are two sources with the name '" + source.name() + "'");
            }
            return definitions.add(source);
        } catch (SourceSyntaxException invalid) {
            throw new BadValueException(invalid.getMessage());
        }
    }

    /** The sources in the order in which their patterns are tried. */
    public List<SourceDefinition> definitions() {
        return List.copyOf(definitions);
    }

    /** Whether a line without the blanks around it begins a directive that may have further lines. */
    static boolean begins(String line) {
        return line.length() > NAME.length() && isSpace(line.charAt(NAME.length()))
                && line.regionMatches(true, 0, NAME, 0, NAME.length());
    }

    /** Whether a line, with its blanks, continues the directive above it. */
    static boolean continues(String line) {
        return !line.isBlank() && (line.charAt(0) == ' ' || line.charAt(0) == '\t');
    }
}
