package io.granary.modules.search.text;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads the postings of some words in short steps, between which other commands may run. */
final class Pass {

    /** The documents of a step: less than a millisecond. */
    static final int DOCUMENTS_OF_A_STEP = 1 << 14;

    private final TextIndex index;
    private final int[] words;
    private final Consumer<WordPostings.Cursor> visitor;
    private int next;
    private WordPostings.@Nullable Cursor cursor;

    /** @param visitor gets a cursor that stands at the next document of one of the words */
    Pass(TextIndex index, int[] words, Consumer<WordPostings.Cursor> visitor) {
        this.index = index;
        this.words = words;
        this.visitor = visitor;
    }

    /** Takes a step. Returns whether all postings are read. */
    boolean step() {
        WordPostings.Cursor present = cursor;
        if (present != null) {
            present.resume();
        }
        for (int left = DOCUMENTS_OF_A_STEP; left > 0; left--) {
            while (present == null || !present.next()) {
                if (next == words.length) {
                    return true;
                }
                present = index.cursor(words[next++]);
            }
            visitor.accept(present);
        }
        cursor = present;
        return false;
    }
}
