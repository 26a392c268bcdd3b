package io.granary.node.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.gossip.NodeView;
import io.granary.node.kit.JedisClients;
import io.granary.node.simulation.Simulated;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.Transaction;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.exceptions.JedisMovedDataException;

/** What clients can read from a replica in a cluster, and what remains after CLUSTER RESET. */
final class ReplicaInClusterTest {

    private EmbeddedCluster cluster;
    private Jedis primary;
    private Jedis replica;

    @BeforeEach
    void start() {
        cluster = EmbeddedCluster.startWithReplicas(3, 1, "--repl-diskless-sync-delay", "0");
        primary = JedisClients.connection(cluster.node(0).port());
        replica = JedisClients.connection(cluster.node(3).port());
        // slot 0
        primary.set("{06S}", "value");
        assertThat(primary.waitReplicas(1, 30_000)).isEqualTo(1);
    }

    @AfterEach
    void stop() {
        primary.close();
        replica.close();
        cluster.close();
    }

    @Test
    @Tag("system")
    void readsAreAnsweredFromReadonlyToReadwrite() {
        assertThatThrownBy(() -> replica.get("{06S}")).isInstanceOf(JedisMovedDataException.class);
        assertThat(replica.readonly()).isEqualTo("OK");
        assertThat(replica.get("{06S}")).isEqualTo("value");
        String script = "return redis.call('GET', KEYS[1])";
        assertThat(replica.evalReadonly(script, List.of("{06S}"), List.of())).isEqualTo("value");
        assertThat(replica.eval(script, List.of("{06S}"), List.of())).isEqualTo("value");
        assertThat(replica.pfcount("{06S}none")).isZero();
        assertThatThrownBy(() -> replica.eval("return redis.call('SET', KEYS[1], 'x')", List.of("{06S}"), List.of()))
                .hasMessageContaining("READONLY You can't write against a read only replica");
        assertThat(replica.readwrite()).isEqualTo("OK");
        assertThatThrownBy(() -> replica.get("{06S}")).isInstanceOf(JedisMovedDataException.class);
    }

    @Test
    void aResetLeavesNoDataBehind() {
        assertThat(replica.dbSize()).isEqualTo(1);
        for (int i = 0; i < 2; i++) {
            assertThat(replica.sendCommand(Protocol.Command.CLUSTER, "RESET", "HARD")).isEqualTo("OK".getBytes());
            assertThat(replica.dbSize()).isZero();
            assertThat(new String((byte[]) replica.sendCommand(Protocol.Command.CLUSTER, "INFO")))
                    .contains("cluster_known_nodes:1");
        }
    }

    @Test
    @Tag("system")
    void aReplicaOfNoOneIsAnEmptyPrimaryThatCanFollowAgain() {
        assertThat(replica.sendCommand(Protocol.Command.CLUSTER, "REPLICATE", "NO", "ONE")).isEqualTo("OK".getBytes());
        assertThat(replica.dbSize()).isZero();
        assertThat(replica.role().getFirst()).isEqualTo("master");
        await().until(() -> cluster.node(1).view().nodes().stream()
                .filter(node -> node.id().equals(cluster.node(3).id())).allMatch(NodeView::isPrimary));
        assertThat(primary.get("{06S}")).isEqualTo("value");
        assertThat(replica.clusterReplicate(cluster.node(0).id().hex())).isEqualTo("OK");
        cluster.awaitOk();
        replica.readonly();
        assertThat(replica.get("{06S}")).isEqualTo("value");
    }

    @Test
    @Tag("system")
    void aResetMayStandInATransaction() {
        replica.readonly();
        Transaction transaction = replica.multi();
        transaction.get("{06S}");
        transaction.sendCommand(Protocol.Command.CLUSTER, "RESET");
        assertThat(transaction.exec()).hasSize(2).startsWith("value");
        assertThat(replica.dbSize()).isZero();
    }

    /**
     * A container without a volume restarts at its old address as a new node without data. The replica must not replace its data with that
     * of the new node.
     */
    @Simulated
    @Tag("system")
    void aBlankNodeAtTheAddressOfThePrimaryDoesNotReplaceTheData() throws IOException {
        // without a majority, the replica is not elected
        for (int i : new int[] {4, 5, 1, 2}) {
            cluster.node(i).stop();
        }
        EmbeddedNode lost = cluster.node(0);
        lost.stop();
        Files.delete(cluster.directory().resolve(lost.port() + "/nodes.conf"));
        lost.start();
        try (Jedis blank = JedisClients.connection(lost.port())) {
            // the replica has tried at least twice
            await().untilAsserted(() -> assertThat(blank.info("commandstats")).containsPattern("cmdstat_ping:calls=(?![12],)"));
            assertThat(blank.info("stats")).contains("sync_full:0");
        }
        assertThat(replica.dbSize()).isEqualTo(1);
    }

    @Simulated
    @Tag("system")
    void onTheMinoritySideReadsAreAnsweredWhereThatIsAllowed() {
        primary.configSet("cluster-node-timeout", "1000");
        for (int i : new int[] {1, 2, 4, 5}) {
            cluster.node(i).stop();
        }
        await().until(() -> new String((byte[]) primary.sendCommand(Protocol.Command.CLUSTER, "INFO"))
                .contains("cluster_state:fail"));
        assertThatThrownBy(() -> primary.get("{06S}")).isInstanceOf(JedisDataException.class).hasMessageContaining("CLUSTERDOWN");
        primary.configSet("cluster-allow-reads-when-down", "yes");
        assertThat(primary.get("{06S}")).isEqualTo("value");
        assertThatThrownBy(() -> primary.set("{06S}", "x")).isInstanceOf(JedisDataException.class)
                .hasMessageContaining("CLUSTERDOWN");
    }
}
