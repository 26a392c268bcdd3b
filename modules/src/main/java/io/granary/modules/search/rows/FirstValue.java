package io.granary.modules.search.rows;

import io.granary.modules.search.expression.Value;
import org.jspecify.annotations.Nullable;

/** The reducer FIRST_VALUE: the value of the first row, or of the one with the lowest or highest value of another field. */
final class FirstValue implements Reducer {

    /** Stands for the order of the rows. */
    static final int NO_ORDER = -1;

    private final int column;
    private final int by;
    private final boolean descending;
    private @Nullable Value first;
    private @Nullable Value key;

    FirstValue(int column, int by, boolean descending) {
        this.column = column;
        this.by = by;
        this.descending = descending;
    }

    @Override
    public void add(Row row) {
        Value value = row.get(column);
        if (by == NO_ORDER) {
            first = first == null ? value : first;
            return;
        }
        Value next = row.get(by);
        if (next != null && (key == null || (descending ? key.order(next) < 0 : key.order(next) > 0))) {
            key = next;
            first = value;
        }
    }

    @Override
    public Value result() {
        return first == null ? Value.Null.NULL : first;
    }
}
