package io.granary.node.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** The text of a directive with several entries. A file has a line for each; CONFIG SET and CONFIG GET write a semicolon between them. */
final class ListedEntries {

    private static final String SEPARATOR = ";";
    private static final String REMOVE = "remove";

    private ListedEntries() {}

    /** The words of a value, without their quotes. */
    static List<String> words(String value) throws BadValueException {
        List<String> words = ConfigLine.words(value);
        if (words == null) {
            throw new BadValueException("Unbalanced quotes");
        }
        return words;
    }

    /** Applies the words of a value to the entries before it. */
    @FunctionalInterface
    interface Reader<T> {
        T read(List<String> words, T before) throws BadValueException;
    }

    /** Reads a value that is in force, so it has been accepted before. */
    static <T> T ofValueInForce(String value, T none, Reader<T> reader) {
        try {
            List<String> words = words(value);
            return words.isEmpty() ? none : reader.read(words, none);
        } catch (BadValueException impossible) {
            throw new IllegalArgumentException("a value that was accepted before: " + value, impossible);
        }
    }

    /** Whether a value has no entry, which removes all. */
    static boolean isEmpty(List<String> words) {
        return words.isEmpty() || (words.size() == 1 && words.getFirst().isEmpty());
    }

    /** Divides the words at the semicolons. */
    static List<List<String>> split(List<String> words) {
        List<List<String>> entries = new ArrayList<>();
        int from = 0;
        for (int to = 0; to <= words.size(); to++) {
            if (to == words.size() || words.get(to).equals(SEPARATOR)) {
                entries.add(words.subList(from, to));
                from = to + 1;
            }
        }
        return entries;
    }

    /** Whether an entry asks to remove the thing that it names. */
    static boolean removes(List<String> entry) {
        return entry.size() == 2 && entry.get(1).equalsIgnoreCase(REMOVE);
    }

    static String join(List<String> entries) {
        return String.join(' ' + SEPARATOR + ' ', entries);
    }

    /** The word with quotes if a line of a file needs them. */
    static String quoted(String word) {
        if (word.chars().allMatch(c -> c > ' ' && c < 0x7f && c != '"' && c != '\'' && c != '\\')) {
            return word;
        }
        StringBuilder quoted = new StringBuilder("\"");
        word.chars().forEach(c -> {
            if (c == '"' || c == '\\') {
                quoted.append('\\').append((char) c);
            } else if (c >= ' ' && c < 0x7f) {
                quoted.append((char) c);
            } else {
                quoted.append(String.format(Locale.ROOT, "\\x%02x", c));
            }
        });
        return quoted.append('"').toString();
    }
}
