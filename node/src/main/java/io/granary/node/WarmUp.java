package io.granary.node;

import io.granary.node.config.Configuration;
import io.granary.node.log.NodeLog;
import io.granary.node.priority.ThreadPriority;
import io.granary.node.process.StartFailure;
import io.granary.node.system.Machine;
import java.io.IOException;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * Makes the JVM of a replica compile the code that serves clients, so that the replica is fast when it takes over. A replica only applies
 * the stream of its primary, which is other code. So once in the life of the process, a background thread plays a {@link ScratchLoad}.
 */
final class WarmUp {

    /** The scratch node needs a part of these. A full heap or a full container would end the real node. */
    private static final long HEAP_BYTES = 32 << 20;
    private static final long MEMORY_BYTES = 64 << 20;

    private final Configuration configuration;
    private final NodeLog log;
    private final BooleanSupplier wanted;

    /** @param wanted whether the node is a replica that has its data, and does not shut down */
    WarmUp(Configuration configuration, NodeLog log, BooleanSupplier wanted) {
        this.configuration = configuration;
        this.log = log;
        this.wanted = wanted;
    }

    /** Starts the thread that waits for the time of the warm-up, unless the warm-up is turned off. */
    void schedule() {
        Duration delay = Duration.ofSeconds(configuration.number("replica-warmup-delay").value());
        if (delay.isPositive()) {
            Thread.ofPlatform().daemon().name("warm-up").start(() -> runAfter(delay));
        }
    }

    private void runAfter(Duration delay) {
        try {
            do {
                while (!wanted.getAsBoolean()) {
                    Thread.sleep(delay.dividedBy(10));
                }
                Thread.sleep(delay);
            } while (!wanted.getAsBoolean() || !hasRoom());
            // the threads of the scratch node inherit the priority
            ThreadPriority.BACKGROUND.take();
            log.notice("Warming up the code that serves clients");
            ScratchLoad.play(configuration, wanted);
        } catch (IOException | StartFailure | InterruptedException | RuntimeException failure) {
            log.warning("The warm-up has failed, so the first clients after a failover may wait longer: " + failure);
        }
    }

    private static boolean hasRoom() {
        Runtime heap = Runtime.getRuntime();
        return heap.maxMemory() - heap.totalMemory() + heap.freeMemory() >= HEAP_BYTES && Machine.availableBytes() >= MEMORY_BYTES;
    }
}
