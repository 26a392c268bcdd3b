package io.granary.tools.cluster;

import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Gatherers;

/** Runs tasks in parallel, and returns after all of them have ended. */
public final class Together {

    /** A task that may fail with an I/O error. */
    public interface Task {
        void run() throws IOException;
    }

    private Together() {}

    /** Applies a function to all items in parallel. Returns the results in the order of the items. */
    static <T, R> List<R> map(Collection<T> items, Function<T, R> function) {
        return items.stream().gather(Gatherers.mapConcurrent(Integer.MAX_VALUE, function)).toList();
    }

    /** Runs the tasks. The first failure tells the other tasks to stop, and is thrown after they have ended. */
    public static void run(List<Task> tasks, StopSign stop) throws IOException {
        Throwable first = map(tasks, task -> attempt(task, stop)).stream().flatMap(Optional::stream).findFirst().orElse(null);
        switch (first) {
            case null -> { }
            case RuntimeException defect -> throw defect;
            case Error fault -> throw fault;
            default -> throw (IOException) first;
        }
    }

    /** Runs a task, and returns its failure. */
    private static Optional<Throwable> attempt(Task task, StopSign stop) {
        try {
            task.run();
            return Optional.empty();
        } catch (IOException | RuntimeException | Error failure) {
            stop.set();
            return Optional.of(failure);
        }
    }
}
