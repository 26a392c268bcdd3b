package io.granary.modules.search.query;

import java.util.function.UnaryOperator;

/** A word or tag of a query, or a pattern for several of them. */
public sealed interface Term {

    /** The word itself: {@code hello}. */
    record Exact(String text) implements Term {}

    /** All words that begin so: {@code hel*}. */
    record Prefix(String text) implements Term {}

    /** All words that end so: {@code *llo}. */
    record Suffix(String text) implements Term {}

    /** All words with this part: {@code *ell*}. */
    record Contains(String text) implements Term {}

    /** All words of a form: {@code w'h?l*'}. A question mark stands for one character, an asterisk for any number of them. */
    record Wildcard(String text) implements Term {}

    /** All words that at most so many changes of a letter turn into this one: {@code %hello%}. */
    record Fuzzy(String text, int changes) implements Term {}

    /** The text or pattern. */
    String text();

    /** This term with a changed text, such as one in lower case. */
    default Term with(UnaryOperator<String> change) {
        return switch (this) {
            case Exact(String text) -> new Exact(change.apply(text));
            case Prefix(String text) -> new Prefix(change.apply(text));
            case Suffix(String text) -> new Suffix(change.apply(text));
            case Contains(String text) -> new Contains(change.apply(text));
            case Wildcard(String text) -> new Wildcard(change.apply(text));
            case Fuzzy(String text, int changes) -> new Fuzzy(change.apply(text), changes);
        };
    }
}
