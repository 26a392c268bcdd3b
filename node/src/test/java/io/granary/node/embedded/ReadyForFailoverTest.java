package io.granary.node.embedded;

import static org.awaitility.Awaitility.await;

import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;

/** After {@link EmbeddedCluster#awaitOk}, a test may stop any primary and expect its replica to take over. */
class ReadyForFailoverTest {

    private static void failOver(EmbeddedNode primary, EmbeddedNode replica) {
        primary.stop();
        await().until(() -> replica.view().myself().isPrimary() && replica.view().ok());
    }

    /** The delay separates the end of the sync from the moment at which the replica joins the in-sync set. */
    @Simulated
    void aRestartedNodeTakesOver() {
        Simulation.outside().delayMs(20);
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1, "--cluster-node-timeout", "2000")) {
            failOver(cluster.node(0), cluster.node(3));
            cluster.node(0).start();
            cluster.awaitOk();
            failOver(cluster.node(3), cluster.node(0));
        }
    }
}
