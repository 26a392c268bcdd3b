package io.granary.modules.search.index;

import io.granary.modules.search.query.Nearest;
import io.granary.modules.search.query.Query;
import io.granary.modules.search.storage.BestDocuments;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.storage.Scores;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * A search for the nearest vectors in short steps. First it finds the documents of the filter. Then it estimates their distances, or lets
 * the graph do it. If the estimates are not exact, it then measures the documents that may be nearest, in the order of their estimates.
 *
 * <p>Keys may change between two steps. If one of the results is then no longer in the index, the search begins again, because another
 * document may take its place.
 */
public final class NearestSearch implements SteppedSearch {

    /** A step reads about so many components, which takes less than a millisecond. */
    private static final int COMPONENTS_OF_A_STEP = 1 << 20;

    /** How much longer it takes to read an exact vector. */
    private static final int COST_OF_EXACT = 8;

    /** For each result, so many further documents may be measured, but not many more than {@link #FURTHER_MAX}. */
    private static final int FURTHER = 3;
    private static final int FURTHER_MAX = 100;
    private static final int FURTHER_SHARE = 4;

    /** How often the search begins before it has to end in one step. */
    private static final int BEGINNINGS_MAX = 3;

    private final Index index;
    private final Evaluation evaluation;
    private final Nearest nearest;
    private final Query filter;
    private final DocumentSet within;
    private final VectorIndex.Probe probe;
    private final int documentsOfAStep;

    private FilterPreparation preparation;
    private boolean isFiltered;

    /** The documents whose distance is still to be estimated, from {@link #next} on. */
    private DocumentSet candidates = new DocumentSet(0);
    private int next;
    private BestDocuments estimated = new BestDocuments(0);

    /** The number of estimated documents that were measured. */
    private int measured;
    private boolean isMeasured;
    private BestDocuments best = new BestDocuments(0);
    private int begun;

    NearestSearch(Index index, Evaluation evaluation, Nearest nearest, Query filter, DocumentSet within, VectorIndex vectors) {
        this.index = index;
        this.evaluation = evaluation;
        this.nearest = nearest;
        this.filter = filter;
        this.within = within;
        probe = vectors.probe(nearest.vector());
        documentsOfAStep = 1 + COMPONENTS_OF_A_STEP / vectors.form().dimension();
        preparation = evaluation.prepare(filter, within);
        begun = 1;
    }

    /** Begins again with the documents that the index has now. */
    private void beginAgain() {
        preparation = evaluation.prepare(filter, within);
        isFiltered = false;
        begun++;
    }

    /** Begins to estimate distances. */
    private void estimate() {
        isFiltered = true;
        int wanted = nearest.count();
        int room = probe.estimatesExactly() ? wanted : (int) Math.min(
                Integer.MAX_VALUE, wanted + Math.min((long) FURTHER * wanted, FURTHER_MAX + wanted / FURTHER_SHARE));
        estimated = new BestDocuments(room);
        candidates = probe.search(evaluation.find(filter, within), wanted, nearest.options(), estimated);
        next = candidates.next(0);
        best = new BestDocuments(wanted);
        measured = 0;
        isMeasured = false;
    }

    @Override
    public Index index() {
        return index;
    }

    @Override
    public boolean mayPause() {
        return begun <= BEGINNINGS_MAX;
    }

    @Override
    public boolean step() {
        if (!isFiltered) {
            if (!preparation.step()) {
                return false;
            }
            estimate();
        }
        for (int left = documentsOfAStep; left > 0 && next != DocumentSet.END; left--) {
            int present = index.present(next);
            double distance = present < 0 ? Double.NaN : probe.estimate(present);
            if (!Double.isNaN(distance)) {
                // a document that has changed may match no longer, so it only decides whether the search has to begin again
                estimated.offer(distance, next);
            }
            next = candidates.next(next + 1);
        }
        if (next != DocumentSet.END || !measure()) {
            return false;
        }
        BestDocuments found = found();
        int count = found.sort();
        for (int i = 0; i < count; i++) {
            if (!index.alive().contains(found.document(i))) {
                beginAgain();
                return false;
            }
        }
        return true;
    }

    /** Measures some of the documents with the lowest estimates, if they may be results. Returns whether all are done. */
    private boolean measure() {
        if (probe.estimatesExactly()) {
            return true;
        }
        int end = Math.min(estimated.sort(), measured + 1 + documentsOfAStep / COST_OF_EXACT);
        for (; measured < end; measured++) {
            int document = estimated.document(measured);
            if (estimated.key(measured) - probe.error(document) <= best.worst()) {
                int present = index.present(document);
                double distance = present < 0 ? Double.NaN : probe.distance(present);
                best.offer(Double.isNaN(distance) ? estimated.key(measured) : distance, document);
            }
        }
        isMeasured = measured == estimated.sort();
        return isMeasured;
    }

    /** If time is over before all documents are measured, the estimates are the result. */
    private BestDocuments found() {
        return isMeasured ? best : estimated;
    }

    /** Before the last step, these are the nearest ones so far. */
    @Override
    public Matches matches() {
        BestDocuments nearestOnes = found();
        int count = Math.min(nearestOnes.sort(), nearest.count());
        DocumentSet found = new DocumentSet(index.end());
        for (int i = 0; i < count; i++) {
            if (index.alive().contains(nearestOnes.document(i))) {
                found.add(nearestOnes.document(i));
            }
        }
        Scores distances = new Scores(found);
        for (int i = 0; i < count; i++) {
            distances.add(nearestOnes.document(i), nearestOnes.key(i));
        }
        Map<String, Scores> named = new LinkedHashMap<>(Map.of(nearest.distanceName(), distances));
        evaluation.distances().forEach(named::putIfAbsent);
        // before KNN, an asterisk only says that there is no filter
        return new Matches(found, evaluation.scores(filter instanceof Query.All ? new Query.None() : filter, found), distances, named);
    }
}
