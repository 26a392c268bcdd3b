package io.granary.node.endurance;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import java.io.IOException;

class AbandonedImportTest {

    /** The target gets the end of the data and the end of the connection at once. It must not become ready after it has cleaned up. */
    @Simulated(seeds = 2)
    void aMoveCanBeRepeatedIfItsSourceIsKilledAfterTheLastData() throws IOException {
        try (DurableCluster cluster = new DurableCluster(1000)) {
            cluster.awaitCountedReplicas();
            KeyWriters writers = new KeyWriters(cluster);
            writers.burst(2);
            cluster.moveUntil(cluster.p2, "-> failover-paused");

            cluster.p1.fail(false);
            cluster.p1.start();

            cluster.await("the slot has moved", () -> cluster.movesTo(cluster.p2));
            writers.checkWholeCluster();
        }
    }

    /** The target is ready, and its connection stays open. The source has not stored the grant, so it knows nothing of the move. */
    @Simulated
    void aReadyTargetGivesUpIfItsSourceHasLostItsPowerBeforeTheGrant() {
        try (DurableCluster cluster = new DurableCluster(1000)) {
            cluster.awaitCountedReplicas();
            cluster.moveUntil(cluster.p2, "-> failover-paused");
            cluster.p1.disk().syncMs(1000);
            Pause.ms(200);

            cluster.p1.fail(true);
            cluster.p1.start();

            cluster.await("the slot has moved", () -> cluster.movesTo(cluster.p2));
        }
    }
}
