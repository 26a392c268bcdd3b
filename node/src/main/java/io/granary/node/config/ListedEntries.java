package io.granary.node.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The syntax of a directive with several entries. A file has a line for each; CONFIG SET and CONFIG GET write a semicolon between them.
 *
 * @param <T> all entries of a value
 */
abstract class ListedEntries<T> implements ValueSyntax {

    private static final String SEPARATOR = ";";
    /** Before and after a semicolon, unless it is a part of a pattern, which ends with a star. */
    private static final Pattern BORDER = Pattern.compile("(?:(?=;)|(?<=;))(?![^*]*\\*)");
    private static final String REMOVE = "remove";

    private final T none;

    ListedEntries(T none) {
        this.none = none;
    }

    /** Applies the entries in {@code words} to those before them, one after the other. */
    abstract T read(List<String> words, T before) throws BadValueException;

    /** The text of each entry. */
    abstract List<String> texts(T entries);

    @Override
    public final boolean takesManyWords() {
        return true;
    }

    /** The words of a value, without their quotes. */
    @Override
    public final List<String> words(String value) throws BadValueException {
        List<String> words = ConfigLine.wordsOfEntries(value);
        if (words == null) {
            throw new BadValueException("Unbalanced quotes");
        }
        return words;
    }

    @Override
    public final List<String> wordsInFile(String value) {
        return Objects.requireNonNullElse(ConfigLine.wordsOfEntries(value), List.of());
    }

    /** A value without an entry removes all. */
    @Override
    public final String parse(List<String> words, String current) throws BadValueException {
        boolean empty = words.isEmpty() || (words.size() == 1 && words.getFirst().isEmpty());
        return empty ? "" : String.join(' ' + SEPARATOR + ' ', texts(read(words, inForce(current))));
    }

    @Override
    public final List<RewriteLine> rewrite(Directive directive, String value) {
        return texts(inForce(value)).stream().map(entry -> new RewriteLine(directive.name() + ' ' + entry, true)).toList();
    }

    /** Reads a value that is in force, so it has been accepted before. */
    final T inForce(String value) {
        try {
            List<String> words = words(value);
            return words.isEmpty() ? none : read(words, none);
        } catch (BadValueException impossible) {
            throw new IllegalArgumentException("a value that was accepted before: " + value, impossible);
        }
    }

    /** Divides the words at the semicolons, also at those that touch a word. */
    static List<List<String>> split(List<String> given) {
        List<String> words = given.stream().flatMap(word -> Stream.of(BORDER.split(word))).toList();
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
