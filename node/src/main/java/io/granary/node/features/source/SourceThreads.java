package io.granary.node.features.source;

import io.granary.node.dispatch.BackgroundCommands;
import io.granary.node.fault.Faults;
import io.granary.node.fault.NodeThreads;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The threads that work for sources: a virtual one for each request to a source, and one of the system that changes the data. Tasks
 * that come after the end are dropped.
 */
final class SourceThreads implements AutoCloseable {

    private final ExecutorService asking;
    private final ScheduledThreadPoolExecutor storing;
    private final BackgroundCommands commands;

    SourceThreads(BackgroundCommands commands, Faults faults) {
        this.commands = commands;
        asking = faults.threads().virtual("source-");
        storing = faults.threads().scheduler("sources");
        storing.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    /** Runs a task that waits for a source. */
    void ask(Runnable task) {
        // a node that stops disconnects its clients, so none waits for a dropped task
        NodeThreads.executeOrDrop(asking, task);
    }

    /** Runs a task that changes the data. */
    void store(Consumer<BackgroundCommands> task) {
        storeAfter(0, task);
    }

    /** Runs a task that reads or changes the data, and waits for its result. After the end it fails. */
    <T> T compute(Function<BackgroundCommands, T> task) throws InterruptedException {
        CompletableFuture<T> result = new CompletableFuture<>();
        if (storing.isShutdown()) {
            result.completeExceptionally(new RejectedExecutionException("the node stops"));
        }
        store(own -> {
            try {
                result.complete(task.apply(own));
            } catch (RuntimeException | Error fault) {
                result.completeExceptionally(fault);
                throw fault;
            }
        });
        try {
            return result.get();
        } catch (ExecutionException failure) {
            throw new IllegalStateException(failure.getCause());
        }
    }

    void storeAfter(long delayMs, Consumer<BackgroundCommands> task) {
        try {
            storing.schedule(() -> task.accept(commands), delayMs, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException _) {
            // the node stops, and its clients are disconnected
        }
    }

    /** Ends all threads. No task uses the data afterwards. */
    @Override
    public void close() {
        asking.shutdownNow();
        storing.shutdown();
        boolean interrupted = false;
        try {
            while (!storing.awaitTermination(1, TimeUnit.SECONDS)) {
                // a step takes less than a millisecond, or as long as a script that holds the lock
            }
        } catch (InterruptedException _) {
            interrupted = true;
        }
        commands.close();
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
