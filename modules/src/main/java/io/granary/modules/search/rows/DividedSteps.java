package io.granary.modules.search.rows;

import io.granary.modules.search.rows.Step.Limit;
import io.granary.modules.search.rows.Step.Reduction;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * The steps of a request over several nodes. Each node runs {@code atNodes} on its documents, and one node runs {@code merged} on what the
 * others send:
 * <ul>
 * <li>groups, if all reducers can be merged. For AVG, a node sends the sum and the number of values;
 * <li>the first documents of an order, with the fields that the steps need;
 * <li>otherwise all documents with these fields.
 * </ul>
 *
 * <p>In the last two cases {@code merged} has all steps of the request, so the result is that of a single node. With KNN, only the nearest
 * documents of all nodes count, so no node can do more than send its own nearest ones.
 *
 * @param grouped whether the nodes send groups
 */
public record DividedSteps(List<Step> atNodes, List<Step> merged, boolean grouped) {

    private static final Set<String> STATISTICS = Set.of("SUM", "MIN", "MAX", "AVG", "STDDEV");
    private static final Set<String> DISTINCT = Set.of("COUNT_DISTINCT", "COUNT_DISTINCTISH", "TOLIST");

    /** @param byDistance whether the query has KNN */
    public static DividedSteps of(List<Step> steps, boolean byDistance) {
        int first = 0;
        boolean filters = false;
        while (first < steps.size() && isForEachRow(steps.get(first))) {
            filters |= steps.get(first++) instanceof Step.Filter;
        }
        List<Step> atNodes = new ArrayList<>(steps.subList(0, first));
        Step next = first < steps.size() ? steps.get(first) : null;
        Step following = first + 1 < steps.size() ? steps.get(first + 1) : null;
        if (byDistance || next == null) {
            return new DividedSteps(List.of(), steps, false);
        }
        if (next instanceof Step.GroupBy groupBy && groupBy.reductions().stream().allMatch(DividedSteps::canBeMerged)) {
            atNodes.add(new Step.GroupBy(groupBy.names(), groupBy.reductions().stream().map(DividedSteps::atNode).toList()));
            List<Step> merged = new ArrayList<>(steps.subList(first, steps.size()));
            merged.set(0, new Step.GroupBy(groupBy.names(), groupBy.reductions().stream().map(DividedSteps::merging).toList()));
            return new DividedSteps(atNodes, merged, true);
        }
        if (next instanceof Step.SortBy) {
            atNodes.add(next);
            if (following instanceof Limit limit) {
                atNodes.add(firstOf(limit));
            }
            return new DividedSteps(atNodes, steps, false);
        }
        if (next instanceof Limit limit && !filters) {
            atNodes.add(firstOf(limit));
            return new DividedSteps(atNodes, steps, false);
        }
        return new DividedSteps(List.of(), steps, false);
    }

    private static boolean isForEachRow(Step step) {
        return !(step instanceof Step.GroupBy || step instanceof Step.SortBy || step instanceof Limit || step instanceof Step.Count);
    }

    private static Limit firstOf(Limit limit) {
        return new Limit(0, limit.count() == 0 ? 0 : limit.offset() + limit.count());
    }

    private static boolean canBeMerged(Reduction reduction) {
        return reduction.function().equals("COUNT") || STATISTICS.contains(reduction.function()) || DISTINCT.contains(reduction.function());
    }

    private static Reduction atNode(Reduction reduction) {
        String function = reduction.function();
        return new Reduction(
                STATISTICS.contains(function) ? Reducers.FIGURES : DISTINCT.contains(function) ? "TOLIST" : function, reduction.arguments(),
                reduction.name());
    }

    /** The column of the node's result has the name that the client wants. */
    private static Reduction merging(Reduction reduction) {
        String function = reduction.function();
        return new Reduction(
                function.equals("COUNT") ? "SUM" : STATISTICS.contains(function) ? Reducers.MERGED + function : function,
                List.of(reduction.name()), reduction.name());
    }
}
