package io.granary.tools.trial;

import com.google.common.util.concurrent.Futures;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.trial.FrameworkQueue.Outcome;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Compares accepted with finished jobs across an event, during which each framework has a backlog and goes on enqueuing. */
final class JobOracle implements AutoCloseable {

    /** The default persistence, which {@link TrialCluster} would turn off. SIGTERM is a planned operation. */
    static final List<String> DIRECTIVES = List.of("--appendonly", "yes", "--shutdown-on-sigterm", "failover");

    private static final int TOP_UP_MS = 50;

    private final Map<JobFramework, FrameworkQueue> queues = new EnumMap<>(JobFramework.class);
    private final WatchedServer server;

    JobOracle(WatchedServer server) {
        this.server = server;
    }

    /** @param entrance the standalone port for all workers and producers; null if they ask the Sentinels for the primary */
    void start(Path directory, @Nullable Address entrance, JobFramework... frameworks) throws IOException {
        server.awaitSettled();
        for (JobFramework framework : frameworks) {
            queues.put(framework, new FrameworkQueue(framework, server, entrance, directory.resolve(framework.name())));
        }
    }

    /** Fails if a worker exits, or takes no more jobs. */
    Map<JobFramework, Outcome> observe(Deadline.Step event) throws IOException {
        Semaphore filled = new Semaphore(0);
        AtomicBoolean over = new AtomicBoolean();
        Map<JobFramework, Future<Outcome>> running = new EnumMap<>(JobFramework.class);
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            queues.forEach((framework, queue) -> running.put(framework, threads.submit(() -> keepBusy(queue, filled, over))));
            filled.acquireUninterruptibly(queues.size());
            try {
                event.take();
                server.awaitSettled();
            } finally {
                over.set(true);
            }
        }
        Map<JobFramework, Outcome> outcomes = new EnumMap<>(JobFramework.class);
        running.forEach((framework, outcome) -> outcomes.put(framework, Futures.getUnchecked(outcome)));
        return outcomes;
    }

    private static Outcome keepBusy(FrameworkQueue queue, Semaphore filled, AtomicBoolean over) throws IOException {
        try {
            queue.fill();
        } finally {
            filled.release();
        }
        while (!over.get()) {
            queue.topUp();
            Deadline.pause(TOP_UP_MS);
        }
        return queue.drain();
    }

    @Override
    public void close() throws IOException {
        for (FrameworkQueue queue : queues.values()) {
            queue.close();
        }
    }
}
