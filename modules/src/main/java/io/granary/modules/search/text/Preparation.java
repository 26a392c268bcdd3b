package io.granary.modules.search.text;

import io.granary.modules.search.query.Query;
import io.granary.modules.search.query.Term;
import io.granary.modules.search.storage.DocumentSet;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/**
 * Finds the documents of the words and phrases of a query in short steps, between which other commands may run. Postings only grow at their
 * end, and lose documents that were gone before. So the result is right for all documents that the index had at the beginning.
 */
public final class Preparation {

    private static final int WORDS_OF_A_STEP = 1 << 12;

    private final TextIndex index;
    private final TextSearch search;
    /** Each of them returns true when it is complete. */
    private final Deque<BooleanSupplier> work = new ArrayDeque<>();

    Preparation(TextIndex index, TextSearch search, Query query) {
        this.index = index;
        this.search = search;
        add(query);
    }

    private void add(Query query) {
        switch (query) {
            case Query.Word word -> add(word);
            case Query.Phrase phrase -> add(phrase);
            default -> query.parts().forEach(this::add);
        }
    }

    private void add(Query.Word word) {
        match(word);
        work.add(() -> {
            DocumentSet found = new DocumentSet(0);
            List<Pass> passes = search.passes(word, found);
            work.removeFirst();
            work.addFirst(() -> {
                search.keep(word, found);
                return true;
            });
            passes.forEach(pass -> work.addFirst(pass::step));
            return false;
        });
    }

    /** Looks for the words of the index that match a pattern. */
    private void match(Query.Word word) {
        Term term = word.term().with(Letters::lower);
        if (term instanceof Term.Exact) {
            return;
        }
        TermMatcher matcher = TermMatcher.of(term);
        IntStream.Builder matching = IntStream.builder();
        int[] next = new int[1];
        work.add(() -> {
            Vocabulary words = index.vocabulary();
            int end = Math.min(words.end(), next[0] + WORDS_OF_A_STEP);
            for (; next[0] < end; next[0]++) {
                if (words.matches(matcher, next[0])) {
                    matching.add(next[0]);
                }
            }
            if (end == words.end()) {
                search.keep(word, matching.build());
                return true;
            }
            return false;
        });
    }

    private void add(Query.Phrase phrase) {
        if (phrase.words().isEmpty()) {
            return;
        }
        for (Query part : phrase.words()) {
            if (part instanceof Query.Word word) {
                match(word);
            } else {
                add(part);
            }
        }
        work.add(() -> {
            PhraseSearch steps = new PhraseSearch(index, phrase, search);
            work.removeFirst();
            work.addFirst(() -> {
                search.keep(phrase, steps.found());
                return true;
            });
            work.addFirst(steps::step);
            return false;
        });
    }

    /** Takes a step. Returns whether all words and phrases are found. */
    public boolean step() {
        BooleanSupplier first = work.peekFirst();
        if (first != null && first.getAsBoolean()) {
            work.removeFirst();
        }
        return work.isEmpty();
    }
}
