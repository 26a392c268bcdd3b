package io.granary.modules.search.query;

import io.granary.slots.command.SearchSettings;
import org.jspecify.annotations.Nullable;

/**
 * How the words and tags of a query are compared with those of an index.
 *
 * @param language that of the words; null for that of the index
 * @param expander the option EXPANDER in capital letters
 * @param payload what the scorer HAMMING compares with the payloads of documents
 * @param partBytesMin a shorter beginning, end or part of a word finds nothing
 * @param expansionsMax the most words or tags that a pattern stands for
 */
public record Matching(@Nullable String language, String expander, String payload, int partBytesMin, int expansionsMax) {
    public static final String ALL_EXPANDERS = "DEFAULT";

    public static final Matching DEFAULT = new Matching(
        null, ALL_EXPANDERS, "", SearchSettings.DEFAULT.prefixMin(), SearchSettings.DEFAULT.expansionsMax());

    /** Whether a word also stands for those of an expander: SBSTEM, SYNONYM or PHONETIC. */
    public boolean expands(String name) {
        return expander.equals(ALL_EXPANDERS) || expander.equals(name);
    }

    /** The most words or tags that a pattern stands for. */
    public int expansionsOf(Term term) {
        boolean isPart = term instanceof Term.Prefix || term instanceof Term.Suffix || term instanceof Term.Contains;
        return isPart && term.text().length() < partBytesMin ? 0 : expansionsMax;
    }
}
