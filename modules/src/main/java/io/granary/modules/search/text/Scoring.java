package io.granary.modules.search.text;

import io.granary.modules.search.query.Query;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.storage.Scores;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Computes the scores of the documents that a query has found. The caller adds the parts of the query, each with the documents that it has
 * selected: in {@code (a b) | c}, a document with {@code a} and {@code c} has no score for {@code a}.
 */
public final class Scoring {

    /** By which BM25STD is divided before the hyperbolic tangent. */
    private static final double TANH_DIVISOR = 4;

    private final TextSearch search;
    private final TextIndex index;
    private final DocumentLengths lengths;
    private final Scorer scorer;
    private final DocumentSet alive;
    /** The numbers of all nodes; null if the index has all documents. */
    private final @Nullable Corpus corpus;
    private final int documents;
    private final double average;
    private final Scores scores;
    /** What is still to be added. Each entry returns true when it is complete. */
    private final Deque<BooleanSupplier> work = new ArrayDeque<>();

    Scoring(TextSearch search, TextIndex index, Scorer scorer, DocumentSet alive, Scores scores) {
        this.search = search;
        this.index = index;
        this.lengths = index.lengths();
        this.scorer = scorer;
        corpus = index.corpus();
        DocumentSet some = corpus == null ? null : corpus.counting();
        this.alive = some == null ? alive : some;
        int here = this.alive.count();
        if (corpus != null && corpus.documents() == 0) {
            corpus.addDocuments(here, lengths.sum(some));
        }
        documents = corpus == null ? here : corpus.documents();
        average = (corpus == null ? lengths.sum(null) : corpus.length()) / documents;
        this.scores = scores;
    }

    /**
     * How much a word or a tag matters.
     *
     * @param withWord the number of documents here that have it
     */
    private double rarity(String name, int withWord) {
        return scorer.rarity(documents, corpus == null ? withWord : corpus.documentsWith(name, withWord));
    }

    /** Adds the score of a word to the documents of a set. */
    public void add(Query.Word word, double weight, DocumentSet to) {
        for (WordGroup group : search.groups(word)) {
            if (group.words().length == 1) {
                addWord(group, weight, to);
            } else {
                addGroup(group, weight, to);
            }
        }
    }

    /** Adds the score of the words of a phrase to the documents of a set, which have the phrase. */
    public void add(Query.Phrase phrase, double weight, DocumentSet to) {
        for (Query.Word word : phrase.words()) {
            add(word, weight, to);
        }
    }

    /**
     * Adds the score of a tag, which counts like a word that each document has once.
     *
     * @param name stands for the tag on all nodes
     */
    public void addTag(String name, DocumentSet withTag, double weight, DocumentSet to) {
        work.add(() -> {
            double factor = weight * rarity(name, withTag.copy().and(alive).count());
            thenAddEach(withTag.copy().and(to), document -> add(document, factor, 1));
            return false;
        });
    }

    /** Replaces the present work by a loop over documents. */
    private void thenAddEach(DocumentSet documentsToAdd, IntConsumer adding) {
        int[] next = {documentsToAdd.next(0)};
        work.removeFirst();
        work.addFirst(() -> {
            for (int left = Pass.DOCUMENTS_OF_A_STEP; left > 0 && next[0] != DocumentSet.END; left--) {
                adding.accept(next[0]);
                next[0] = documentsToAdd.next(next[0] + 1);
            }
            return next[0] == DocumentSet.END;
        });
    }

    private void addWord(WordGroup group, double weight, DocumentSet to) {
        int[] living = new int[1];
        if (lengths.areAll(alive)) {
            living[0] = index.documents(group.words()[0], alive);
        } else {
            work.add(new Pass(index, group.words(), cursor -> living[0] += alive.contains(cursor.document()) ? 1 : 0)::step);
        }
        double[] factor = new double[1];
        work.add(() -> {
            factor[0] = weight * rarity(group.name(), living[0]);
            return true;
        });
        work.add(new Pass(index, group.words(), cursor -> {
            if (to.contains(cursor.document())) {
                add(cursor.document(), factor[0], index.fields().frequency(cursor, group.fields()));
            }
        })::step);
    }

    private void addGroup(WordGroup group, double weight, DocumentSet to) {
        DocumentSet withWords = new DocumentSet(0);
        Scores frequencies = new Scores(to);
        work.add(new Pass(index, group.words(), cursor -> {
            withWords.add(cursor.document());
            frequencies.add(cursor.document(), index.fields().frequency(cursor, group.fields()));
        })::step);
        work.add(() -> {
            double factor = weight * rarity(group.name(), withWords.copy().and(alive).count());
            thenAddEach(withWords.and(to), document -> add(document, factor, frequencies.of(document)));
            return false;
        });
    }

    private void add(int document, double factor, double frequency) {
        if (frequency > 0) {
            // a document that was removed meanwhile has no length
            scores.add(document, factor * scorer.share(
                    frequency, Math.max(frequency, lengths.length(document)), average, lengths.highestFrequency(document)));
        }
    }

    /** Takes a step of the work for the parts that were added. Other commands may run between two steps. Returns whether the scores are complete. */
    public boolean step() {
        BooleanSupplier first = work.peekFirst();
        if (first != null && first.getAsBoolean()) {
            work.removeFirst();
        }
        if (!work.isEmpty()) {
            return false;
        }
        if (scorer == Scorer.BM25STD_NORM || scorer == Scorer.BM25STD_TANH) {
            limit();
        }
        return true;
    }

    /** Takes all steps. */
    public void complete() {
        while (!step()) {
            // nothing changes meanwhile
        }
    }

    /** Brings the sums into the range that the scorer promises. */
    private void limit() {
        double highest = 0;
        DocumentSet found = scores.documents();
        for (int document = found.next(0); document != DocumentSet.END; document = found.next(document + 1)) {
            highest = Math.max(highest, scores.of(document));
        }
        highest = corpus == null ? highest : corpus.divisor(highest);
        for (int document = found.next(0); document != DocumentSet.END && highest > 0; document = found.next(document + 1)) {
            double score = scores.of(document);
            if (scorer == Scorer.BM25STD_NORM) {
                scores.multiply(document, 1 / highest);
            } else if (scorer == Scorer.BM25STD_TANH && score > 0) {
                scores.multiply(document, Math.tanh(score / TANH_DIVISOR) / score);
            }
        }
    }
}
