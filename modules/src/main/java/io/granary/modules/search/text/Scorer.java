package io.granary.modules.search.text;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** How the score of a document is computed from its words. The score is a sum over the words of the query. */
public enum Scorer {

    /** The default of Redis 8. Longer texts and more frequent words count less. */
    BM25STD("BM25STD"),

    /** As {@link #BM25STD}, but between 0 and 1. */
    BM25STD_TANH("BM25STD.TANH"),

    /** As {@link #BM25STD}, but the best document has the score 1. */
    BM25STD_NORM("BM25STD.NORM"),

    /** An older form, in which only the average length of the texts matters. */
    BM25("BM25"),

    /** The default of Redis 7. The most frequent word of a document is the measure for the others. */
    TFIDF("TFIDF"),

    /** As {@link #TFIDF}, but with the length of the document as the measure. */
    TFIDF_DOCNORM("TFIDF.DOCNORM"),

    /** How often the words match. Of alternatives, only the best one counts. */
    DISMAX("DISMAX"),

    /** The score of the document alone. */
    DOCSCORE("DOCSCORE"),
    /** The fewer bits differ between the payloads of the document and of the query, the higher. */
    HAMMING("HAMMING");

    /** How much a word gains that stands in a document more than once (k1). */
    private static final double SATURATION = 1.2;

    /** How much the length of a document matters (b). */
    private static final double LENGTH_SHARE = 0.75;

    private final String text;

    Scorer(String text) {
        this.text = text;
    }

    /** The scorer with a name, in letters of any case; null if there is none. */
    public static @Nullable Scorer of(String name) {
        for (Scorer scorer : values()) {
            if (scorer.text.equals(name.toUpperCase(Locale.ROOT))) {
                return scorer;
            }
        }
        return null;
    }

    /**
     * How much a word matters that some documents have.
     *
     * @param documents the number of all documents
     * @param withWord  the number of documents with the word
     */
    double rarity(int documents, int withWord) {
        return switch (this) {
            case BM25STD, BM25STD_TANH, BM25STD_NORM -> StrictMath.log1p((documents - withWord + 0.5) / (withWord + 0.5));
            case TFIDF, TFIDF_DOCNORM, BM25 -> Math.getExponent(1 + (documents + 1.0) / Math.max(1, withWord));
            case DISMAX -> 1;
            case DOCSCORE, HAMMING -> 0;
        };
    }

    /**
     * How much a word counts in a document, apart from its rarity.
     *
     * @param frequency how often the word stands in the document
     * @param length    the number of all words of the document
     * @param average   the average of this number
     * @param highest   how often the most frequent word stands in the document
     */
    double share(double frequency, double length, double average, double highest) {
        return switch (this) {
            case BM25STD, BM25STD_TANH, BM25STD_NORM -> frequency * (SATURATION + 1)
                    / (frequency + SATURATION * (1 - LENGTH_SHARE + LENGTH_SHARE * (average > 0 ? length / average : 1)));
            case BM25 -> frequency / (frequency + (float) SATURATION * (1 + average) / 2);
            case TFIDF -> highest > 0 ? frequency / highest : 0;
            case TFIDF_DOCNORM -> length > 0 ? frequency / length : 0;
            case DISMAX, DOCSCORE, HAMMING -> frequency;
        };
    }

    /** Whether words count less that are far apart. */
    boolean prefersNearWords() {
        return this == TFIDF || this == TFIDF_DOCNORM || this == BM25;
    }

    /** Whether a matching number or position adds to the score. */
    public boolean countsRanges() {
        return prefersNearWords() || this == DISMAX;
    }
}
