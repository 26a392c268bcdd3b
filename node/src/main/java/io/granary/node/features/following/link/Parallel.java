package io.granary.node.features.following.link;

import io.granary.node.fault.Faults;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;

/** Runs one step at several servers in parallel. */
public final class Parallel {

    public interface Step<T> {
        void take(T server) throws IOException;
    }

    private Parallel() {}

    /** Returns when all steps have ended, and throws the first failure. A bug in a step is reported, and counts as a failure. */
    public static <T> void atEach(List<T> servers, Faults faults, Step<T> step) throws IOException {
        List<FutureTask<@Nullable Void>> tasks = servers.stream().map(server -> new FutureTask<@Nullable Void>(() -> {
            step.take(server);
            return null;
        })).toList();
        tasks.forEach(task -> faults.threads().startVirtual("follow-step", task));
        Throwable first = null;
        for (FutureTask<@Nullable Void> task : tasks) {
            try {
                task.get();
            } catch (ExecutionException failed) {
                Throwable cause = Objects.requireNonNullElse(failed.getCause(), failed);
                if (!(cause instanceof IOException)) {
                    faults.report("a step of a take-over", cause);
                }
                first = first == null ? cause : first;
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
                throw new IOException("interrupted", interrupted);
            }
        }
        if (first != null) {
            throw new IOException(String.valueOf(first.getMessage()), first);
        }
    }
}
