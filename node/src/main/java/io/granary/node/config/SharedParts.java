package io.granary.node.config;

import java.util.Arrays;
import java.util.List;

/** The syntax of {@code cluster-shared}: which parts of its state a node shares with its cluster. */
final class SharedParts implements ValueSyntax {
    private static final List<String> PARTS = List.of("users", "functions", "settings");

    @Override
    public String parse(List<String> words, String current) throws BadValueException {
        List<String> wanted = words.stream().flatMap(word -> Arrays.stream(word.split(" "))).filter(word -> !word.isEmpty())
                .map(Latin1::lower).toList();
        if (!PARTS.containsAll(wanted)) {
            throw new BadValueException("argument(s) must be one of the following: " + String.join(", ", PARTS));
        }
        return String.join(" ", PARTS.stream().filter(wanted::contains).toList());
    }

    @Override
    public boolean takesManyWords() {
        return true;
    }

    @Override
    public String shape() {
        return "any of " + String.join(", ", PARTS);
    }
}
