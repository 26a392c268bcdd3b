package io.granary.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.LateClock;
import io.granary.node.simulation.Simulated;
import io.granary.node.system.Clock;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How often the bus of an idle node ticks. */
final class IdleBusTest {

    /** So long that moving the clock does not look like a stalled process. */
    private static final long NODE_TIMEOUT_MS = 60_000;

    private static final long CALM_AFTER_MS = 6000;
    private static final long TICK_MS = 100;

    /** Counts the ticks, and says whether clients write. */
    private static final class CountedTicks extends LoneReplication {

        private final AtomicInteger ticks = new AtomicInteger();
        private volatile boolean used;
        private Runnable writeWaits = () -> { };

        @Override
        public void onLeaseNeeded(Runnable told) {
            writeWaits = told;
        }

        @Override
        public boolean takeLeaseUse() {
            return used;
        }

        @Override
        public void patience(long ms) {
            ticks.incrementAndGet();
        }
    }

    @TempDir
    Path directory;

    private static void awaitCalm(CountedTicks replication) {
        AtomicInteger seen = new AtomicInteger(-1);
        await().during(Duration.ofMillis(4 * TICK_MS)).until(() -> {
            int now = replication.ticks.get();
            return seen.getAndSet(now) == now;
        });
    }

    /** A write during the rest of the lease is noticed by a tick, which then has to schedule the next one earlier. */
    @Simulated
    @Tag("system")
    void theBusTicksNoFasterAfterEachRest() throws IOException {
        LateClock clock = new LateClock();
        CountedTicks replication = new CountedTicks();
        try (BusNode node = BusNode.start(directory, NodePorts.next(), NODE_TIMEOUT_MS, clock, replication)) {
            node.addSlots(0, 16383);
            await().until(() -> node.isHealthyWith(1));
            for (int rest = 0; rest < 3; rest++) {
                replication.used = false;
                clock.advance(CALM_AFTER_MS);
                awaitCalm(replication);
                replication.used = true;
                int before = replication.ticks.get();
                await().until(() -> replication.ticks.get() > before + 1);
            }
            long begunNanos = System.nanoTime();
            int before = replication.ticks.get();
            await().until(() -> replication.ticks.get() >= before + 20);
            assertThat(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begunNanos)).isGreaterThan(19 * TICK_MS - TICK_MS / 2);
        }
    }

    /** The bus of a stopping node ends before its clients do. */
    @Test
    void aWriteMayWaitForTheLeaseWhenTheBusHasEnded() throws IOException {
        CountedTicks replication = new CountedTicks();
        BusNode.start(directory, NodePorts.next(), NODE_TIMEOUT_MS, Clock.SYSTEM, replication).close();
        assertThatCode(replication.writeWaits::run).doesNotThrowAnyException();
    }
}
