package io.granary.node.config;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The lines {@code user name rules} and {@code role name rules} of a configuration. Access control interprets the rules. */
public final class DeclaredUsers {

    private final Map<String, List<String>> rules = new LinkedHashMap<>();
    private final Map<String, List<String>> roles = new LinkedHashMap<>();
    private @Nullable Supplier<List<String>> current;
    /** The lines for the users that the file declares, as far as this node knows. */
    private volatile List<String> saved = List.of();

    DeclaredUsers() {}

    /** Takes the words after {@code user} or {@code role}; always true, for the reader's table. */
    boolean declare(String keyword, List<String> words) throws BadValueException {
        if ((keyword.equals("role") ? roles : rules).putIfAbsent(words.getFirst(), List.copyOf(words.subList(1, words.size()))) != null) {
            throw new BadValueException("Error in " + keyword + " declaration '" + words.getFirst() + "': Duplicate " + keyword
                    + " found. A " + keyword + " can only be defined once in config files");
        }
        return true;
    }

    /** The rules by the name of the role. */
    public Map<String, List<String>> roles() {
        return roles;
    }

    /** The rules by the name of the user, in the order of the lines. */
    public Map<String, List<String>> rules() {
        return rules;
    }

    /** Sets the lines that CONFIG REWRITE writes after a change of the users. The users must be as the configuration declares them. */
    public void rewriteAs(Supplier<List<String>> lines) {
        saved = lines.get();
        current = lines;
    }

    /** Notes that the file has these lines. */
    void saved(List<String> lines) {
        saved = lines;
    }

    /** The lines that were read or saved. */
    public List<String> saved() {
        return saved;
    }

    /** Whether the lines differ from those that were read or saved. */
    boolean areUnsaved() {
        return current != null && !current.get().equals(saved);
    }

    /** The lines that CONFIG REWRITE writes; null if it leaves those of the file as they are. */
    @Nullable List<String> lines() {
        return current == null ? null : current.get();
    }
}
