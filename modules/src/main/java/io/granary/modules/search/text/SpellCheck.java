package io.granary.modules.search.text;

import io.granary.modules.search.query.Query;
import io.granary.modules.search.query.Term;
import io.granary.modules.search.storage.DocumentSet;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;

/** Looks for the words of an index that are similar to a wrong one. It takes short steps, because the index may have many words. */
public final class SpellCheck {

    private static final int WORDS_OF_A_STEP = 8192;

    private final TextIndex index;
    private final DocumentSet counting;
    private final TermMatcher matcher;
    private final BitSet fields;
    private final Map<String, Integer> found = new HashMap<>();
    private int next;

    /**
     * Begins to look for similar words.
     *
     * @param counting the documents that count
     * @param changes the most letters that are inserted, removed or replaced
     */
    public SpellCheck(TextIndex index, DocumentSet counting, Query.Word word, int changes) {
        this.index = index;
        this.counting = counting;
        fields = index.fields().numbers(word.fields());
        matcher = TermMatcher.of(new Term.Fuzzy(Letters.lower(word.term().text()), changes));
    }

    /** Whether one of the documents that count has a word. */
    public static boolean isKnown(TextIndex index, DocumentSet counting, String word) {
        return index.vocabulary().find(word).anyMatch(number -> index.documents(number, counting) > 0);
    }

    /** Takes a step. Returns whether the search is complete. */
    public boolean step() {
        Vocabulary words = index.vocabulary();
        int end = (int) Math.min(words.end(), (long) next + WORDS_OF_A_STEP);
        for (; next < end; next++) {
            if (words.matches(matcher, next)) {
                int documents = index.documents(next, counting);
                if (documents > 0 && isInFields(next)) {
                    found.put(words.word(next), documents);
                }
            }
        }
        return next == words.end();
    }

    private boolean isInFields(int word) {
        for (WordPostings.Cursor cursor = index.cursor(word); cursor.next(); ) {
            if (counting.contains(cursor.document()) && TextSearch.isIn(cursor, fields)) {
                return true;
            }
        }
        return false;
    }

    /** Whether a word that may not be in an index is similar to another one. */
    public static boolean areSimilar(String one, String other, int changes) {
        byte[] bytes = one.getBytes(StandardCharsets.ISO_8859_1);
        return TermMatcher.of(new Term.Fuzzy(other, changes)).matches(MemorySegment.ofArray(bytes), 0, bytes.length);
    }

    /** The similar words, each with the number of documents that have it. */
    public Map<String, Integer> found() {
        return found;
    }
}
