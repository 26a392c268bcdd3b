package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.NodePorts;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.slots.transcript.Connection;
import java.io.IOException;
import java.util.List;

/** If the owner of the standalone server loses its power, the other nodes keep the connections that they have prepared for clients. */
class HalfOpenJoinsTest {

    private static final int CLIENTS = 10;

    /** A {@link Connection} begins with INFO, as ioredis does. */
    @Simulated
    void aClientThatBeginsWithInfoIsServedAfterTheOwnerHasStartedAgain() throws IOException {
        int port = NodePorts.next();
        try (TrialCluster cluster = new TrialCluster(new Conditions(Course.WITH_FILES, 0, List.of(), 0, null),
                List.of("--standalone-port", Integer.toString(port), "--standalone-port-shared", "yes"))) {
            assertServed(port);
            Pause.ms(TrialCluster.NODE_TIMEOUT_MS);
            assertThat(cluster.take(Step.at(Step.Kind.POWER_LOSS, 0))).isNull();
            Pause.ms(TrialCluster.NODE_TIMEOUT_MS);
            assertThat(cluster.repair()).isNull();
            assertServed(port);
        }
    }

    /** The clients come to any nodes, which then prepare connections for further ones. */
    private static void assertServed(int port) throws IOException {
        for (int i = 0; i < CLIENTS; i++) {
            try (Connection client = Connection.to(port)) {
                assertThat(client.ask("SET", "key", "value").text()).isEqualTo("OK");
            }
        }
    }
}
