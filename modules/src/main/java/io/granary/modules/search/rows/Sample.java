package io.granary.modules.search.rows;

import io.granary.modules.search.expression.Value;
import io.granary.slots.command.RowMemory;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/** The reducer RANDOM_SAMPLE. Each value has the same chance to be chosen (Vitter's algorithm R). */
final class Sample implements Mergeable {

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
    public List<Value> state() {
        return Stream.concat(Stream.of(Value.of((double) seen)), chosen.stream()).toList();
    }

    /** Draws from the two samples in proportion to the values that each one stands for. The caller has the heap for the state. */
    @Override
    public void merge(List<Value> state) {
        List<Value> own = new ArrayList<>(chosen);
        List<Value> others = new ArrayList<>(state.subList(1, state.size()));
        long ownLeft = seen;
        seen += (long) state.getFirst().number();
        chosen.clear();
        for (long left = seen; left > 0 && chosen.size() < wanted; left--) {
            boolean isOwn = random.nextLong(left) < ownLeft;
            List<Value> from = isOwn ? own : others;
            chosen.add(from.remove(random.nextInt(from.size())));
            ownLeft -= isOwn ? 1 : 0;
        }
    }

    @Override
    public Value result() {
        return new Value.Items(chosen);
    }
}
