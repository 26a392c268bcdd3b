package io.granary.modules.search.storage;

import io.granary.slots.command.HeapRoom;

/** A score for each document of a set, 0 at first. It needs memory only for these documents. */
public final class Scores {

    private static final int FEW_DOCUMENTS = 1 << 13;

    private final DocumentSet documents;
    private final int[][] ranks;
    private final double[] scores;

    /** @param documents must not change from now on */
    public Scores(DocumentSet documents) {
        this.documents = documents;
        ranks = documents.ranks();
        int count = documents.count();
        if (count > FEW_DOCUMENTS) {
            // any number of searches may be between two of their steps
            HeapRoom.require((long) count * Double.BYTES);
        }
        scores = new double[count];
    }

    public DocumentSet documents() {
        return documents;
    }

    public boolean has(int document) {
        return documents.contains(document);
    }

    /** Adds to the score of a document. Ignores a document that the set does not contain. */
    public void add(int document, double score) {
        if (documents.contains(document)) {
            scores[documents.rank(ranks, document)] += score;
        }
    }

    /** The scores of some of these documents. */
    public Scores only(DocumentSet some) {
        Scores kept = new Scores(some);
        for (int document = some.next(0); document != DocumentSet.END; document = some.next(document + 1)) {
            kept.add(document, of(document));
        }
        return kept;
    }

    /** Multiplies the score of a document of the set. */
    public void multiply(int document, double factor) {
        scores[documents.rank(ranks, document)] *= factor;
    }

    /** The score of a document of the set. */
    public double of(int document) {
        return scores[documents.rank(ranks, document)];
    }
}
