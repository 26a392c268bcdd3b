package io.granary.modules.search.rows;

import io.granary.slots.command.CommandException;
import java.util.List;

/**
 * Joins SORTBY and LIMIT as Redis does. Between two GROUPBYs they are one step, in either order and whatever stands between them. Of MAX
 * and LIMIT, the later one gives the number of rows.
 */
public final class Arrangement {
    /** The most GROUPBYs and SORTBYs of a request. Each calls the step before it, and a GROUPBY may put values into a further list. */
    private static final int COLLECTING_MAX = 128;

    private Arrangement() {}

    /** Adds the next step of a request. A LIMIT always ends up directly after its SORTBY. */
    public static void add(List<Step> steps, Step step) {
        if (collects(step) && steps.stream().filter(Arrangement::collects).count() >= COLLECTING_MAX) {
            throw new CommandException("The request has more than " + COLLECTING_MAX + " GROUPBY and SORTBY steps");
        }
        int last = step instanceof Step.Limit || step instanceof Step.SortBy ? last(steps) : -1;
        Step earlier = last < 0 ? null : steps.get(last);
        if (step instanceof Step.Limit && earlier instanceof Step.SortBy sortBy) {
            steps.set(last, new Step.SortBy(sortBy.keys(), Step.SortBy.NO_MAX));
            steps.add(last + 1, step);
        } else if (step instanceof Step.Limit && earlier != null) {
            steps.set(last, step);
        } else if (step instanceof Step.SortBy sortBy && earlier instanceof Step.Limit limit
                && (last == 0 || !(steps.get(last - 1) instanceof Step.SortBy))) {
            steps.remove(last);
            steps.add(new Step.SortBy(sortBy.keys(), Step.SortBy.NO_MAX));
            boolean keepsCount = sortBy.max() == Step.SortBy.NO_MAX || limit.count() == 0;
            steps.add(keepsCount ? limit : new Step.Limit(limit.offset(), sortBy.max() == 0 ? Integer.MAX_VALUE : sortBy.max()));
        } else {
            steps.add(step);
        }
    }

    private static boolean collects(Step step) {
        return step instanceof Step.GroupBy || step instanceof Step.SortBy;
    }

    /** The position of the last SORTBY or LIMIT; -1 if there is none after the last GROUPBY. */
    public static int last(List<Step> steps) {
        for (int i = steps.size() - 1; i >= 0 && !(steps.get(i) instanceof Step.GroupBy); i--) {
            if (steps.get(i) instanceof Step.SortBy || steps.get(i) instanceof Step.Limit) {
                return i;
            }
        }
        return -1;
    }

    /** Adds the step that WITHCOUNT needs, unless SORTBY or GROUPBY already counts the rows. */
    public static void count(List<Step> steps) {
        for (int i = steps.size() - 1; i >= 0; i--) {
            if (steps.get(i) instanceof Step.Filter) {
                steps.add(i + 1, new Step.Count());
                return;
            } else if (steps.get(i) instanceof Step.GroupBy) {
                return;
            }
        }
        if (steps.stream().noneMatch(Step.SortBy.class::isInstance)) {
            // an order without keys reads all documents, and keeps only those of LIMIT
            steps.add(Math.max(0, last(steps)), new Step.SortBy(List.of(), 0));
        }
    }
}
