package io.granary.modules.timeseries;

import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.IntConsumer;

/** The rows of several series, joined by timestamp. */
final class MergedRows {

    private final List<? extends Rows> inputs;

    /** The indexes of the inputs that are at a row which has not been visited. */
    private final PriorityQueue<Integer> waiting;

    private long timestamp;

    MergedRows(List<? extends Rows> inputs, boolean reverse) {
        this.inputs = inputs;
        Comparator<Integer> byTime = Comparator.comparingLong(input -> inputs.get(input).timestamp());
        waiting = new PriorityQueue<>((reverse ? byTime.reversed() : byTime).thenComparingInt(input -> input));
        for (int input = 0; input < inputs.size(); input++) {
            advance(input);
        }
    }

    private void advance(int input) {
        if (inputs.get(input).next()) {
            waiting.add(input);
        }
    }

    /** Moves to the next timestamp, and visits the indexes of the inputs that have it. Returns false if there is none. */
    boolean next(IntConsumer visitor) {
        if (waiting.isEmpty()) {
            return false;
        }
        timestamp = inputs.get(waiting.element()).timestamp();
        while (!waiting.isEmpty() && inputs.get(waiting.element()).timestamp() == timestamp) {
            int input = waiting.remove();
            visitor.accept(input);
            advance(input);
        }
        return true;
    }

    long timestamp() {
        return timestamp;
    }
}
