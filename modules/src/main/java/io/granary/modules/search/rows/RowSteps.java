package io.granary.modules.search.rows;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Consecutive steps that change or drop single rows. They run in a loop, so any number of them fits the stack. */
final class RowSteps implements Rows {

    private final Rows source;
    private final List<Predicate<Row>> steps = new ArrayList<>();

    RowSteps(Rows source) {
        this.source = source;
    }

    /** Adds a step, which returns whether the row stays. */
    void add(Predicate<Row> step) {
        steps.add(step);
    }

    @Override
    public @Nullable Row next() {
        Row row = source.next();
        while (row != null && !passes(row)) {
            row = source.next();
        }
        return row;
    }

    private boolean passes(Row row) {
        for (int i = 0; i < steps.size(); i++) {
            if (!steps.get(i).test(row)) {
                return false;
            }
        }
        return true;
    }
}
