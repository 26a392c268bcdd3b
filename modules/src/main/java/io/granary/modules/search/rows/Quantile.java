package io.granary.modules.search.rows;

import io.granary.modules.search.expression.Value;
import io.granary.slots.command.RowMemory;
import java.util.Arrays;

/** The reducer QUANTILE: the number below which a given share of the numbers lies. It keeps all numbers, and so is exact. */
final class Quantile implements Reducer {

    private static final int FIRST_ROOM = 8;

    private final int column;
    private final double share;
    private final RowMemory memory;
    private double[] numbers = new double[FIRST_ROOM];
    private int count;

    /** @param share between 0 and 1 */
    Quantile(int column, double share, RowMemory memory) {
        this.column = column;
        this.share = share;
        this.memory = memory;
    }

    @Override
    public void add(Row row) {
        Value value = row.get(column);
        if (value == null || Double.isNaN(value.number())) {
            return;
        }
        if (count == numbers.length) {
            memory.take((long) count * Double.BYTES);
            numbers = Arrays.copyOf(numbers, 2 * count);
        }
        numbers[count++] = value.number();
    }

    @Override
    public Value result() {
        if (count == 0) {
            return Value.of(0);
        }
        Arrays.sort(numbers, 0, count);
        return Value.of(numbers[Math.clamp((long) Math.ceil(share * count) - 1, 0, count - 1)]);
    }
}
