package io.granary.modules.search.rows;

import io.granary.modules.search.expression.Fields;
import io.granary.modules.search.expression.Value;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A row between two steps. The fields have the numbers of their {@link Columns}. */
final class Row implements Fields {

    /** The number of a row that belongs to no document, because it is a group. */
    static final int NO_DOCUMENT = -1;

    /** The heap that objects need besides their content. */
    private static final int ROW_BYTES = 48;
    private static final int FIELD_BYTES = 8;
    private static final int ENTRY_BYTES = 48;

    final int document;
    private final @Nullable Value[] values;
    /** What {@code LOAD *} has found. */
    private Map<String, Value> others = Map.of();

    Row(int document, int columns) {
        this.document = document;
        values = new Value[columns];
    }

    @Override
    public @Nullable Value get(int column) {
        return values[column];
    }

    /** Visits the value of a column. Of an array, visits each value in it. */
    void forEach(int column, Consumer<Value> visitor) {
        Value value = values[column];
        if (value instanceof Value.Items items) {
            items.values().forEach(visitor);
        } else if (value != null) {
            visitor.accept(value);
        }
    }

    void set(int column, @Nullable Value value) {
        values[column] = value;
    }

    Map<String, Value> others() {
        return others;
    }

    void others(Map<String, Value> found) {
        others = found;
    }

    /** The heap that the row occupies, approximately. */
    long bytes() {
        long bytes = ROW_BYTES + (long) values.length * FIELD_BYTES;
        for (Value value : values) {
            bytes += value == null ? 0 : bytes(value);
        }
        for (Map.Entry<String, Value> other : others.entrySet()) {
            bytes += ENTRY_BYTES + other.getKey().length() + bytes(other.getValue());
        }
        return bytes;
    }

    /** The heap that a value occupies, approximately. */
    static long bytes(Value value) {
        return switch (value) {
            case Value.Number _ -> 24;
            case Value.Text text -> 64 + text.text().length();
            case Value.Items items -> 40 + items.values().stream().mapToLong(each -> FIELD_BYTES + bytes(each)).sum();
            case Value.Pairs pairs -> 64 + pairs.fields().values().stream().mapToLong(each -> ENTRY_BYTES + bytes(each)).sum();
            case Value.Json json -> 64 + json.text().length() + bytes(json.first());
            case Value.Null _ -> 0;
        };
    }
}
