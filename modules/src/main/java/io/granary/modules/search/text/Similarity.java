package io.granary.modules.search.text;

import static io.granary.slots.memory.Layouts.BYTE;

import java.lang.foreign.MemorySegment;

/**
 * Finds words that become another one if at most so many letters are inserted, removed or replaced (Levenshtein distance). It computes the
 * distances between all beginnings of both words, row by row, and stops at the first row without a small one.
 */
final class Similarity implements TermMatcher {

    /** The most bytes of a letter in UTF-8. A letter of four bytes counts as two. */
    private static final int LETTER_BYTES_MAX = 3;

    private final String word;
    private final int changesMax;

    private char[] other = new char[32];
    private int[] row = new int[32];

    Similarity(String word, int changesMax) {
        this.word = word;
        this.changesMax = changesMax;
    }

    @Override
    public boolean matches(MemorySegment words, long offset, int length) {
        if (length > (word.length() + changesMax) * LETTER_BYTES_MAX) {
            return false;
        }
        int letters = read(words, offset, length);
        if (Math.abs(letters - word.length()) > changesMax) {
            return false;
        }
        for (int j = 0; j <= letters; j++) {
            row[j] = j;
        }
        for (int i = 1; i <= word.length(); i++) {
            if (nextRow(i, letters) > changesMax) {
                return false;
            }
        }
        return row[letters] <= changesMax;
    }

    /** Reads a word outside the heap. Returns the number of its letters. */
    private int read(MemorySegment words, long offset, int length) {
        if (length >= other.length) {
            other = new char[length * 2];
            row = new int[length * 2];
        }
        for (int i = 0; i < length; i++) {
            byte letter = words.get(BYTE, offset + i);
            if (letter < 0) {
                String decoded = TermMatcher.word(words, offset, length);
                decoded.getChars(0, decoded.length(), other, 0);
                return decoded.length();
            }
            other[i] = (char) letter;
        }
        return length;
    }

    /** Computes the distances for one more letter of the word. Returns the smallest one. */
    private int nextRow(int end, int letters) {
        char letter = word.charAt(end - 1);
        int diagonal = row[0];
        int smallest = end;
        row[0] = end;
        for (int j = 1; j <= letters; j++) {
            int replaced = diagonal + (letter == other[j - 1] ? 0 : 1);
            diagonal = row[j];
            row[j] = Math.min(replaced, Math.min(row[j], row[j - 1]) + 1);
            smallest = Math.min(smallest, row[j]);
        }
        return smallest;
    }
}
