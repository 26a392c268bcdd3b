package io.granary.modules.search.text;

import static io.granary.slots.memory.Layouts.BYTE;

import io.granary.modules.search.query.Term;
import io.granary.modules.search.storage.Dictionary;
import io.granary.slots.memory.Layouts;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.stream.IntStream;

/** Tells whether words or tags outside the heap match a term of a query. */
@FunctionalInterface
public interface TermMatcher {
    boolean matches(MemorySegment words, long offset, int length);

    /** The numbers of the words in a dictionary that match. */
    default IntStream among(Dictionary words) {
        return IntStream.range(0, words.end())
                .filter(each -> words.has(each) && matches(words.segment(), words.offset(each), words.length(each)));
    }

    /** @param term with letters as those of the words */
    static TermMatcher of(Term term) {
        return switch (term) {
            case Term.Exact(String text) -> {
                byte[] word = text.getBytes(StandardCharsets.ISO_8859_1);
                yield (words, offset, length) -> length == word.length && equal(word, words, offset);
            }
            case Term.Prefix(String text) -> {
                byte[] part = text.getBytes(StandardCharsets.ISO_8859_1);
                yield (words, offset, length) -> length >= part.length && equal(part, words, offset);
            }
            case Term.Suffix(String text) -> {
                byte[] part = text.getBytes(StandardCharsets.ISO_8859_1);
                yield (words, offset, length) -> length >= part.length && equal(part, words, offset + length - part.length);
            }
            case Term.Contains(String text) -> {
                byte[] part = text.getBytes(StandardCharsets.ISO_8859_1);
                yield (words, offset, length) -> contains(part, words, offset, length);
            }
            case Term.Wildcard(String pattern) -> {
                String decoded = Letters.decoded(pattern);
                yield (words, offset, length) -> matchesWildcard(decoded, word(words, offset, length));
            }
            case Term.Fuzzy(String text, int changes) -> new Similarity(Letters.decoded(text), changes);
        };
    }

    private static boolean equal(byte[] part, MemorySegment words, long offset) {
        for (int i = 0; i < part.length; i++) {
            if (words.get(BYTE, offset + i) != part[i] && !areSigmas(part, i, words.get(BYTE, offset + i))) {
                return false;
            }
        }
        return true;
    }

    /** The Greek sigma has another form at the end of a word, and so at the end of a part that was written in capital letters. */
    private static boolean areSigmas(byte[] part, int at, byte other) {
        return at > 0 && part[at - 1] == (byte) 0xCF && (part[at] | 1) == (byte) 0x83 && (other | 1) == (byte) 0x83;
    }

    private static boolean contains(byte[] part, MemorySegment words, long offset, int length) {
        for (long start = offset; start <= offset + length - part.length; start++) {
            if (equal(part, words, start)) {
                return true;
            }
        }
        return false;
    }

    static String word(MemorySegment words, long offset, int length) {
        return new String(Layouts.toArray(words, offset, length), StandardCharsets.UTF_8);
    }

    /** An asterisk first stands for nothing, and for one more character each time that the rest does not match. */
    private static boolean matchesWildcard(String pattern, String word) {
        int at = 0;
        int inPattern = 0;
        int afterAsterisk = -1;
        int retried = 0;
        while (at < word.length()) {
            char expected = inPattern < pattern.length() ? pattern.charAt(inPattern) : 0;
            boolean escaped = expected == '\\' && inPattern + 1 < pattern.length();
            char literal = escaped ? pattern.charAt(inPattern + 1) : expected;
            if (expected == '*') {
                afterAsterisk = ++inPattern;
                retried = at;
            } else if (inPattern < pattern.length() && (expected == '?' || literal == word.charAt(at))) {
                inPattern += escaped ? 2 : 1;
                at++;
            } else if (afterAsterisk >= 0) {
                inPattern = afterAsterisk;
                at = ++retried;
            } else {
                return false;
            }
        }
        while (inPattern < pattern.length() && pattern.charAt(inPattern) == '*') {
            inPattern++;
        }
        return inPattern == pattern.length();
    }
}
