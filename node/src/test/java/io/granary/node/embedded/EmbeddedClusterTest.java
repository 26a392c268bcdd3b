package io.granary.node.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.node.Surroundings;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.kit.JedisClients;
import io.granary.node.network.PeerProtection;
import io.granary.node.simulation.Simulated;
import io.granary.node.system.Clock;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.RedisClusterClient;
import redis.clients.jedis.exceptions.JedisDataException;

/** Three real nodes in this JVM with a real client. */
final class EmbeddedClusterTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @Test
    @Tag("system")
    void aClientFindsEveryKeyOnItsNode() {
        Path directory;
        try (EmbeddedCluster cluster = EmbeddedCluster.start(3);
                RedisClusterClient client = JedisClients.ofCluster(cluster.node(0).port())) {
            directory = cluster.directory();
            for (int i = 0; i < 1000; i++) {
                client.set("key:" + i, "value:" + i);
            }
            for (int i = 0; i < 1000; i++) {
                assertThat(client.get("key:" + i)).isEqualTo("value:" + i);
            }
            long all = 0;
            for (EmbeddedNode node : cluster.nodes()) {
                try (Jedis direct = JedisClients.connection(node.port())) {
                    assertThat(direct.dbSize()).isPositive();
                    all += direct.dbSize();
                }
            }
            assertThat(all).isEqualTo(1000);
        }
        assertThat(directory).doesNotExist();
    }

    /** A new JVM on a busy machine may need longer than the node timeout for its first connections. */
    @Simulated
    void aClusterFormsAlthoughItsFirstHandshakeExpires() {
        int port = NodePorts.next(2);
        EmbeddedNetwork network = new EmbeddedNetwork(Set.of(port, port + 1));
        network.cut(port, port + 1);
        Thread.startVirtualThread(() -> {
            Pause.ms(3000);
            network.heal();
        });
        ClusterPlan plan = ClusterPlan.of(2, 0, "--cluster-node-timeout", "1000").atPort(port)
                .in(each -> new Surroundings(Clock.SYSTEM, Surroundings.MACHINE.disk(), network.of(each), PeerProtection::isPublic, null));

        try (EmbeddedCluster cluster = EmbeddedCluster.start(plan)) {
            assertThat(cluster.node(1).view().size()).isEqualTo(2);
        }
    }

    @Simulated
    @Tag("system")
    void aNodeThatDiesFailsAndIsTakenBack() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(3, "--cluster-node-timeout", "1000")) {
            EmbeddedNode third = cluster.node(2);
            NodeId id = third.id();
            third.stop();
            await().until(() -> cluster.node(0).view().node(id).is(NodeFlag.FAIL) && cluster.node(1).view().node(id).is(NodeFlag.FAIL));
            try (Jedis direct = JedisClients.connection(cluster.node(0).port())) {
                assertThatThrownBy(() -> direct.get("key")).isInstanceOf(JedisDataException.class)
                        .hasMessageContaining("CLUSTERDOWN The cluster is down");
            }
            third.start();
            cluster.awaitOk();
            assertThat(third.id()).isEqualTo(id);
        }
    }

    @Simulated
    @Tag("system")
    void theFirstWriteAfterARestGetsItsLease() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(3); Jedis first = JedisClients.connection(cluster.node(0).port())) {
            // INFO shows 0 already in the last millisecond of the lease
            await().during(Duration.ofMillis(100)).untilAsserted(() -> assertThat(first.info("lease"))
                    .contains("write_lease_held:1\r", "write_lease_remaining_ms:0\r"));
            assertThat(first.get("{06S}")).isNull();
            assertThat(first.set("{06S}", "value")).isEqualTo("OK");
            assertThat(first.info("lease")).doesNotContain("write_lease_remaining_ms:0\r");
        }
    }

    @Test
    void clientsAreSentToAPortThatHasChanged() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(3); Jedis first = JedisClients.connection(cluster.node(0).port())) {
            NodeId id = cluster.node(0).id();
            int busPort = cluster.node(0).view().myself().busPort();
            int port = NodePorts.next();
            assertThat(first.configSet("port", Integer.toString(port))).isEqualTo("OK");
            await().atMost(PATIENCE).until(() -> cluster.node(1).view().node(id).port() == port);
            assertThat(cluster.node(1).view().node(id).busPort()).isEqualTo(busPort);
            try (Jedis second = JedisClients.connection(cluster.node(1).port())) {
                assertThatThrownBy(() -> second.get("{06S}")).hasMessage("MOVED 0 127.0.0.1:" + port);
            }
        }
    }

    @Test
    void nodesThatWereNotFormedServeNothing() {
        try (EmbeddedCluster cluster = EmbeddedCluster.unformed(1);
                Jedis direct = JedisClients.connection(cluster.node(0).port())) {
            assertThatThrownBy(() -> direct.get("key")).hasMessage("CLUSTERDOWN Hash slot not served");
            assertThat(cluster.node(0).address()).isEqualTo("127.0.0.1:" + cluster.node(0).port());
        }
    }
}
