package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.trial.JvmNode;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.api.Tag;

/** A machine without power closes no connection. When it is back, the next message on such a connection is lost. */
@Tag("system")
class LinksAfterPowerLossTest {

    /** So long that no regular ping to a replica is due during the test. */
    private static final int NODE_TIMEOUT_MS = 60_000;
    private static final int SETTLE_MS = 1000;

    @Simulated
    void aNodeThatIsBackGetsTheMessagesOfAllNodes() {
        try (DurableCluster cluster = new DurableCluster(NODE_TIMEOUT_MS)) {
            JvmNode replica = cluster.newReplica("R1", cluster.p1);
            cluster.awaitWhole();
            Pause.ms(10 * SETTLE_MS);

            replica.kill(true);
            replica.start();
            Pause.ms(SETTLE_MS);

            try (Connection subscriber = Connection.raw(replica.port())) {
                subscriber.cli("SUBSCRIBE", "news");
                for (JvmNode node : cluster.nodes()) {
                    node.ask("PUBLISH", "news", node.toString());
                    assertThat(subscriber.frame().items().getLast().text()).isEqualTo(node.toString());
                }
            }
        }
    }
}
