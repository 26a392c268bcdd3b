package io.granary.modules.timeseries;

import io.granary.modules.timeseries.storage.FieldReader;
import io.granary.slots.command.NameFilter;
import io.granary.slots.command.RowMemory;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Visits the results of searches in the order of their keys, by a k-way merge of {@link ResultRuns} and single results. */
final class SortedResults {

    /** About the heap for an {@link Input} beside its key. */
    private static final int INPUT_BYTES = 160;

    /** A key that has moved during the query has two results, of which the later one is the newer one. */
    private static final Comparator<Input> ORDER =
            Comparator.<Input, String>comparing(input -> input.key).thenComparingInt(input -> -input.position);

    private SortedResults() {}

    /** A run or a single result, with its current result. */
    private static final class Input {

        private final int position;
        private @Nullable FieldReader run;
        private int left;
        private String key = "";
        private List<byte[]> result;

        Input(int position, List<byte[]> pieces) {
            this.position = position;
            result = pieces;
            if (pieces.getFirst()[0] == FoundSeries.RUN) {
                run = FoundSeries.afterFlag(pieces.getFirst());
                left = run.count();
                advance();
            } else {
                key = FoundSeries.keyOf(pieces);
            }
        }

        /** Returns false after the last result. */
        boolean advance() {
            if (run == null || left == 0) {
                return false;
            }
            left--;
            result = List.of(run.bytes());
            key = FoundSeries.keyOf(result);
            return true;
        }
    }

    /**
     * @param pieces those of each {@link FoundSeries} follow each other
     * @param readable the keys that the client may read; a node of version 0.7.0 also sends the others
     * @param visitor gets each key once, with the pieces of its result
     */
    static void forEach(List<byte[]> pieces, NameFilter readable, RowMemory memory, BiConsumer<String, List<byte[]>> visitor) {
        PriorityQueue<Input> waiting = new PriorityQueue<>(ORDER);
        for (int end = 0; end < pieces.size(); ) {
            int first = end++;
            while (end < pieces.size() && !FoundSeries.isFirst(pieces.get(end))) {
                end++;
            }
            Input input = new Input(first, pieces.subList(first, end));
            memory.take((long) INPUT_BYTES + input.key.length());
            waiting.add(input);
        }
        String previous = null;
        while (!waiting.isEmpty()) {
            Input input = waiting.remove();
            if (!input.key.equals(previous) && readable.matches(input.key)) {
                visitor.accept(input.key, input.result);
            }
            previous = input.key;
            if (input.advance()) {
                waiting.add(input);
            }
        }
    }
}
