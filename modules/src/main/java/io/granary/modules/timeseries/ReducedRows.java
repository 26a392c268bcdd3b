package io.granary.modules.timeseries;

import io.granary.modules.timeseries.storage.Accumulator;
import io.granary.modules.timeseries.storage.Aggregator;
import java.util.List;
import java.util.function.IntConsumer;

/**
 * The reducer of {@code GROUPBY}, applied to the samples that some series have at each timestamp. The columns of a row are the words of the
 * reducer's state and whether it has samples, so that a later step can continue with further series.
 */
final class ReducedRows implements Rows {

    private final List<? extends Rows> inputs;
    private final boolean continues;
    private final Aggregator aggregator;
    private final MergedRows merged;
    private final IntConsumer add = this::add;
    private Accumulator reducer;

    /** @param continues whether the first input has the rows of an earlier step */
    ReducedRows(List<? extends Rows> inputs, boolean continues, Aggregator aggregator, boolean reverse) {
        this.inputs = inputs;
        this.continues = continues;
        this.aggregator = aggregator;
        merged = new MergedRows(inputs, reverse);
        reducer = new Accumulator(aggregator, false);
    }

    @Override
    public boolean next() {
        reducer.begin(0, 0);
        return merged.next(add);
    }

    private void add(int index) {
        Rows input = inputs.get(index);
        if (index > 0 || !continues) {
            reducer.add(0, input.value(0));
            return;
        }
        long[] state = reducer.state();
        for (int word = 0; word < state.length; word++) {
            state[word] = Double.doubleToLongBits(input.value(word));
        }
        reducer = new Accumulator(aggregator, state, input.value(state.length) != 0);
    }

    /** The value that the client gets if no further series follow. */
    double result() {
        return reducer.hasSamples() ? reducer.result() : aggregator.counts() ? 0 : Double.NaN;
    }

    @Override
    public long timestamp() {
        return merged.timestamp();
    }

    @Override
    public int columns() {
        return aggregator.stateWords() + 1;
    }

    @Override
    public double value(int column) {
        if (column == aggregator.stateWords()) {
            return reducer.hasSamples() ? 1 : 0;
        }
        return Double.longBitsToDouble(reducer.state()[column]);
    }
}
