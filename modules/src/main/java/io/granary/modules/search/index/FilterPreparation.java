package io.granary.modules.search.index;

import io.granary.modules.search.query.Query;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.text.Preparation;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a query that take long, in short steps: its words, then its VECTOR_RANGEs. {@link Evaluation#find} then has little left to
 * do.
 */
final class FilterPreparation {

    private final Evaluation evaluation;
    private final Query query;
    private final DocumentSet within;
    private final Preparation words;
    private @Nullable Deque<RangeMeasure> ranges;

    FilterPreparation(Evaluation evaluation, Preparation words, Query query, DocumentSet within) {
        this.evaluation = evaluation;
        this.words = words;
        this.query = query;
        this.within = within;
    }

    /** Takes a step. Returns whether the query is prepared. */
    boolean step() {
        Deque<RangeMeasure> left = ranges;
        if (left == null) {
            if (!words.step()) {
                return false;
            }
            left = evaluation.ranges(query, within);
            ranges = left;
        }
        if (!left.isEmpty() && left.getFirst().step()) {
            left.removeFirst();
        }
        return left.isEmpty();
    }
}
