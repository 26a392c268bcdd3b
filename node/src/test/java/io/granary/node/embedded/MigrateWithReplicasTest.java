package io.granary.node.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.simulation.Simulated;
import io.granary.node.trial.JvmCluster;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import org.junit.jupiter.api.Tag;

@Tag("system")
class MigrateWithReplicasTest {

    /** Otherwise the key would come back with the election of the replica. */
    @Simulated
    void okMeansThatTheReplicaHasTheDeletion() throws IOException {
        try (JvmCluster cluster = JvmCluster.startOnOneHost(ClusterPlan.of(3, 1,
                "--min-replicas-to-write", "1", "--cluster-node-timeout", "2000"));
                EmbeddedCluster other = EmbeddedCluster.unformed(1, "--cluster-enabled", "no");
                Connection client = Connection.to(cluster.node(0).port())) {
            String target = Integer.toString(other.node(0).port());
            await().until(() -> client.ask("INFO", "replication").text().contains("write_quorum_replicas:1"));
            assertThat(client.ask("MSET", "{b}1", "v", "{b}2", "v").text()).isEqualTo("OK");
            assertThat(client.ask("MIGRATE", "127.0.0.1", target, "{b}1", "0", "5000").text()).isEqualTo("OK");

            cluster.cut(cluster.node(0), cluster.node(3));

            assertThat(client.ask("MIGRATE", "127.0.0.1", target, "{b}2", "0", "5000").text()).startsWith("UNCONFIRMED");
        }
    }

    @Simulated
    void withoutAQuorumWaitCoversTheDeletion() throws IOException {
        try (JvmCluster cluster = JvmCluster.startOnOneHost(ClusterPlan.of(3, 1, "--cluster-promise", "off"));
                EmbeddedCluster other = EmbeddedCluster.unformed(1, "--cluster-enabled", "no");
                Connection client = Connection.to(cluster.node(0).port())) {
            assertThat(client.ask("SET", "{b}", "v").text()).isEqualTo("OK");
            assertThat(client.ask("WAIT", "1", "5000").text()).isEqualTo("1");

            cluster.cut(cluster.node(0), cluster.node(3));

            assertThat(client.ask("MIGRATE", "127.0.0.1", Integer.toString(other.node(0).port()), "{b}", "0", "5000").text())
                    .isEqualTo("OK");
            assertThat(client.ask("WAIT", "1", "500").text()).isEqualTo("0");
        }
    }
}
