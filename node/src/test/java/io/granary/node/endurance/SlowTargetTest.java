package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.JvmNode;
import java.time.Duration;
import org.junit.jupiter.api.Tag;

/** The source of a move repeats its question until the target answers quickly. */
@Tag("system")
class SlowTargetTest {

    private static final int SYNC_MS = 200;
    private static final String PAUSED = "-> failover-paused";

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

    @Simulated
    void aTargetThatMissesTheFirstPauseGetsALongerOne() {
        try (DurableCluster cluster = new DurableCluster(60_000)) {
            cluster.awaitCountedReplicas();
            assertThat(cluster.p1.ask("SET", "{b}", "1")).isEqualTo("OK");
            // so the target stalls before it gets the question
            cluster.p2.host().delayMs(3);

            cluster.moveUntil(cluster.p2, PAUSED);
            stall(cluster.p2, 1500);
            Simulation.awaitLogged(PAUSED, Simulation.lines().size());
            stall(cluster.p2, 1500);

            cluster.await("the slot has moved", () -> cluster.p2.ask("GET", "{b}").equals("1"));
            assertThat(Simulation.lines()).filteredOn(line -> line.text().contains(PAUSED)).hasSize(2);
        }
    }

    @Simulated
    void aMoveFailsIfTheDiskOfItsTargetNeedsOverTenSeconds() {
        try (DurableCluster cluster = new DurableCluster(60_000)) {
            cluster.awaitCountedReplicas();
            assertThat(cluster.p1.ask("SET", "{b}", "1")).isEqualTo("OK");
            cluster.p2.disk().syncMs(11_000);

            cluster.moveUntil(cluster.p2, "The data are not safe at the target in time");

            assertThat(cluster.p1.ask("INCR", "{b}")).isEqualTo("2");
        }
    }

    /** Each round takes 640 ms, so further ones would not make the pause shorter. */
    @Simulated
    void aMoveEndsAlthoughNoRoundIsQuick() {
        try (DurableCluster cluster = new DurableCluster(60_000)) {
            cluster.awaitCountedReplicas();
            assertThat(cluster.p1.ask("SET", "{b}", "1")).isEqualTo("OK");
            cluster.p2.host().delayMs(320);
            assertThat(cluster.beginsMoveTo(cluster.p2)).isTrue();

            await().atMost(Duration.ofSeconds(15)).until(() -> cluster.p2.view().isMine(DurableCluster.SLOT));
            cluster.p2.host().delayMs(0);
            cluster.await("the key has moved", () -> cluster.p2.ask("GET", "{b}").equals("1"));
        }
    }

    private static void stall(JvmNode node, int ms) {
        assertThat(node.host().pause()).isTrue();
        Pause.ms(ms);
        node.host().resume();
    }
}
