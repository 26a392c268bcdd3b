package io.granary.modules.search.index;

import io.granary.modules.search.query.Query;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.storage.Scores;

/**
 * Measures the vectors of a VECTOR_RANGE in short steps. Keys may change between two steps: the present vector of a key then counts for the
 * document that was found.
 */
final class RangeMeasure {

    /** A step reads about so many components, some of them from the keys. */
    private static final int COMPONENTS_OF_A_STEP = 1 << 18;

    private final Index index;
    private final double radius;
    private final VectorIndex.Probe probe;
    private final int documentsOfAStep;
    private final DocumentSet candidates;
    private final DocumentSet found;
    private final Scores distances;
    private int next;

    /** @param candidates the documents that are measured */
    RangeMeasure(Index index, Query.VectorRange range, VectorIndex vectors, DocumentSet candidates) {
        this.index = index;
        this.candidates = candidates;
        radius = range.radius();
        probe = vectors.probe(range.vector());
        documentsOfAStep = 1 + COMPONENTS_OF_A_STEP / vectors.form().dimension();
        found = new DocumentSet(index.end());
        distances = new Scores(candidates);
        next = candidates.next(0);
    }

    /** Takes a step. Returns whether all documents are measured. */
    boolean step() {
        for (int left = documentsOfAStep; left > 0 && next != DocumentSet.END; left--) {
            int present = index.present(next);
            double distance = present < 0 ? Double.NaN : probe.distanceWithin(radius, present);
            if (!Double.isNaN(distance)) {
                found.add(next);
                distances.add(next, distance);
            }
            next = candidates.next(next + 1);
        }
        return next == DocumentSet.END;
    }

    /** The documents within the radius. */
    DocumentSet found() {
        return found;
    }

    /** The distances of these documents. */
    Scores distances() {
        return distances;
    }
}
