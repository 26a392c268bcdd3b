package io.granary.modules.search.rows;

import io.granary.modules.search.expression.Value;
import io.granary.slots.command.RowMemory;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The reducer COLLECT: rows of the group, each with some of its fields. */
final class Collected implements Reducer {

    /** The heap that a row needs here besides its content. */
    private static final int ENTRY_BYTES = 16;

    /** So many rows more than wanted are kept before they are sorted. */
    private static final int SPARE_ROWS = 64;

    /**
     * What a client wants.
     *
     * @param fields   the columns by their names; null for all columns
     * @param columns  all columns of the rows
     * @param distinct whether rows with the same fields count once
     * @param keys     the order; empty for that of the rows
     */
    record Wanted(
            @Nullable Map<String, Integer> fields, Columns columns, boolean distinct, List<Sorting.Key> keys, long offset, long count) {

        private Value.Pairs project(Row row) {
            Map<String, Value> projected = new LinkedHashMap<>();
            if (fields == null) {
                for (int i = 0; i < columns.names().size(); i++) {
                    put(projected, columns.names().get(i), row.get(i));
                }
                row.others().forEach(projected::putIfAbsent);
            } else {
                fields.forEach((name, column) -> put(projected, name, row.get(column)));
            }
            return new Value.Pairs(projected);
        }

        private static void put(Map<String, Value> fields, String name, @Nullable Value value) {
            if (value != null && Columns.isShown(name)) {
                fields.put(name, value);
            }
        }
    }

    private final Wanted wanted;
    private final RowMemory memory;
    private List<Row> rows = new ArrayList<>();

    Collected(Wanted wanted, RowMemory memory) {
        this.wanted = wanted;
        this.memory = memory;
    }

    @Override
    public void add(Row row) {
        memory.take(ENTRY_BYTES + row.bytes());
        rows.add(row);
        if (rows.size() > 2 * (wanted.offset + wanted.count) + SPARE_ROWS) {
            choose();
        }
    }

    /** Sorts the rows, and keeps those that can be in the result. */
    private void choose() {
        rows.sort((one, other) -> Sorting.compare(wanted.keys, one, other));
        Set<Value> seen = new HashSet<>();
        List<Row> kept = new ArrayList<>();
        for (Row row : rows) {
            if (kept.size() < wanted.offset + wanted.count && (!wanted.distinct || seen.add(wanted.project(row)))) {
                kept.add(row);
            } else {
                memory.give(ENTRY_BYTES + row.bytes());
            }
        }
        rows = kept;
    }

    @Override
    public Value result() {
        choose();
        return new Value.Items(rows.stream().skip(wanted.offset).<Value>map(wanted::project).toList());
    }
}
