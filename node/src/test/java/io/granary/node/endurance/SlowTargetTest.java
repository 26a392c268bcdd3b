package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import java.time.Duration;
import org.junit.jupiter.api.Tag;

/** The source of a move repeats its question until the target answers quickly. */
@Tag("system")
class SlowTargetTest {

    private static final int SYNC_MS = 200;

    /** The target's questions to its replicas extend its log. They alone must not make each round wait for the disk. */
    @Simulated
    void aMoveToASlowDiskEndsSoonAfterTheLastWrite() {
        try (DurableCluster cluster = new DurableCluster(5000)) {
            cluster.awaitCountedReplicas();
            cluster.p2.disk().syncMs(SYNC_MS);
            // each round arrives when the next sync has begun
            cluster.p1.host().delayMs(10);
            assertThat(cluster.p1.ask("SET", "{b}", "1")).isEqualTo("OK");
            assertThat(cluster.beginsMoveTo(cluster.p2)).isTrue();
            for (int i = 0; i < 10; i++) {
                assertThat(cluster.p2.ask("SET", "{c}", "1")).isEqualTo("OK");
            }
            long lastWriteNanos = Simulation.nowNanos();
            cluster.await("the slot has moved", () -> cluster.p2.view().isMine(DurableCluster.SLOT));
            assertThat(Duration.ofNanos(Simulation.nowNanos() - lastWriteNanos)).isLessThan(Duration.ofMillis(25 * SYNC_MS));
        }
    }
}
