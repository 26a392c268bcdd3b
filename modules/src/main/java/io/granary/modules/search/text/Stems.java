package io.granary.modules.search.text;

import static io.granary.slots.memory.Layouts.INT;

import io.granary.modules.search.storage.Column;
import io.granary.modules.search.storage.Dictionary;
import io.granary.modules.search.storage.IndexMemory;
import java.util.stream.IntStream;

/**
 * The words of one language by their stems. The words with the same stem form a list, in which each one has the number of the next. So each
 * word needs its stem only once, and no postings for it.
 *
 * <pre>
 * data of a stem    first word + 1 4
 * entry of a word   0 if no text of the language has it, 1 if it is the last one of its list or its own stem, else next word + 2 4
 * </pre>
 */
final class Stems {

    /** Redis stores no stems of shorter words. */
    private static final int STEMMED_LENGTH_MIN = 4;

    private final Stemmer stemmer;
    private final int lengthMin;
    private final Dictionary stems;
    private final Column nextWords;

    Stems(IndexMemory memory, String language) {
        this(memory, Languages.stemmer(language), STEMMED_LENGTH_MIN);
    }

    /** @param lengthMin shorter words are their own stems */
    Stems(IndexMemory memory, Stemmer stemmer, int lengthMin) {
        this.stemmer = stemmer;
        this.lengthMin = lengthMin;
        stems = new Dictionary(memory, Integer.BYTES);
        nextWords = new Column(memory, Integer.BYTES);
    }

    /** The stem of a word. It is the word itself if this has none. */
    String of(String word) {
        return word.length() < lengthMin ? word : stemmer.stem(word);
    }

    /** Adds a word that a text of the language has. */
    void add(int number, String word) {
        long entry = nextWords.make(number);
        if (stems.segment().get(INT, entry) != 0) {
            return;
        }
        int next = 0;
        String stem = of(word);
        if (!stem.equals(word)) {
            long first = stems.data(stems.findOrAdd(stem));
            next = stems.segment().get(INT, first);
            stems.segment().set(INT, first, number + 1);
        }
        stems.segment().set(INT, entry, next + 1);
    }

    /** Removes a word, if a text of the language has had it. */
    void remove(int number, String word) {
        if (!nextWords.has(number)) {
            return;
        }
        long entry = nextWords.at(number);
        int next = stems.segment().get(INT, entry);
        stems.segment().set(INT, entry, 0);
        String stem = of(word);
        if (next == 0 || stem.equals(word)) {
            return;
        }
        int found = stems.find(stem);
        long first = stems.data(found);
        int before = stems.segment().get(INT, first) - 1;
        if (before != number) {
            while (next(before) != number + 1) {
                before = next(before) - 1;
            }
            stems.segment().set(INT, nextWords.at(before), next);
        } else if (next > 1) {
            stems.segment().set(INT, first, next - 1);
        } else {
            stems.remove(found);
        }
    }

    /** The next word + 1 in the list of a word, or 0. */
    private int next(int word) {
        return stems.segment().get(INT, nextWords.at(word)) - 1;
    }

    /** The words with this stem, without the stem itself. */
    IntStream with(String stem) {
        int found = stems.find(stem);
        int first = found < 0 ? 0 : stems.segment().get(INT, stems.data(found));
        return IntStream.iterate(first, next -> next != 0, next -> next(next - 1)).map(next -> next - 1);
    }
}
