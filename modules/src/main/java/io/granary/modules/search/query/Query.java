package io.granary.modules.search.query;

import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A part of a query. It selects documents, and some parts also add to the score of a document. Parameters are replaced by their values.
 * Names, words, tags and vectors have one character for each byte, and the letters of the query.
 */
public sealed interface Query {

    /** The parts of which this one consists, if any. Those of a phrase are its words. {@link And} and {@link Or} override this method. */
    default List<? extends Query> parts() {
        return switch (this) {
            case Not(Query part) -> List.of(part);
            case Optional(Query part) -> List.of(part);
            case Weighted(Query part, double _) -> List.of(part);
            case Phrase phrase -> phrase.words();
            default -> List.of();
        };
    }

    /** This part, with a change of each of its {@link #parts}. */
    default Query withParts(UnaryOperator<Query> change) {
        // loops need less of the stack than streams, and queries may be deep
        List<Query> changed = new ArrayList<>();
        for (Query part : parts()) {
            changed.add(change.apply(part));
        }
        return switch (this) {
            case And _ -> new And(changed);
            case Or _ -> new Or(changed);
            case Not _ -> new Not(changed.getFirst());
            case Optional _ -> new Optional(changed.getFirst());
            case Weighted(Query _, double weight) -> new Weighted(changed.getFirst(), weight);
            case Phrase phrase -> new Phrase(phrase.fields, changed, phrase.slop, phrase.inOrder);
            default -> this;
        };
    }

    /** The words whose places in a text count as those of this part. There are none if a document can match without any word. */
    default List<Word> placedWords() {
        if (this instanceof Word word) {
            return List.of(word);
        } else if (this instanceof Not || this instanceof Optional) {
            return List.of();
        }
        List<Word> words = new ArrayList<>();
        for (Query part : parts()) {
            if (!words.addAll(part.placedWords()) && this instanceof Or) {
                return List.of();
            }
        }
        return List.copyOf(words);
    }

    /** All documents: {@code *}. */
    record All() implements Query {}

    /** No document: an empty query, or one that has only stop words. */
    record None() implements Query {}

    /**
     * The documents with a word in a TEXT field.
     *
     * @param fields   the names of the fields that count; null for all
     * @param verbatim whether only the word itself counts, not others with the same stem
     * @param phonetic whether words count that sound alike; null if they do in the fields with PHONETIC
     */
    record Word(@Nullable List<String> fields, Term term, boolean verbatim, @Nullable Boolean phonetic) implements Query {
        public Word(@Nullable List<String> fields, Term term, boolean verbatim) {
            this(fields, term, verbatim, null);
        }
    }

    /**
     * The documents in which words stand near each other: {@code "hello world"}. There are no words in {@code ""}.
     *
     * @param words   with SLOP or INORDER, these may be any parts. All must match, and their {@link #placedWords} must be near
     * @param slop    how many other words may stand between them
     * @param inOrder whether they must have this order
     */
    record Phrase(@Nullable List<String> fields, List<? extends Query> words, int slop, boolean inOrder) implements Query {}

    /** The documents with one of these tags: {@code @color:{red | green}}. */
    record Tags(String field, List<Term> terms) implements Query {}

    /** The documents with a number between two others: {@code @price:[(10 20]}. */
    record NumericRange(String field, double min, boolean includesMin, double max, boolean includesMax) implements Query {}

    /** The documents in a circle: {@code @place:[2.34 48.86 5 km]}. */
    record GeoRadius(String field, double longitude, double latitude, double radiusMeters) implements Query {}

    /**
     * The documents whose shape lies in some way to another one: {@code @area:[WITHIN $shape]}.
     *
     * @param relation the word of the query in capital letters
     */
    record ShapeRelation(String field, String relation, String shape) implements Query {}

    /** The documents with a vector near another one: {@code @v:[VECTOR_RANGE 0.5 $vector]}. */
    record VectorRange(String field, double radius, String vector, VectorOptions options) implements Query {}

    /** The documents without a field: {@code ismissing(@title)}. */
    record Missing(String field) implements Query {}

    /** The documents that match all parts: {@code hello world}. */
    record And(List<Query> parts) implements Query {}

    /** The documents that match one of the parts: {@code hello | world}. */
    record Or(List<Query> parts) implements Query {}

    /** The documents that do not match a part: {@code -hello}. */
    record Not(Query part) implements Query {}

    /** All documents. Those that match the part have a higher score: {@code ~hello}. */
    record Optional(Query part) implements Query {}

    /** The documents of a part, whose score is multiplied: {@code hello => {$weight: 2}}. */
    record Weighted(Query part, double weight) implements Query {}

    /** A query for the documents that match all parts. Parts that stand for stop words only do not count. */
    static Query all(List<Query> parts) {
        List<Query> kept = withoutEmpty(parts);
        return kept.size() < 2 ? single(kept) : new And(kept);
    }

    /** A query for the documents that match one of the parts. */
    static Query any(List<Query> parts) {
        List<Query> kept = withoutEmpty(parts);
        return kept.size() < 2 ? single(kept) : new Or(kept);
    }

    private static List<Query> withoutEmpty(List<Query> parts) {
        List<Query> kept = new ArrayList<>(parts);
        kept.removeIf(None.class::isInstance);
        return List.copyOf(kept);
    }

    private static Query single(List<Query> parts) {
        return parts.isEmpty() ? new None() : parts.getFirst();
    }

    /**
     * A query whose words must also stand near each other. This concerns words that all must match; other queries stay as they are.
     *
     * @param slop    null if any number of other words may stand between them
     * @param inOrder whether they must have this order
     */
    static Query near(Query part, @Nullable Integer slop, boolean inOrder) {
        int most = slop == null || slop < 0 ? Integer.MAX_VALUE : slop;
        if (part instanceof Phrase phrase) {
            return new Phrase(phrase.fields, phrase.words, most, inOrder);
        }
        if ((most == Integer.MAX_VALUE && !inOrder) || !(part instanceof And and)) {
            return part;
        }
        List<Word> words = and.placedWords();
        return words.size() < 2 ? part : new Phrase(words.getFirst().fields, and.parts, most, inOrder);
    }
}
