package io.granary.modules.search.text;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Adds long texts to an index in short steps. First their words become known, then they are sorted, and then each word gets the document.
 * The index must not get another document between {@link #add} and the end.
 */
public final class LongDocument {

    private static final int WORDS_OF_A_STEP = 512;

    private record Part(int field, boolean isLast, String text, Tokenizer words, Stems stems) {}

    private final TextIndex index;
    private final Deque<Part> parts = new ArrayDeque<>();
    private long[] tokens = new long[WORDS_OF_A_STEP];
    private int count;
    private int position;
    private @Nullable SortedRuns sorting;
    private boolean isSorted;
    private int next;
    private final DocumentLength length = new DocumentLength();

    LongDocument(TextIndex index) {
        this.index = index;
    }

    /** As {@link TextIndex#addTexts}. */
    public void addTexts(int field, List<String> texts, @Nullable String language) {
        for (int i = 0; i < texts.size(); i++) {
            parts.add(new Part(field, i == texts.size() - 1, texts.get(i), new Tokenizer(texts.get(i)), index.stems(language)));
        }
    }

    /** Takes a step before the document has a number. Returns whether there is no more to do. */
    public boolean read() {
        if (isSorted) {
            return true;
        }
        SortedRuns runs = sorting;
        if (runs != null) {
            isSorted = runs.step();
            tokens = runs.numbers();
            return isSorted;
        }
        for (int left = WORDS_OF_A_STEP; left > 0 && !parts.isEmpty() && count < TextIndex.TOKENS_MAX; left--) {
            readWord(parts.getFirst());
        }
        if (parts.isEmpty() || count >= TextIndex.TOKENS_MAX) {
            parts.clear();
            sorting = new SortedRuns(tokens, count);
        }
        return false;
    }

    private void readWord(Part part) {
        String word = part.words.next();
        if (word != null && index.takes(word)) {
            addToken(word, part);
            position++;
        } else if (word == null) {
            if (part.text.isEmpty() && index.fields().indexesEmpty(part.field)) {
                addToken("", part);
            }
            position += part.isLast ? 0 : TextIndex.TEXTS_APART;
            parts.removeFirst();
        }
    }

    private void addToken(String word, Part part) {
        if (count == tokens.length) {
            tokens = Arrays.copyOf(tokens, count * 2);
        }
        tokens[count++] = index.token(word, part.field, position, part.stems);
    }

    /** Adds the document to some words. Returns whether all have it. */
    public boolean add(int document) {
        for (int left = WORDS_OF_A_STEP; left > 0 && next < count; left--) {
            next = index.addWord(document, tokens, next, count, length);
        }
        return next == count;
    }

    /** Completes the document for scores. */
    public void complete(int document) {
        index.complete(document, length);
    }
}
