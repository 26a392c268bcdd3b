package io.granary.node.config;

import java.util.Arrays;
import java.util.List;

/**
 * The syntax of choices from a closed list of words, in any case. A word written {@code relative=yes} is another spelling of
 * {@code yes}.
 */
final class OneOf implements ValueSyntax {
    private final String[] words;
    /** How many of the words Redis 7.4 knows. They come first, and only they are in the refusal. */
    private final int known;

    OneOf(String... words) {
        this(words.length, words);
    }

    private OneOf(int known, String... words) {
        this.known = known;
        this.words = words;
    }

    /** The same, and further words of later versions. */
    OneOf and(String... later) {
        String[] all = Arrays.copyOf(words, words.length + later.length);
        System.arraycopy(later, 0, all, words.length, later.length);
        return new OneOf(words.length, all);
    }

    @Override
    public String parse(List<String> given, String current) throws BadValueException {
        String value = given.size() == 1 ? canonical(given.getFirst()) : null;
        if (value == null) {
            throw refused();
        }
        return value;
    }

    /** The spelling that is shown, or null if the word is none of these. */
    String canonical(String given) {
        for (String word : words) {
            int equals = word.indexOf('=');
            if (given.equalsIgnoreCase(equals < 0 ? word : word.substring(0, equals))) {
                return word.substring(equals + 1);
            }
        }
        return null;
    }

    BadValueException refused() {
        return new BadValueException("argument(s) must be one of the following: " + list(known));
    }

    @Override
    public Setting setting(Directive directive) {
        return new ChoiceSetting(directive);
    }

    @Override
    public Type type() {
        return new Type("enum", "values", List.of(shape().split(", ")));
    }

    @Override
    public String shape() {
        return list(words.length);
    }

    @Override
    public String hint() {
        return known == words.length ? "" : "the values are " + shape();
    }

    private String list(int count) {
        StringBuilder list = new StringBuilder();
        for (String word : Arrays.copyOf(words, count)) {
            int equals = word.indexOf('=');
            list.append(list.isEmpty() ? "" : ", ").append(equals < 0 ? word : word.substring(0, equals));
        }
        return list.toString();
    }
}
