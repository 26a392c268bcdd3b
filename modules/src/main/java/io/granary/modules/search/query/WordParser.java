package io.granary.modules.search.query;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Parses words, patterns for words, and phrases. It drops stop words, but not those in phrases. */
final class WordParser {

    /** The most changes of a letter in a word between percent signs. */
    private static final int CHANGES_MAX = 3;

    private final QueryText text;
    private final WordOptions options;
    /** The names of the fields in which words count at the present place; null for all. */
    private @Nullable List<String> fields;

    WordParser(QueryText text, WordOptions options) {
        this.text = text;
        this.options = options;
        fields = options.fields();
    }

    /** Parses a part whose words must be in one of these fields. */
    Query within(List<String> names, Supplier<Query> part) {
        List<String> outer = fields;
        fields = outer == null ? names : names.stream().filter(outer::contains).toList();
        Query parsed = part.get();
        fields = outer;
        return parsed;
    }

    /** What comes next. It is {@link Query.None} for a stop word. */
    Query next() {
        return switch (text.next()) {
            case '"', '\'' -> quoted();
            case '%' -> word(fuzzy());
            case '*' -> word(ending());
            default -> text.isAtWildcard() ? word(new Term.Wildcard(text.wildcard())) : beginning();
        };
    }

    private Query word(Term term) {
        return new Query.Word(fields, term, options.verbatim());
    }

    private Query beginning() {
        String word = required();
        return text.accept("*") ? word(new Term.Prefix(word)) : exact(word);
    }

    private String required() {
        if (text.next() == '$') {
            return text.parameter();
        } else if (text.next() == '"' || text.isAtEmptyText()) {
            return text.quoted();
        } else if (!text.isAtWord()) {
            throw text.error();
        }
        return text.word();
    }

    private Query exact(String word) {
        return options.isStopWord().test(word) ? new Query.None() : word(new Term.Exact(word));
    }

    private Term ending() {
        text.skip(1);
        String word = required();
        return text.accept("*") ? new Term.Contains(word) : new Term.Suffix(word);
    }

    private Term fuzzy() {
        int changes = 0;
        while (changes < CHANGES_MAX && text.accept("%")) {
            changes++;
        }
        String word = required();
        text.expect("%".repeat(changes));
        return new Term.Fuzzy(word, changes);
    }

    /** A phrase, or the beginning of a word: {@code "e-ma"*}. */
    private Query quoted() {
        int start = text.position();
        boolean hasApostrophes = text.isAtEmptyText();
        String quoted = text.quoted();
        if (text.next() == '*' && !Character.isLetterOrDigit(text.next(1))) {
            text.skip(1);
            return word(new Term.Prefix(quoted));
        } else if (hasApostrophes) {
            return emptyText();
        }
        text.returnTo(start);
        return phrase();
    }

    /** An empty parameter or two apostrophes. They are dropped like a stop word unless a field has INDEXEMPTY. */
    private Query emptyText() {
        return options.indexesEmpty().test(fields) ? new Query.Phrase(fields, List.of(), 0, true) : new Query.None();
    }

    /** The words between quotes. Other marks only separate them there. */
    private Query phrase() {
        text.skip(1);
        List<Query.Word> words = new ArrayList<>();
        while (!text.accept("\"")) {
            if (text.isAtEnd()) {
                throw text.error();
            } else if (text.isAtWord()) {
                words.add(new Query.Word(fields, new Term.Exact(text.word()), true));
            } else {
                text.skip(1);
            }
        }
        return new Query.Phrase(fields, List.copyOf(words), 0, true);
    }

    /** The words of a parameter. Its marks only separate them. */
    Query parameter() {
        String given = text.parameter();
        if (text.accept("*")) {
            return word(new Term.Prefix(given));
        } else if (given.isEmpty()) {
            return emptyText();
        }
        QueryText value = new QueryText(given, Map.of());
        List<Query> words = new ArrayList<>();
        while (!value.isAtEnd()) {
            if (!value.isAtWord()) {
                value.skip(1);
            } else {
                words.add(exact(value.word()));
            }
        }
        text.countWordsOf(value);
        return Query.all(words);
    }
}
