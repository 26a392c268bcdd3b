package io.granary.modules.search.rows;

import io.granary.modules.search.expression.Value;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The reducer FIRST_VALUE: the value of the first row, or of the one with the lowest or highest value of another field. */
final class FirstValue implements Mergeable {

    /** Stands for the order of the rows. */
    static final int NO_ORDER = -1;

    private final int column;
    private final int by;
    private final boolean descending;
    private @Nullable Value first;
    private @Nullable Value key;
    private int document;

    FirstValue(int column, int by, boolean descending) {
        this.column = column;
        this.by = by;
        this.descending = descending;
    }

    @Override
    public void add(Row row) {
        Value value = row.get(column);
        Value next = by == NO_ORDER ? value : row.get(by);
        if (next != null && compare(next) < 0) {
            keep(row.document, value, next);
        }
    }

    /** Negative if a row with this key comes before the one that was kept, and 0 if the order of the rows decides. */
    private int compare(Value next) {
        if (key == null) {
            return -1;
        }
        return by == NO_ORDER ? 0 : descending ? key.order(next) : next.order(key);
    }

    private void keep(int number, @Nullable Value value, Value next) {
        document = number;
        first = value;
        key = next;
    }

    @Override
    public List<Value> state() {
        return key == null ? List.of() : List.of(Value.of(document), result(), by == NO_ORDER ? Value.Null.NULL : key);
    }

    @Override
    public void merge(List<Value> state) {
        int number = (int) state.getFirst().number();
        int order = compare(state.getLast());
        if (order < 0 || (order == 0 && number < document)) {
            keep(number, state.get(1), state.getLast());
        }
    }

    @Override
    public Value result() {
        return first == null ? Value.Null.NULL : first;
    }
}
