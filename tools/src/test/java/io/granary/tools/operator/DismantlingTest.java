package io.granary.tools.operator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;

/** An operator takes a cluster with strong consistency apart as one of Redis: with FLUSHALL and CLUSTER RESET on one node after another. */
@Tag("system")
class DismantlingTest extends WithOperator {

    private static final int DEFAULT_NODE_TIMEOUT_MS = 15_000;
    /** A flush may wait one node timeout for its replica, and a second one for the lease. */
    private static final int REPLY_MS = 2 * DEFAULT_NODE_TIMEOUT_MS + 2000;

    @Simulated
    void theLastPrimaryIsEmptiedWhileItsLeaseStillHolds() throws IOException {
        dismantle(0);
    }

    @Simulated
    void theLastPrimaryIsEmptiedAfterItHasBegunToRefuseWrites() throws IOException {
        dismantle(2L * DEFAULT_NODE_TIMEOUT_MS);
    }

    private void dismantle(long pauseMs) throws IOException {
        try (Site site = new Site(folders, Setting.DEFAULT, DEFAULT_NODE_TIMEOUT_MS, 3, 1, List.of())) {
            site.form();
            SimulatedServer last = site.servers().getFirst();
            awaitQuorum(last);
            assertThat(ask(last, "SET", Clients.tag(0), "value")).isEqualTo("OK");
            for (SimulatedServer other : site.servers().subList(1, site.servers().size()).reversed()) {
                if (other.view().myself().isPrimary()) {
                    assertThat(ask(other, "FLUSHALL")).isEqualTo("OK");
                }
                assertThat(ask(other, "CLUSTER", "RESET")).isEqualTo("OK");
            }
            Pause.ms(pauseMs);

            assertThat(ask(last, "FLUSHALL")).isEqualTo("OK");
            assertThat(ask(last, "CLUSTER", "RESET")).isEqualTo("OK");
        }
    }

    @Simulated
    void anIsolatedPrimaryAcknowledgesNoFlushThatAFailoverWouldUndo() throws IOException {
        requireRefusalInIsolation("FLUSHALL");
    }

    @Simulated
    void anIsolatedPrimaryAcknowledgesNoOtherWriteWithoutKeys() throws IOException {
        requireRefusalInIsolation("FUNCTION", "FLUSH");
    }

    /** The refused write has not run, so the primary has no unconfirmed write that would show it the absence of its replica. */
    @Simulated
    void anIsolatedPrimaryThatRefusesWritesRefusesFlushesToo() throws IOException {
        try (Site site = formed(Setting.IN_MEMORY, 3, 1)) {
            SimulatedServer primary = site.shards().getFirst().getFirst();
            awaitQuorum(primary);
            site.servers().stream().filter(other -> other != primary).forEach(site::pause);
            Pause.ms(400);

            assertThatThrownBy(() -> ask(primary, "SET", Clients.tag(0), "value")).hasMessageStartingWith("CLUSTERDOWN");
            assertThatThrownBy(() -> ask(primary, "FLUSHALL")).hasMessageMatching("(CLUSTERDOWN|NOREPLICAS) .*");
            assertThatThrownBy(() -> ask(primary, "FUNCTION", "FLUSH")).hasMessageMatching("(CLUSTERDOWN|NOREPLICAS) .*");
        }
    }

    private void requireRefusalInIsolation(Object... command) throws IOException {
        try (Site site = formed(Setting.IN_MEMORY, 3, 1)) {
            SimulatedServer primary = site.shards().getFirst().getFirst();
            awaitQuorum(primary);
            site.servers().stream().filter(other -> other != primary).forEach(site::pause);

            for (int attempt = 0; attempt < 3; attempt++) {
                assertThatThrownBy(() -> ask(primary, command)).hasMessageMatching("(UNCONFIRMED|NOREPLICAS|CLUSTERDOWN) .*");
            }
        }
    }

    @Simulated
    void aPrimaryWithItsLeaseAcknowledgesNoFlushThatItsReplicaLacks() throws IOException {
        try (Site site = formed(Setting.NEVER_ALONE, 3, 1)) {
            SimulatedServer primary = site.shards().getFirst().getFirst();
            awaitQuorum(primary);
            site.pause(site.shards().getFirst().getLast());

            assertThatThrownBy(() -> ask(primary, "FLUSHALL")).hasMessageStartingWith("UNCONFIRMED");
            // the lease of an idle primary ends
            Pause.ms(10_000);
            assertThatThrownBy(() -> ask(primary, "FLUSHALL")).hasMessageStartingWith("NOREPLICAS");
        }
    }

    private static void awaitQuorum(SimulatedServer primary) {
        await().until(() -> ask(primary, "INFO", "replication").contains("write_quorum_replicas:1"));
    }

    private static String ask(SimulatedServer server, Object... command) throws IOException {
        try (Connection connection = Connection.open(
                Address.local(server.port()), new Access(null, Site.OLD_PASSWORD, REPLY_MS))) {
            return connection.text(command);
        }
    }
}
