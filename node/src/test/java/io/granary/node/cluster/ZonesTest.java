package io.granary.node.cluster;

import static io.granary.node.kit.OneRequest.cli;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.kit.TestNode;
import io.granary.node.simulation.Simulated;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Clients learn the availability zone of each node, so that they can read from the nearest one. */
@Tag("system")
class ZonesTest {

    private static void move(EmbeddedNode node, String zone) {
        assertThat(cli(node, "CONFIG", "SET", "availability-zone", zone)).isEqualTo("OK");
    }

    @Test
    void everyNodeKnowsTheZonesOfAll() {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(1, 1)) {
            EmbeddedNode primary = cluster.node(0);
            EmbeddedNode replica = cluster.node(1);
            // a client gets only replicas that have data
            cli(primary, "SET", "a", "1");
            assertThat(cli(primary, "HELLO")).doesNotContain("availability_zone");
            move(primary, "eu-1a");
            move(replica, "eu-1b");
            assertThat(cli(primary, "HELLO")).contains("availability_zone", "eu-1a");
            assertThat(cli(replica, "INFO", "server")).contains("availability_zone:eu-1b");
            for (EmbeddedNode node : cluster.nodes()) {
                for (String report : new String[] {"SLOTS", "SHARDS"}) {
                    await().untilAsserted(() -> assertThat(cli(node, "CLUSTER", report)).contains("availability-zone", "eu-1a", "eu-1b"));
                }
            }
            replica.stop();
            move(primary, "");
            assertThat(cli(primary, "CLUSTER", "SHARDS")).doesNotContain("eu-1a").contains("eu-1b");
            replica.start();
            await().untilAsserted(() -> assertThat(cli(replica, "CLUSTER", "SHARDS")).doesNotContain("eu-1a"));
        }
    }

    @Simulated
    void withAQuorumOfZonesAnOkNeedsAReplicaInAnotherZone() {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(
                1, 1, "--cluster-promise", "zones", "--availability-zone", "eu-1a", "--cluster-node-timeout", "1000")) {
            EmbeddedNode primary = cluster.node(0);
            await().untilAsserted(() -> assertThat(cli(primary, "SET", "a", "1")).contains("NOREPLICAS"));
            move(cluster.node(1), "eu-1b");
            await().untilAsserted(() -> assertThat(cli(primary, "SET", "a", "2")).isEqualTo("OK"));
            await().untilAsserted(() -> assertThat(cli(primary, "INFO", "replication")).contains("write_quorum_replicas:1"));
            move(primary, "eu-1b");
            await().untilAsserted(() -> assertThat(cli(primary, "SET", "a", "3")).contains("NOREPLICAS"));
        }
    }

    @Test
    void aZoneMayHaveAnyName() {
        try (TestNode node = TestNode.start("--availability-zone", "rack 1,left"); Connection connection = Connection.raw(node)) {
            assertThat(connection.request("CONFIG", "GET", "availability-zone").reply()).contains("rack-1-left");
            assertThat(connection.request("CONFIG", "SET", "availability-zone", "x".repeat(300) + "=").reply()).contains("OK");
            assertThat(connection.request("INFO", "server").reply()).contains("availability_zone:" + "x".repeat(255) + "\\r\\n");
        }
    }
}
