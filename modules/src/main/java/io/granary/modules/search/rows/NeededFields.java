package io.granary.modules.search.rows;

import io.granary.modules.search.expression.Expression;
import io.granary.modules.search.rows.Step.Loaded;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * What steps read of documents.
 *
 * @param sortKeys the fields that they need in the form for sorting, first the computed ones
 * @param fields the sources that LOAD names
 * @param all whether they have {@code LOAD *}
 */
public record NeededFields(List<String> sortKeys, List<String> fields, boolean all) {

    public static NeededFields of(List<Step> steps, Documents documents) {
        Set<String> known = new LinkedHashSet<>(documents.computed());
        Set<String> loaded = new LinkedHashSet<>();
        boolean all = false;
        boolean reservesAll = false;
        for (Step step : steps) {
            if (step instanceof Step.Load load) {
                load.fields().stream().map(Loaded::source).forEach(loaded::add);
            } else if (step instanceof Step.Reserve reserve) {
                // the other fields are asked for by the key
                loaded.add(Documents.KEY);
                reservesAll |= reserve.all();
            }
            all |= step instanceof Step.LoadAll;
            List<String> named = named(step);
            named.stream().filter(documents::isKnown).forEach(known::add);
            if (all || reservesAll) {
                // after LOAD *, steps read fields as LOAD does
                loaded.addAll(named);
            }
            if (step instanceof Step.GroupBy) {
                break;
            }
        }
        return new NeededFields(List.copyOf(known), List.copyOf(loaded), all);
    }

    /** The number of entries that a node sends for these fields of a document. */
    public int entries() {
        return sortKeys.size() + fields.size() + (all ? 1 : 0);
    }

    /** The names whose values a step computes with. */
    static List<String> named(Step step) {
        List<String> named = new ArrayList<>();
        switch (step) {
            case Step.Apply apply -> addOperands(apply.expression(), named);
            case Step.Filter filter -> addOperands(filter.expression(), named);
            case Step.SortBy sortBy -> sortBy.keys().forEach(key -> named.add(key.name()));
            case Step.GroupBy groupBy -> {
                named.addAll(groupBy.names());
                groupBy.reductions().forEach(reduction -> reduction.arguments().stream().map(Step::name).forEach(named::add));
            }
            case Step.Load _, Step.LoadAll _, Step.Reserve _, Step.LoadLate _, Step.Limit _, Step.Count _ -> { }
        }
        return named;
    }

    private static void addOperands(String expression, List<String> named) {
        Expression.of(expression, name -> {
            named.add(name);
            return 0;
        });
    }
}
