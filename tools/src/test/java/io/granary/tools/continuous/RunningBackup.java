package io.granary.tools.continuous;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.system.Clock;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.StopSign;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;

/** A continuous backup on a thread of a simulated test. */
final class RunningBackup implements AutoCloseable {

    private static final int TIMEOUT_MS = 20_000;

    private final ContinuousBackup backup;
    private final StopSign stop = new StopSign();
    private final Queue<String> news = new ConcurrentLinkedQueue<>();
    private final AtomicLong setBackMs = new AtomicLong();
    private final CompletableFuture<Void> end = new CompletableFuture<>();

    RunningBackup(Path folder, List<Address> nodes) {
        backup = new ContinuousBackup(folder, nodes, Access.within(TIMEOUT_MS), null, this::tell, new Clock() {
            @Override
            public long unixMs() {
                return System.currentTimeMillis() - setBackMs.get();
            }

            @Override
            public long nanos() {
                return System.nanoTime();
            }
        });
        Thread.ofPlatform().name("continuous backup").start(this::run);
    }

    /** Returns when the first second can be restored. */
    static RunningBackup of(Path folder, Address node) {
        RunningBackup running = new RunningBackup(folder, List.of(node));
        running.awaitSecond(1);
        return running;
    }

    private void tell(String line) {
        System.out.println(line);
        news.add(line);
    }

    private void run() {
        try {
            backup.run(stop);
            end.complete(null);
        } catch (IOException | RuntimeException | Error failure) {
            end.completeExceptionally(failure);
        }
    }

    /** Waits until a second can be restored. */
    void awaitSecond(long second) {
        await().until(() -> backup.latest() >= second || end.isDone());
        assertThat(end).isNotCompletedExceptionally();
    }

    /** Sets the clock of the machine with the backup back. */
    void setClockBack(Duration duration) {
        setBackMs.addAndGet(duration.toMillis());
    }

    /** The lines for people. */
    Queue<String> news() {
        return news;
    }

    long latest() {
        return backup.latest();
    }

    @Override
    public void close() {
        stop.set();
        end.join();
    }
}
