package io.granary.modules.search.rows;

import io.granary.modules.search.expression.Value;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The step GROUPBY. It reads all rows, and then returns a row for each group in the order in which the groups were found. */
final class Groups implements Rows {

    /** The heap that a group and one of its reducers need besides their content. */
    private static final int GROUP_BYTES = 150;
    private static final int REDUCER_BYTES = 100;

    private final Rows source;
    private final Run run;
    private final int[] columns;
    private final List<Supplier<Reducer>> reducers;
    private final Columns results;
    private final Map<List<Value>, List<Reducer>> groups = new LinkedHashMap<>();
    private @Nullable Iterator<Map.Entry<List<Value>, List<Reducer>>> finished;

    /**
     * @param columns the fields whose values the rows of a group have in common
     * @param results the fields of the new rows: first those of the group, then one for each reducer, then those that later steps add
     */
    Groups(Rows source, Run run, int[] columns, List<Supplier<Reducer>> reducers, Columns results) {
        this.source = source;
        this.run = run;
        this.columns = columns;
        this.reducers = reducers;
        this.results = results;
    }

    long left() {
        return groups.size();
    }

    @Override
    public @Nullable Row next() {
        if (finished == null) {
            for (Row row = source.next(); row != null; row = source.next()) {
                add(row, 0, new Value[columns.length]);
            }
            if (run.isPaused()) {
                return null;
            }
            finished = groups.entrySet().iterator();
            run.count = groups.size();
        }
        if (!finished.hasNext()) {
            return null;
        }
        Map.Entry<List<Value>, List<Reducer>> group = finished.next();
        finished.remove();
        return row(group.getKey(), group.getValue());
    }

    /** Adds a row to its group. A row with a list belongs to the group of each element. */
    private void add(Row row, int index, Value[] key) {
        if (index == columns.length) {
            group(key).forEach(reducer -> reducer.add(row));
            return;
        }
        Value value = row.get(columns[index]);
        if (value instanceof Value.Items items) {
            for (Value each : items.values().isEmpty() ? List.<Value>of(Value.Null.NULL) : items.values()) {
                key[index] = each;
                add(row, index + 1, key);
            }
            return;
        }
        key[index] = value == null ? Value.Null.NULL : value;
        add(row, index + 1, key);
    }

    private List<Reducer> group(Value[] values) {
        List<Value> key = Arrays.asList(values);
        List<Reducer> known = groups.get(key);
        if (known != null) {
            return known;
        }
        run.memory.take(GROUP_BYTES + (long) reducers.size() * REDUCER_BYTES + Arrays.stream(values).mapToLong(Row::bytes).sum());
        List<Reducer> made = new ArrayList<>();
        reducers.forEach(each -> made.add(each.get()));
        groups.put(List.of(values), made);
        return made;
    }

    private Row row(List<Value> key, List<Reducer> reduced) {
        Row row = new Row(Row.NO_DOCUMENT, results.names().size());
        for (int i = 0; i < key.size(); i++) {
            row.set(i, key.get(i));
        }
        for (int i = 0; i < reduced.size(); i++) {
            row.set(key.size() + i, reduced.get(i).result());
        }
        return row;
    }
}
