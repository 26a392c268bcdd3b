package io.granary.modules.search.rows;

import io.granary.modules.search.expression.Value;
import io.granary.slots.command.RowMemory;
import io.granary.slots.keyspace.HeapShare;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The rows of one node, for the node that merges them with those of others. */
public final class NodeRows {

    /** Receives the rows. */
    @FunctionalInterface
    public interface Taker {

        /** @param document the number of the document; it has no meaning for a group */
        void take(int document, List<@Nullable Value> values);
    }

    private NodeRows() {}

    public static List<String> names(Step.GroupBy groupBy) {
        List<String> names = new ArrayList<>(groupBy.names());
        groupBy.reductions().forEach(reduction -> names.add(reduction.name()));
        return names;
    }

    /**
     * Runs steps to their end. Returns the number of documents that were read and have passed the filters.
     *
     * @param pause called now and then. It ends the work if it throws an exception
     */
    public static long read(List<Step> steps, Documents documents, HeapShare share, RandomGenerator random, Runnable pause, Taker taker) {
        try (RowMemory memory = new RowMemory(share)) {
            Run run = new Run(memory, random);
            Pipeline pipeline = new Pipeline(steps, documents, run);
            memory.take(documents.bytes());
            boolean more = true;
            while (more) {
                run.proceed(random);
                for (Row row = pipeline.next(); row != null; row = pipeline.next()) {
                    List<@Nullable Value> values = new ArrayList<>();
                    for (int column = 0; column < pipeline.names().size(); column++) {
                        values.add(row.get(column));
                    }
                    taker.take(row.document, values);
                }
                more = run.isPaused();
                if (more) {
                    pause.run();
                }
            }
            return run.count;
        }
    }
}
