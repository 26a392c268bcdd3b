package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.ClusterPlan;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.JvmCluster;
import io.granary.node.trial.JvmNode;
import io.granary.slots.kit.Connection;

/** A replica that loses its power closes no connection. So its primary may still have the old link when the replica returns. */
class ReturningReplicaTest {

    private static final int SYNC_MS = 10_000;

    /** Until the first acknowledgement after a snapshot, the primary sends nothing. So the replica's machine does not reset the link. */
    @Simulated
    void theWriteQuorumCountsOnlyTheLatestLinkOfAReplica() {
        ClusterPlan plan = ClusterPlan.of(1, 1, "--logfile", "log");
        try (JvmCluster cluster = JvmCluster.start(plan); Connection client = Connection.raw(cluster.node(0).port())) {
            JvmNode replica = cluster.node(1);
            replica.kill(false);
            int restart = Simulation.lines().size();
            replica.start();
            Simulation.awaitLogged("Starting BGSAVE for SYNC", restart, SYNC_MS);
            cluster.cutOneWay(replica.port(), cluster.node(0).port());
            await().until(replica::isInSync);

            replica.kill(true);
            cluster.heal(replica.port(), cluster.node(0).port());
            replica.start();

            await().untilAsserted(
                    () -> assertThat(client.cli("INFO", "replication")).contains("connected_slaves:1", "write_quorum_replicas:1"));
            assertThat(client.cli("SET", "key", "value")).isEqualTo("OK");
        }
    }
}
