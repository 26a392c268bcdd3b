package io.granary.modules.search.rows;

import io.granary.modules.search.expression.Value;
import io.granary.slots.command.RowMemory;
import java.nio.ByteBuffer;
import java.nio.DoubleBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** The reducer QUANTILE: the number below which a given share of the numbers lies. It keeps all numbers, and so is exact. */
final class Quantile implements Mergeable {

    private static final int FIRST_ROOM = 8;

    /** A state consists of texts with the bytes of so many numbers. */
    private static final int NUMBERS_OF_TEXT = 4096;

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
        if (value != null && !Double.isNaN(value.number())) {
            add(value.number());
        }
    }

    private void add(double number) {
        if (count == numbers.length) {
            memory.take((long) count * Double.BYTES);
            numbers = Arrays.copyOf(numbers, 2 * count);
        }
        numbers[count++] = number;
    }

    @Override
    public List<Value> state() {
        memory.take((long) count * Double.BYTES);
        List<Value> texts = new ArrayList<>();
        for (int first = 0; first < count; first += NUMBERS_OF_TEXT) {
            int length = Math.min(NUMBERS_OF_TEXT, count - first);
            byte[] bytes = new byte[length * Double.BYTES];
            ByteBuffer.wrap(bytes).asDoubleBuffer().put(numbers, first, length);
            texts.add(Value.of(new String(bytes, StandardCharsets.ISO_8859_1)));
        }
        return texts;
    }

    @Override
    public void merge(List<Value> state) {
        for (Value text : state) {
            DoubleBuffer added = ByteBuffer.wrap(text.text().getBytes(StandardCharsets.ISO_8859_1)).asDoubleBuffer();
            while (added.hasRemaining()) {
                add(added.get());
            }
        }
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
