package io.granary.modules.search.rows;

import io.granary.modules.search.rows.Step.Limit;
import io.granary.modules.search.rows.Step.Reduction;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * The steps of a request over several nodes. Each node runs {@code atNodes} on its documents, and one node runs {@code merged} on what the
 * others send:
 * <ul>
 * <li>groups, if all reducers can be merged. For AVG, a node sends the sum and the number of values. Version 0.7.0 cannot merge the
 *     reducers that are {@link Mergeable}, so a node sends their states only on request, with the first document of each group;
 * <li>the first documents of an order, with the fields that the steps need;
 * <li>otherwise all documents that pass the filters, with these fields.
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
    private static final Set<String> WITH_STATE = Set.of("FIRST_VALUE", "QUANTILE", "RANDOM_SAMPLE");

    /** Whether the nodes can send groups only with the states of {@link Mergeable} reducers. */
    public static boolean needStates(List<Step> steps) {
        return of(steps, false, true).grouped && !of(steps, false, false).grouped;
    }

    /**
     * @param byDistance whether the query has KNN
     * @param states whether the nodes send the states of {@link Mergeable} reducers. Then their last column is the first document
     */
    public static DividedSteps of(List<Step> steps, boolean byDistance, boolean states) {
        int first = 0;
        boolean filters = false;
        while (first < steps.size() && isForEachRow(steps.get(first))) {
            filters |= steps.get(first++) instanceof Step.Filter;
        }
        List<Step> atNodes = new ArrayList<>(steps.subList(0, first));
        Step next = first < steps.size() ? steps.get(first) : null;
        Step following = first + 1 < steps.size() ? steps.get(first + 1) : null;
        if (byDistance) {
            return new DividedSteps(List.of(), steps, false);
        }
        if (next instanceof Step.GroupBy groupBy && groupBy.reductions().stream().allMatch(each -> canBeMerged(each, states))) {
            List<Reduction> reductions = new ArrayList<>(groupBy.reductions().stream().map(DividedSteps::atNode).toList());
            if (states) {
                reductions.add(new Reduction(Reducers.FIRST_DOCUMENT, List.of(), Reducers.FIRST_DOCUMENT));
            }
            atNodes.add(new Step.GroupBy(groupBy.names(), reductions));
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
        if (next instanceof Limit limit) {
            atNodes.add(firstOf(limit));
            return new DividedSteps(atNodes, steps, false);
        }
        return new DividedSteps(filters ? atNodes : List.of(), steps, false);
    }

    private static boolean isForEachRow(Step step) {
        return !(step instanceof Step.GroupBy || step instanceof Step.SortBy || step instanceof Limit || step instanceof Step.Count);
    }

    private static Limit firstOf(Limit limit) {
        return new Limit(0, limit.count() == 0 ? 0 : limit.offset() + limit.count());
    }

    private static boolean canBeMerged(Reduction reduction, boolean states) {
        String function = reduction.function();
        return function.equals("COUNT") || STATISTICS.contains(function) || DISTINCT.contains(function)
                || (states && WITH_STATE.contains(function));
    }

    private static Reduction atNode(Reduction reduction) {
        String function = reduction.function();
        if (WITH_STATE.contains(function)) {
            return new Reduction(Reducers.STATE + function, reduction.arguments(), reduction.name());
        }
        return new Reduction(
                STATISTICS.contains(function) ? Reducers.FIGURES : DISTINCT.contains(function) ? "TOLIST" : function, reduction.arguments(),
                reduction.name());
    }

    /** The column of the node's result has the name that the client wants. */
    private static Reduction merging(Reduction reduction) {
        String function = reduction.function();
        if (WITH_STATE.contains(function)) {
            // the first argument is a field, and so is the one after BY
            List<String> arguments = IntStream.range(0, reduction.arguments().size())
                    .mapToObj(i -> i % 2 == 0 ? "@" + reduction.name() : reduction.arguments().get(i)).toList();
            return new Reduction(Reducers.MERGED + function, arguments, reduction.name());
        }
        return new Reduction(
                function.equals("COUNT") ? "SUM" : STATISTICS.contains(function) ? Reducers.MERGED + function : function,
                List.of(reduction.name()), reduction.name());
    }
}
