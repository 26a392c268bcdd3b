package io.granary.node.config;

import static io.granary.slots.packed.Ascii.isSpace;

import io.granary.resp.CliText;
import io.granary.resp.Frame;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The words of a line of a configuration file, and the quotes around them. */
public final class ConfigLine {
    private final String line;
    private final boolean listsEntries;
    private int at;

    private ConfigLine(String line, boolean listsEntries) {
        this.line = line;
        this.listsEntries = listsEntries;
    }

    /**
     * Splits a line at blanks. "Double quotes" know the escapes of C and \xHH, 'single quotes' only \'. A closing quote must
     * end its word.
     *
     * @return the words, or null if the quotes are unbalanced
     */
    public static List<String> words(String line) {
        return words(line, false);
    }

    /** As {@link #words(String)}, for {@link ListedEntries}: a semicolon may follow a closing quote, and then begins the next word. */
    static @Nullable List<String> wordsOfEntries(String value) {
        return words(value, true);
    }

    /** As {@link #words(String)}, by the rules of the directive with which the line begins. */
    static @Nullable List<String> words(String line, Configuration configuration) {
        List<String> words = wordsOfEntries(line);
        Setting setting = words == null || words.isEmpty() ? null : configuration.find(Latin1.lower(words.getFirst()));
        return setting != null && setting.directive().syntax() instanceof ListedEntries<?> ? words : words(line);
    }

    private static List<String> words(String line, boolean listsEntries) {
        ConfigLine reader = new ConfigLine(line, listsEntries);
        List<String> words = new ArrayList<>(4);
        while (reader.skipBlanks()) {
            String word = reader.word();
            if (word == null) {
                return null;
            }
            words.add(word);
        }
        return words;
    }

    /** The words of a line, with the name of the directive in lower case; none if the quotes are unbalanced. */
    public static List<String> directive(String line) {
        List<String> words = words(line);
        if (words == null || words.isEmpty()) {
            return List.of();
        }
        words.set(0, Latin1.lower(words.getFirst()));
        return words;
    }

    /** A line without the blanks and carriage returns around it. */
    static String trimmed(String line) {
        return Latin1.trimmed(line, " \t\r");
    }

    private boolean skipBlanks() {
        while (at < line.length() && isSpace(line.charAt(at))) {
            at++;
        }
        return at < line.length();
    }

    private String word() {
        StringBuilder word = new StringBuilder();
        while (at < line.length()) {
            char c = line.charAt(at++);
            if (c == '"' || c == '\'') {
                boolean closed = c == '"' ? readDoubleQuoted(word) : readSingleQuoted(word);
                boolean ends = at == line.length() || isSpace(line.charAt(at)) || (listsEntries && line.charAt(at) == ';');
                return closed && ends ? word.toString() : null;
            }
            if (c == ' ' || c == '\n' || c == '\r' || c == '\t') {
                break;
            }
            word.append(c);
        }
        return word.toString();
    }

    private boolean readDoubleQuoted(StringBuilder word) {
        while (at < line.length()) {
            char c = line.charAt(at++);
            if (c == '"') {
                return true;
            }
            if (c == '\\' && at < line.length()) {
                word.append(escaped());
            } else {
                word.append(c);
            }
        }
        return false;
    }

    private char escaped() {
        char c = line.charAt(at++);
        if (c == 'x' && at + 1 < line.length()) {
            int high = hex(line.charAt(at));
            int low = hex(line.charAt(at + 1));
            if (high >= 0 && low >= 0) {
                at += 2;
                return (char) (high << 4 | low);
            }
        }
        return switch (c) {
            case 'n' -> '\n';
            case 'r' -> '\r';
            case 't' -> '\t';
            case 'b' -> '\b';
            case 'a' -> 7;
            default -> c;
        };
    }

    private boolean readSingleQuoted(StringBuilder word) {
        while (at < line.length()) {
            char c = line.charAt(at++);
            if (c == '\'') {
                return true;
            }
            if (c == '\\' && at < line.length() && line.charAt(at) == '\'') {
                at++;
                c = '\'';
            }
            word.append(c);
        }
        return false;
    }

    private static int hex(char c) {
        return c < 0x80 ? Character.digit(c, 16) : -1;
    }

    /** A word in double quotes that {@link #words} reads back as it was; each of its characters is one byte. */
    public static String quoted(String word) {
        return CliText.of(Frame.Bulk.of(word));
    }
}
