package io.granary.modules.search.rows;

import io.granary.modules.search.expression.Value;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The reducers SUM, MIN, MAX, AVG and STDDEV. They ignore values that are no numbers. Without any number, MIN is inf, MAX is -inf, and the
 * others are 0.
 */
final class Statistics implements Reducer {

    private final int column;
    private final boolean merges;
    private final Function<Statistics, Value> result;

    /** No result depends on it, but it is the first of the seven {@link #figures} that other nodes expect. */
    private long rows;
    private long numbers;
    private double sum;
    private double min = Double.POSITIVE_INFINITY;
    private double max = Double.NEGATIVE_INFINITY;
    /** Welford's method needs no second pass, and is exact for numbers that are close to each other. */
    private double mean;
    private double squares;

    /** @param merges whether the values are the {@link #figures} of other nodes */
    Statistics(int column, boolean merges, Function<Statistics, Value> result) {
        this.column = column;
        this.merges = merges;
        this.result = result;
    }

    @Override
    public void add(Row row) {
        if (merges) {
            merge(row.get(column));
            return;
        }
        rows++;
        row.forEach(column, this::add);
    }

    private void add(Value value) {
        if (!value.isNumber()) {
            return;
        }
        double number = value.number();
        numbers++;
        sum += number;
        min = Math.min(min, number);
        max = Math.max(max, number);
        double distance = number - mean;
        mean += distance / numbers;
        squares += distance * (number - mean);
    }

    @Override
    public Value result() {
        return result.apply(this);
    }

    /** What another node needs to merge these statistics with others. */
    Value figures() {
        return new Value.Items(List.of(
                Value.of((double) rows), Value.of((double) numbers), Value.of(sum), Value.of(min), Value.of(max), Value.of(mean),
                Value.of(squares)));
    }

    /** The method of Chan, Golub and LeVeque. */
    private void merge(@Nullable Value value) {
        if (!(value instanceof Value.Items(List<Value> figures)) || figures.size() != 7) {
            return;
        }
        double added = figures.get(1).number();
        rows += (long) figures.getFirst().number();
        if (added == 0) {
            return;
        }
        double distance = figures.get(5).number() - mean;
        squares += figures.get(6).number() + distance * distance * numbers * added / (numbers + added);
        mean += distance * added / (numbers + added);
        numbers += (long) added;
        sum += figures.get(2).number();
        min = Math.min(min, figures.get(3).number());
        max = Math.max(max, figures.get(4).number());
    }

    double sum() {
        return sum;
    }

    double min() {
        return min;
    }

    double max() {
        return max;
    }

    double average() {
        return numbers == 0 ? 0 : sum / numbers;
    }

    /** The standard deviation of a sample. */
    double deviation() {
        return numbers < 2 ? 0 : Math.sqrt(squares / (numbers - 1));
    }
}
