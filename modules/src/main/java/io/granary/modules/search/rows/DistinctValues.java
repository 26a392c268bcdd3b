package io.granary.modules.search.rows;

import io.granary.modules.search.expression.Value;
import io.granary.slots.command.RowMemory;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** The reducer TOLIST: all different values. */
final class DistinctValues implements Reducer {

    /** The heap that an entry of the set needs besides the value. */
    private static final int ENTRY_BYTES = 56;

    private final int column;
    private final RowMemory memory;
    private final Set<Value> values = new LinkedHashSet<>();

    DistinctValues(int column, RowMemory memory) {
        this.column = column;
        this.memory = memory;
    }

    @Override
    public void add(Row row) {
        row.forEach(column, this::add);
    }

    private void add(Value value) {
        if (values.add(value)) {
            memory.take(ENTRY_BYTES + Row.bytes(value));
        }
    }

    @Override
    public Value result() {
        return new Value.Items(List.copyOf(values));
    }
}
