package io.granary.modules.search.text;

import io.granary.modules.search.query.Query;
import io.granary.modules.search.storage.DocumentSet;
import java.util.stream.Stream;

/**
 * Finds the documents in which words stand near each other. It goes from one document with all words to the next, and compares the places
 * of the words there.
 */
final class PhraseSearch {
    /** So often a word moves in one step. */
    private static final int MOVES_OF_A_STEP = 1 << 12;

    private final Query.Phrase phrase;
    private final PhraseWord[] words;
    private final boolean comparesPlaces;
    private final DocumentSet found = new DocumentSet(0);
    private int document;
    /** How many words are at this document, and which one moves next. */
    private int agreeing;
    private int turn;

    PhraseSearch(TextIndex index, Query.Phrase phrase, TextSearch search) {
        this.phrase = phrase;
        words = PhraseWord.of(phrase.words(), index, search);
        comparesPlaces = index.fields().havePlaces();
    }

    /** Finds all documents. */
    DocumentSet find() {
        while (!step()) {
            // nothing changes meanwhile
        }
        return found;
    }

    /** What the steps have found. */
    DocumentSet found() {
        return found;
    }

    /**
     * Takes a step. Returns whether the search is complete. Each word in turn moves to the first document that is not before that of the
     * others, until all of them are at the same document.
     */
    boolean step() {
        for (PhraseWord word : words) {
            word.resume();
        }
        for (int left = MOVES_OF_A_STEP; left > 0; left--) {
            int next = words[turn].moveTo(document);
            agreeing = next == document ? agreeing + 1 : 1;
            document = next;
            turn = (turn + 1) % words.length;
            if (agreeing == words.length && document == DocumentSet.END) {
                return true;
            } else if (agreeing == words.length) {
                if (isNear(document)) {
                    found.add(document);
                }
                document++;
                agreeing = 0;
            }
        }
        return false;
    }

    /**
     * Looks for the words in a stretch of the text that is short enough. If the first of the chosen places and the last one are too far
     * apart, the word at the first place moves on to its next place.
     */
    private boolean isNear(int document) {
        for (PhraseWord word : words) {
            word.readPlaces(document);
        }
        if (!comparesPlaces) {
            return Stream.of(words).noneMatch(PhraseWord::isAtEnd);
        }
        while (true) {
            PhraseWord first = words[0];
            PhraseWord last = words[0];
            for (int i = 0; i < words.length; i++) {
                PhraseWord word = words[i];
                if (phrase.inOrder() && i > 0) {
                    word.moveAfter(words[i - 1].place());
                }
                if (word.isAtEnd()) {
                    return false;
                }
                first = word.place() < first.place() ? word : first;
                last = word.place() > last.place() ? word : last;
            }
            // only an exact phrase has to be in one field
            int mask = phrase.slop() == 0 && phrase.inOrder() ? -1 : WordPostings.POSITION_MAX;
            if ((last.place() & mask) - (first.place() & mask) - (words.length - 1) <= phrase.slop()) {
                return true;
            }
            first.moveOn();
        }
    }
}
