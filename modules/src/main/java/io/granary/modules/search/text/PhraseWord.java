package io.granary.modules.search.text;

import io.granary.modules.search.storage.DocumentSet;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/** A word of a phrase: the documents that have it, and its places in one of them. It may stand for several words of the index. */
final class PhraseWord {

    /** The postings of a word of the index, and the fields in which it counts. */
    record Source(WordPostings.Cursor cursor, BitSet fields) {}

    private final List<Source> sources;
    private int[] places = new int[8];
    private int count;
    private int at;

    PhraseWord(List<Source> sources) {
        this.sources = sources;
    }

    /** Continues after other commands have run. */
    void resume() {
        sources.forEach(source -> source.cursor.resume());
    }

    /** Moves to the first document with the word that is not before another one. Returns it, or {@link DocumentSet#END}. */
    int moveTo(int document) {
        int next = DocumentSet.END;
        for (Source source : sources) {
            next = Math.min(next, source.cursor.moveTo(document));
        }
        return next;
    }

    /** Reads the places of the word in the document that it has moved to. */
    void readPlaces(int document) {
        count = 0;
        at = 0;
        for (Source source : sources) {
            if (source.cursor.document() == document) {
                add(source);
            }
        }
        if (sources.size() > 1) {
            Arrays.sort(places, 0, count);
        }
    }

    private void add(Source source) {
        if (count + source.cursor.count() > places.length) {
            places = Arrays.copyOf(places, (count + source.cursor.count()) * 2);
        }
        for (int i = 0; i < source.cursor.count(); i++) {
            int place = source.cursor.place(i);
            if (source.fields.get(place >>> WordPostings.FIELD_SHIFT)) {
                places[count++] = place;
            }
        }
    }

    // -- the places, one after the other

    boolean isAtEnd() {
        return at >= count;
    }

    int place() {
        return places[at];
    }

    void moveOn() {
        at++;
    }

    /** Moves to the first place after another one. */
    void moveAfter(int place) {
        while (at < count && places[at] <= place) {
            at++;
        }
    }
}
