package io.granary.modules.search.text;

import static io.granary.slots.memory.Layouts.LONG;

import io.granary.modules.search.query.Term;
import io.granary.modules.search.storage.Dictionary;
import io.granary.modules.search.storage.IndexMemory;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The words of an index by number, each with the head of its postings, and their stems in each language of the texts. */
final class Vocabulary {

    private final IndexMemory memory;
    private final Dictionary words;
    private final Map<String, Stems> stems = new HashMap<>();
    private @Nullable Stems sounds;

    Vocabulary(IndexMemory memory) {
        this.memory = memory;
        words = new Dictionary(memory, WordPostings.BYTES);
    }

    int size() {
        return words.size();
    }

    /** The number after the highest one. */
    int end() {
        return words.end();
    }

    /** Whether there is a word with this number. */
    boolean exists(int number) {
        return words.has(number);
    }

    /** Whether searches may use the word with this number. They leave out words without documents, which a sweep removes. */
    boolean isUsed(int number) {
        return words.has(number) && words.segment().get(LONG, postings(number)) != 0;
    }

    /** Removes a word that no document has. */
    void remove(int number) {
        String word = word(number);
        stems.values().forEach(each -> each.remove(number, word));
        if (sounds != null) {
            sounds.remove(number, word);
        }
        words.remove(number);
    }

    /** The number of a word, which is added if it is unknown. */
    int add(String word, Stems ofLanguage) {
        int number = words.findOrAdd(word);
        ofLanguage.add(number, word);
        return number;
    }

    Stems stems(String language) {
        return stems.computeIfAbsent(language, name -> new Stems(memory, name));
    }

    /** The words of the fields with PHONETIC by their codes. */
    Stems sounds() {
        if (sounds == null) {
            sounds = new Stems(memory, new Sounds(), Sounds.LENGTH_MIN);
        }
        return sounds;
    }

    /** The words that have this stem in the language of their text, whichever that is. */
    IntStream withStem(String stem) {
        return stems.values().stream().flatMapToInt(each -> each.with(stem)).distinct().filter(this::isUsed);
    }

    String word(int number) {
        return words.name(number);
    }

    /** The number of a word, or none if no document has it. */
    IntStream find(String word) {
        int number = words.find(word);
        return number < 0 || !isUsed(number) ? IntStream.empty() : IntStream.of(number);
    }

    /** The words that match a pattern. */
    IntStream matching(Term term) {
        return TermMatcher.of(term).among(words).filter(this::isUsed);
    }

    /** Whether the word with this number matches a pattern. */
    boolean matches(TermMatcher matcher, int number) {
        return isUsed(number) && matcher.matches(words.segment(), words.offset(number), words.length(number));
    }

    /** The head of a word's postings. */
    long postings(int word) {
        return words.data(word);
    }
}
