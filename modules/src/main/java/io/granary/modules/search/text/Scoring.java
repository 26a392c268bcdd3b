package io.granary.modules.search.text;

import io.granary.modules.search.query.Query;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.storage.Scores;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.function.IntToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * Computes the scores of the documents that a query has found. The caller adds the parts of the query, each with the documents that it has
 * selected: in {@code (a b) | c}, a document with {@code a} and {@code c} has no score for {@code a}.
 */
public final class Scoring {

    /** By which BM25STD is divided before the hyperbolic tangent. */
    private static final double TANH_DIVISOR = 4;

    /** The documents of a step if their keys or the places of their words are read. */
    private static final int READ_OF_A_STEP = 256;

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

    /** What gets the next scores: those of the result, or of an alternative. */
    private Target target;

    /** @param keepsHighest whether a document has the highest of its scores, not their sum */
    private record Target(Scores scores, boolean keepsHighest, @Nullable Target outer) {
        void add(int document, double score) {
            scores.add(document, keepsHighest ? Math.max(0, score - scores.of(document)) : score);
        }
    }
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
        target = new Target(scores, false, null);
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
        combine(true, to, () -> {
            for (WordGroup group : search.groups(word)) {
                if (group.words().length == 1) {
                    addWord(group, weight, to);
                } else {
                    addGroup(group, weight, to);
                }
            }
        });
    }

    /** Adds some parts as one. With DISMAX, a document then has only the highest score of alternatives. */
    public void combine(boolean areAlternatives, DocumentSet to, Runnable addParts) {
        if (scorer != Scorer.DISMAX) {
            addParts.run();
            return;
        }
        then(() -> target = new Target(new Scores(to), areAlternatives, target));
        addParts.run();
        work.add(() -> {
            Scores combined = target.scores;
            target = Objects.requireNonNull(target.outer);
            thenAddEach(to, document -> target.add(document, combined.of(document)));
            return false;
        });
    }

    /** Adds the score of a part without words, such as {@code *}. It counts like a word of rarity 1 that each document has once. */
    public void addMatch(double weight, DocumentSet to) {
        work.add(loop(to, Pass.DOCUMENTS_OF_A_STEP, document -> add(document, weight, 1)));
    }

    /** Adds a score to each document that does not depend on the query. The function may read the key. */
    public void addEach(IntToDoubleFunction score) {
        work.add(loop(scores.documents(), READ_OF_A_STEP, document -> scores.add(document, score.applyAsDouble(document))));
    }

    /** Lowers the scores of documents in which the parts of the whole query are far apart, if the scorer does so. */
    public void preferNear(Query query) {
        if (query instanceof Query.Weighted(Query part, double _)) {
            preferNear(part);
        } else if (scorer.prefersNearWords() && query.parts().size() > 1) {
            Proximity proximity = new Proximity(query, index, search);
            work.add(loop(scores.documents(), READ_OF_A_STEP, document -> scores.multiply(document, 1.0 / proximity.of(document))));
        }
    }

    /** Adds a step after those of the parts so far. */
    public void then(Runnable step) {
        work.add(() -> {
            step.run();
            return true;
        });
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
        work.removeFirst();
        work.addFirst(loop(documentsToAdd, Pass.DOCUMENTS_OF_A_STEP, adding));
    }

    private static BooleanSupplier loop(DocumentSet over, int documentsOfAStep, IntConsumer action) {
        int[] next = {over.next(0)};
        return () -> {
            for (int left = documentsOfAStep; left > 0 && next[0] != DocumentSet.END; left--) {
                action.accept(next[0]);
                next[0] = over.next(next[0] + 1);
            }
            return next[0] == DocumentSet.END;
        };
    }

    private void addWord(WordGroup group, double weight, DocumentSet to) {
        int[] living = new int[1];
        if (lengths.areAll(alive)) {
            living[0] = index.documents(group.words()[0], alive);
        } else {
            work.add(new Pass(index, group.words(), cursor -> living[0] += alive.contains(cursor.document()) ? 1 : 0)::step);
        }
        double[] factor = new double[1];
        then(() -> factor[0] = weight * rarity(group.name(), living[0]));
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
            target.add(document, factor * scorer.share(frequency, lengths.length(document), average, lengths.highestFrequency(document)));
        }
    }

    /**
     * Takes a step of the work for the parts that were added. Other commands may run between two steps. Returns whether the scores are
     * complete.
     */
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
                scores.multiply(document, StrictMath.tanh(score / TANH_DIVISOR) / score);
            }
        }
    }
}
