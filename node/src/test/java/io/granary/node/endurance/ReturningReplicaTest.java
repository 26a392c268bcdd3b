package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.ClusterPlan;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.Machines;
import io.granary.slots.kit.Connection;

/** A replica that loses its power closes no connection. So its primary may still have the old link when the replica returns. */
class ReturningReplicaTest {

    private static final int SYNC_MS = 10_000;

    /** Until the first acknowledgement after a snapshot, the primary sends nothing. So the replica's machine does not reset the link. */
    @Simulated
    void theWriteQuorumCountsOnlyTheLatestLinkOfAReplica() {
        Machines machines = new Machines();
        ClusterPlan plan = ClusterPlan.of(1, 1, "--cluster-write-quorum", "majority", "--logfile", "log");
        try (EmbeddedCluster cluster = machines.start(plan); Connection client = Connection.raw(cluster.node(0).port())) {
            EmbeddedNode replica = cluster.node(1);
            machines.of(replica).kill(false);
            int restart = Simulation.lines().size();
            machines.of(replica).start();
            awaitLine(restart, "Starting BGSAVE for SYNC");
            machines.cutOneWay(replica.port(), cluster.node(0).port());
            await().until(replica::isInSync);

            machines.of(replica).kill(true);
            machines.heal(replica.port(), cluster.node(0).port());
            machines.of(replica).start();

            await().untilAsserted(
                    () -> assertThat(client.cli("INFO", "replication")).contains("connected_slaves:1", "write_quorum_replicas:1"));
            assertThat(client.cli("SET", "key", "value")).isEqualTo("OK");
        }
    }

    private static void awaitLine(int from, String text) {
        int index = from;
        do {
            assertThat(Simulation.awaitLine(index, SYNC_MS)).as("a node logs '%s'", text).isTrue();
        } while (!Simulation.lines().get(index++).text().contains(text));
    }
}
