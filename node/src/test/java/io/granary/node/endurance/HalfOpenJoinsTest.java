package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.ClusterPlan.Voting;
import io.granary.node.embedded.NodePorts;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.slots.kit.Connection;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

/**
 * The owner of the standalone server loses its power, and is back before the other nodes regard it as failed. No end of their connections
 * to it arrives.
 */
@Tag("system")
class HalfOpenJoinsTest {

    private static final int SETTLE_MS = 1000;
    private static final int DOWN_MS = 100;

    private PlayCluster cluster;
    /** The standalone port of a node that is not the owner. */
    private int port;

    @BeforeEach
    void start() {
        cluster = new PlayCluster(
                new Conditions(Course.WITH_FILES, Voting.OWNERS, 3, 0, Conditions.DEFAULT_TIMEOUT_MS, List.of(), 0, null), List.of());
        port = NodePorts.next();
        try (Connection operator = Connection.raw(cluster.ports().getLast())) {
            assertThat(operator.cli("CONFIG", "SET", "standalone-port", Integer.toString(port))).isEqualTo("OK");
        }
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Simulated
    void aClientThatWaitsForAReplyLosesItsConnectionAndItsRequestsDoNotRunAgain() {
        try (Connection client = Connection.raw(port)) {
            client.request("INCR", "runs").request("BLPOP", "jobs", "0");
            assertThat(client.reply()).isEqualTo("(integer) 1");
            restartOwner();
            assertThat(client.rest()).isEmpty();
        }
        try (Connection client = Connection.raw(port)) {
            assertThat(client.cli("GET", "runs")).isEqualTo("\"1\"");
        }
    }

    @Simulated
    void aLaterClientThatBeginsWithAWriteIsServed() {
        restartOwner();
        try (Connection client = Connection.raw(port)) {
            assertThat(client.cli("INCR", "runs")).isEqualTo("(integer) 1");
        }
    }

    /** Before that, the other node has time to prepare its connections, and all requests reach the owner. */
    private void restartOwner() {
        Pause.ms(SETTLE_MS);
        cluster.restart(cluster.ports().getFirst(), true, () -> Pause.ms(DOWN_MS));
        assertThat(cluster.repair()).isNull();
    }
}
