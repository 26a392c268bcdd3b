package io.granary.modules.search.index;

import io.granary.modules.search.query.Query;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.storage.Scores;
import io.granary.modules.search.text.Scoring;
import org.jspecify.annotations.Nullable;

/**
 * A query without KNN in short steps: the words, then the parts of the query that combine them, then the scores. Keys may change between
 * two steps. The search finds the documents that the index had at the beginning, because an index keeps the entries of former documents.
 */
public final class FilterSearch implements SteppedSearch {

    private final Index index;
    private final Evaluation evaluation;
    private final Query query;
    private final DocumentSet within;
    private final FilterPreparation preparation;
    private @Nullable Scores scores;
    private @Nullable Scoring scoring;

    FilterSearch(Index index, Evaluation evaluation, Query query, DocumentSet within) {
        this.index = index;
        this.evaluation = evaluation;
        this.query = query;
        this.within = within.copy();
        preparation = evaluation.prepare(query, this.within);
    }

    @Override
    public Index index() {
        return index;
    }

    @Override
    public boolean step() {
        if (scores == null) {
            if (preparation.step()) {
                scores = new Scores(evaluation.find(query, within));
                scoring = evaluation.scoring(query, scores);
            }
            return false;
        }
        if (scoring != null && !scoring.step()) {
            return false;
        }
        scoring = null;
        return true;
    }

    @Override
    public Matches matches() {
        Scores found = scores == null ? new Scores(new DocumentSet(0)) : scores;
        return new Matches(found.documents(), found, null, evaluation.distances());
    }
}
