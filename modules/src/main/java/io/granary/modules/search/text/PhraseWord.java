package io.granary.modules.search.text;

import io.granary.modules.search.query.Query;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.slots.command.HeapRoom;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A word of a phrase: the documents that have it, and its places in one of them. It may stand for several words of the index. */
final class PhraseWord {

    /** A word of a phrase stands for at most so many words of the index, as in Redis. */
    private static final int EXPANSIONS_MAX = 200;

    private static final int SOURCE_BYTES = 128;

    /** The postings of a word of the index, and the fields in which it counts. */
    private record Source(WordPostings.Cursor cursor, BitSet fields) {}

    private final List<Source> sources;
    private int[] places = new int[8];
    private int count;
    private int at;

    private PhraseWord(List<Source> sources) {
        this.sources = sources;
    }

    /** One for each part of a query that has places in a text. */
    static PhraseWord[] of(List<? extends Query> parts, TextIndex index, TextSearch search) {
        List<List<Query.Word>> placed = parts.stream().map(Query::placedWords).filter(words -> !words.isEmpty()).toList();
        long groups = placed.stream().flatMap(List::stream).mapToLong(word -> Math.min(EXPANSIONS_MAX, search.groups(word).size())).sum();
        if (groups > EXPANSIONS_MAX) {
            HeapRoom.require(groups * SOURCE_BYTES);
        }
        return placed.stream()
            .map(words -> new PhraseWord(words.stream().flatMap(word -> sources(search.groups(word), index)).toList()))
            .toArray(PhraseWord[]::new);
    }

    private static Stream<Source> sources(List<WordGroup> groups, TextIndex index) {
        return groups.stream()
            .flatMap(group -> IntStream.of(group.words()).mapToObj(word -> new Source(index.cursor(word), group.fields())))
            .limit(EXPANSIONS_MAX);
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

    /** How far this word is from another one at least. Neighbours have the distance 1. */
    int distanceTo(PhraseWord other) {
        int least = Integer.MAX_VALUE;
        int mine = 0;
        int theirs = 0;
        while (mine < count && theirs < other.count) {
            int later = Math.max(places[mine], other.places[theirs]);
            int earlier = places[mine] < later ? places[mine++] : other.places[theirs++];
            least = Math.min(least, (later - earlier) & WordPostings.POSITION_MAX);
        }
        return least;
    }
}
