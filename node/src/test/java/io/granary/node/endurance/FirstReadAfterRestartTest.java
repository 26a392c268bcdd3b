package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.trial.JvmNode;
import java.util.List;
import org.junit.jupiter.api.Tag;

@Tag("system")
class FirstReadAfterRestartTest {

    private static final int NODE_TIMEOUT_MS = 3000;
    /** The replica then connects some reads after its primary has begun to serve. */
    private static final int DELAY_MS = 20;
    private static final int READS_MAX = 10_000;

    /** Until the replica returns, its primary serves neither clients nor syncs. That time must not count as a delay of the replica. */
    @Simulated
    void waitsForAReplicaThatHasReturnedLate() {
        try (DurableCluster cluster = new DurableCluster(NODE_TIMEOUT_MS)) {
            JvmNode replica = cluster.newReplica("R1", cluster.p1);
            cluster.awaitCountedReplicas();
            assertThat(cluster.p1.ask("SET", "{b}", "value")).isEqualTo("OK");
            DurableCluster.failUnsynced(cluster.nodes());
            cluster.startAllBut(List.of(replica));
            Pause.ms(2 * NODE_TIMEOUT_MS);

            replica.host().delayMs(DELAY_MS);
            replica.start();

            assertThat(firstServedRead(cluster.p1, replica)).isEqualTo("value");
        }
    }

    /** Either node may become the primary. */
    private static String firstServedRead(JvmNode... shard) {
        for (int i = 0; i < READS_MAX; i++) {
            String reply = shard[i % shard.length].ask("GET", "{b}");
            if (!reply.matches("(LOADING|CLUSTERDOWN|MOVED) .*")) {
                return reply;
            }
            Pause.ms(1);
        }
        throw new AssertionError("no node serves the key");
    }
}
