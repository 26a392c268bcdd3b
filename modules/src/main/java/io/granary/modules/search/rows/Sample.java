package io.granary.modules.search.rows;

import io.granary.modules.search.expression.Value;
import io.granary.slots.command.RowMemory;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/** The reducer RANDOM_SAMPLE. Each value has the same chance to be chosen (Vitter's algorithm R). */
final class Sample implements Reducer {

    private final int column;
    private final int wanted;
    private final RowMemory memory;
    private final RandomGenerator random;
    private final List<Value> chosen = new ArrayList<>();
    private long seen;

    Sample(int column, int wanted, RowMemory memory, RandomGenerator random) {
        this.column = column;
        this.wanted = wanted;
        this.memory = memory;
        this.random = random;
    }

    @Override
    public void add(Row row) {
        Value value = row.get(column);
        if (value == null) {
            return;
        }
        seen++;
        if (chosen.size() < wanted) {
            memory.take(Row.bytes(value));
            chosen.add(value);
            return;
        }
        long place = random.nextLong(seen);
        if (place < wanted) {
            memory.take(Row.bytes(value));
            memory.give(Row.bytes(chosen.set((int) place, value)));
        }
    }

    @Override
    public Value result() {
        return new Value.Items(chosen);
    }
}
