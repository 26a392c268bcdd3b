package io.granary.modules.search.rows;

import io.granary.modules.search.rows.Step.Loaded;
import io.granary.slots.command.RowMemory;
import io.granary.slots.keyspace.HeapShare;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * The fields of LOAD that only the reply shows. No step needs them, so they can be read last, and only for the rows that are left.
 *
 * @param early the steps of the request, which do not read these fields
 * @param all whether the steps have {@code LOAD *}
 */
public record LateFields(List<Step> early, List<Loaded> fields, boolean all) {

    public static LateFields of(List<Step> steps) {
        if (steps.stream().anyMatch(Step.GroupBy.class::isInstance)) {
            return new LateFields(steps, List.of(), false);
        }
        Set<String> used = used(steps);
        List<Step> early = new ArrayList<>();
        List<Loaded> late = new ArrayList<>();
        for (Step step : steps) {
            if (step instanceof Step.Load(List<Loaded> loaded)) {
                early.add(new Step.Reserve(loaded.stream().map(Loaded::name).toList(), false));
                early.add(new Step.Load(loaded.stream().filter(field -> used.contains(field.name())).toList()));
                loaded.stream().filter(field -> !used.contains(field.name())).forEach(late::add);
            } else {
                early.add(step instanceof Step.LoadAll ? new Step.Reserve(List.of(), true) : step);
            }
        }
        return new LateFields(early, late, steps.stream().anyMatch(Step.LoadAll.class::isInstance));
    }

    /** The names that steps read, or to which they give another value than that of a field. */
    private static Set<String> used(List<Step> steps) {
        Set<String> used = new HashSet<>();
        for (Step step : steps) {
            used.addAll(NeededFields.named(step));
            if (step instanceof Step.Apply apply) {
                used.add(apply.name());
            } else if (step instanceof Step.Load load) {
                load.fields().stream().filter(field -> Documents.UNSTORED.contains(field.source())).map(Loaded::name).forEach(used::add);
            }
        }
        return used;
    }

    public boolean isEmpty() {
        return fields.isEmpty() && !all;
    }

    public List<String> sources() {
        return fields.stream().map(Loaded::source).toList();
    }

    /** All steps. Their rows are those of the request. */
    public List<Step> steps() {
        List<Step> steps = new ArrayList<>(early);
        if (!isEmpty()) {
            steps.add(new Step.LoadLate(fields, all));
        }
        return steps;
    }

    /** Runs the early steps. Returns the documents of the rows that are left, in their order. */
    public int[] page(Documents documents, HeapShare share, RandomGenerator random) {
        try (RowMemory memory = new RowMemory(share)) {
            Run run = new Run(memory, random);
            Pipeline pipeline = new Pipeline(early, documents, run);
            IntStream.Builder page = IntStream.builder();
            boolean more = true;
            while (more) {
                run.proceed(random);
                Row row = pipeline.next();
                if (row != null) {
                    page.add(row.document);
                }
                more = row != null || run.isPaused();
            }
            return page.build().toArray();
        }
    }
}
