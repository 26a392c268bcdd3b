package io.granary.modules.search.expression;

import io.granary.slots.command.CommandException;
import java.util.ArrayList;
import java.util.List;

/** The functions of texts. They count bytes, and change the case of ASCII letters only, as in Redis. */
final class TextFunctions {

    /** The most bytes of a text that {@code format} makes. Without a limit, some steps that double a text would fill the heap. */
    static final int FORMATTED_BYTES_MAX = 1 << 20;

    /** The only function that reads a field which it does not get as an argument: {@link Fields#MATCHED_TERMS}. */
    static final String MATCHED_TERMS = "matched_terms";
    private static final int MATCHED_TERMS_MAX = 100;

    /** The most parts that {@code split} makes. */
    private static final int PARTS_MAX = 1 << 17;

    static final List<Function> TABLE = List.of(
            Function.of("upper", 1, 1, arguments -> changeCase(arguments.get(0), 'a', 'z')),
            Function.of("lower", 1, 1, arguments -> changeCase(arguments.get(0), 'A', 'Z')),
            Function.of("strlen", 1, 1, arguments -> Value.of(arguments.text(0).length())),
            Function.of("substr", 3, 3, TextFunctions::part),
            Function.of("startswith", 2, 2, arguments -> Value.of(arguments.text(0).startsWith(arguments.text(1)))),
            Function.of("contains", 2, 2, arguments -> Value.of(occurrences(arguments.text(0), arguments.text(1)))),
            Function.of("format", 1, Function.ARGUMENTS_MAX, TextFunctions::format),
            Function.of("split", 1, 3, TextFunctions::split),
            Function.of(MATCHED_TERMS, 0, 1, TextFunctions::matchedTerms),
            Function.of("to_str", 1, 1, arguments -> Value.of(arguments.get(0).text())));

    private TextFunctions() {}

    /** Changes the case of the letters between two letters. */
    private static Value changeCase(Value value, char first, char last) {
        if (!(value instanceof Value.Text text)) {
            return Value.Null.NULL;
        }
        char[] characters = text.text().toCharArray();
        for (int i = 0; i < characters.length; i++) {
            if (characters[i] >= first && characters[i] <= last) {
                characters[i] = (char) (characters[i] ^ 0x20);
            }
        }
        return Value.of(new String(characters));
    }

    /** {@code substr(s, offset, count)}. A negative offset counts from the end; a negative count says how many bytes to leave out there. */
    private static Value part(Arguments arguments) {
        String text = arguments.text(0);
        long offset = (long) arguments.number(1);
        long count = (long) arguments.number(2);
        long start = offset < 0 ? text.length() + offset : offset;
        if (start < 0 || start > text.length()) {
            return Value.of("");
        }
        long rest = text.length() - start;
        long length = count < 0 ? Math.max(0, rest + count) : Math.min(rest, count);
        return Value.of(text.substring((int) start, (int) (start + length)));
    }

    /** How often a text contains another one. The empty text is before and after each byte. */
    private static int occurrences(String text, String part) {
        if (part.isEmpty()) {
            return text.length() + 1;
        }
        int count = 0;
        for (int at = text.indexOf(part); at >= 0; at = text.indexOf(part, at + part.length())) {
            count++;
        }
        return count;
    }

    /** Replaces each {@code %s} by the next argument. */
    private static Value format(Arguments arguments) {
        String format = arguments.text(0);
        StringBuilder result = new StringBuilder();
        int next = 1;
        for (int i = 0; i < format.length(); i++) {
            if (format.charAt(i) != '%') {
                result.append(format.charAt(i));
            } else if (format.startsWith("%%", i)) {
                result.append('%');
                i++;
            } else if (!format.startsWith("%s", i)) {
                throw new CommandException("Unknown format '" + format.substring(i, Math.min(i + 2, format.length())) + "'");
            } else if (next == arguments.count()) {
                throw new CommandException("Not enough arguments for format");
            } else {
                Value argument = arguments.get(next++);
                result.append(argument instanceof Value.Null ? "(null)" : argument.text());
                i++;
            }
            if (result.length() > FORMATTED_BYTES_MAX) {
                throw new CommandException("The result of format is longer than " + FORMATTED_BYTES_MAX + " bytes");
            }
        }
        return Value.of(result.toString());
    }

    /** {@code split(s, separators, stripped)}: cuts at each separator, and removes other characters around the parts. */
    private static Value split(Arguments arguments) {
        String text = arguments.text(0);
        String separators = arguments.count() > 1 ? arguments.text(1) : ",";
        String stripped = arguments.count() > 2 ? arguments.text(2) : " ";
        List<Value> parts = new ArrayList<>();
        int start = 0;
        for (int i = 0; i <= text.length(); i++) {
            if (i == text.length() || separators.indexOf(text.charAt(i)) >= 0) {
                if (parts.size() == PARTS_MAX) {
                    throw new CommandException("The result of split has more than " + PARTS_MAX + " parts");
                }
                String part = strip(text, start, i, stripped);
                if (!part.isEmpty()) {
                    parts.add(Value.of(part));
                }
                start = i + 1;
            }
        }
        return new Value.Items(parts);
    }

    /** {@code matched_terms(count)}: the first words that the query has found. */
    private static Value matchedTerms(Arguments arguments) {
        long count = arguments.count() > 1 ? (long) arguments.get(1).number() : 0;
        return arguments.get(0) instanceof Value.Items(List<Value> words) && !words.isEmpty()
                ? new Value.Items(words.stream().limit(count > 0 ? Math.min(count, MATCHED_TERMS_MAX) : MATCHED_TERMS_MAX).toList())
                : Value.Null.NULL;
    }

    private static String strip(String text, int start, int end, String stripped) {
        int from = start;
        int to = end;
        while (from < to && stripped.indexOf(text.charAt(from)) >= 0) {
            from++;
        }
        while (from < to && stripped.indexOf(text.charAt(to - 1)) >= 0) {
            to--;
        }
        return text.substring(from, to);
    }
}
