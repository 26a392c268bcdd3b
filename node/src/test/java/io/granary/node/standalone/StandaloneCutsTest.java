package io.granary.node.standalone;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.ClusterPlan;
import io.granary.node.kit.ClusterConnection;
import io.granary.node.kit.OneRequest;
import io.granary.node.kit.Writer;
import io.granary.node.simulation.Simulated;
import io.granary.node.trial.JvmCluster;
import io.granary.node.trial.JvmNode;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisConnectionException;

/** What clients of the standalone server inside a cluster see when the network between its nodes is cut. */
@Tag("system")
class StandaloneCutsTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final int REPLY_MS_MAX = 40_000;
    private static final long REST_NANOS = 2_000_000;

    private final Map<JvmNode, Integer> ports = new HashMap<>();
    private JvmCluster cluster;
    /** The node that serves the server at first. */
    private JvmNode owner;

    @BeforeEach
    void start() {
        cluster = JvmCluster.startOnOneHost(ClusterPlan.of(3, 1,
                "--cluster-node-timeout", "2000"));
        owner = cluster.node(0);
        await().atMost(PATIENCE).until(() -> !cluster.node(3).embedded().awaitsWriteQuorumOf(owner.embedded()));
        cluster.nodes().forEach(node -> ports.put(node, StandalonePorts.open(node.embedded())));
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private Jedis clientOf(JvmNode node) {
        return new Jedis("127.0.0.1", ports.get(node), REPLY_MS_MAX);
    }

    private JvmNode otherThan(JvmNode... nodes) {
        return cluster.nodes().stream().filter(node -> !List.of(nodes).contains(node)).findFirst().orElseThrow();
    }

    /** The old owner still reaches its own clients. Nothing that it acknowledges may be missing at the new one. */
    @Simulated
    void nothingIsLostWithAnOwnerThatIsCutOff() {
        Writer writer = new Writer(REST_NANOS, number -> List.of("RPUSH", "written", number));
        try (writer) {
            for (JvmNode node : List.of(owner, otherThan(owner))) {
                writer.start(ClusterConnection.to(List.of(ports.get(node)), port -> Connection.raw(port).timeoutMs(REPLY_MS_MAX)));
            }
            await().atMost(PATIENCE).until(writer.advancesBy(100));

            cluster.isolate(owner);

            await().atMost(PATIENCE).until(() -> cluster.node(3).view().isMine(0));
            await().atMost(PATIENCE).until(writer.advancesBy(100));
            cluster.heal();
        }
        assertThat(writer.errors()).isSubsetOf(ClusterConnection.NO_REPLY);
        Frame written = OneRequest.reply(ports.get(otherThan(owner)), "LRANGE", "written", "0", "-1");
        assertThat(writer.history().checkExactlyOnce(Writer.numbers(written))).isEmpty();
    }

    /** The first client that the old owner lets go takes the scripts with it. It has come through a node that is cut off. */
    @Simulated
    void aConnectionThatOutlivesAnElectionKeepsItsScripts() {
        try (Jedis first = clientOf(otherThan(owner)); Jedis client = clientAfter(first, owner)) {
            String script = client.scriptLoad("return 7");
            cluster.isolate(owner);
            await().atMost(PATIENCE).until(() -> !owner.view().ok() && cluster.node(3).view().isMine(0));
            cluster.heal();
            assertThat(client.evalsha(script)).isEqualTo(7L);
        }
    }

    /** The old owner gives the first client back with the scripts, but the node of this client cannot reach the new owner. */
    @Simulated
    void aConnectionDoesNotContinueAtAnOwnerThatTheScriptsDoNotReach() {
        JvmNode lonely = cluster.node(4);
        try (Jedis first = clientOf(lonely); Jedis client = clientAfter(first, owner)) {
            String script = client.scriptLoad("return 7");
            cluster.cut(lonely, cluster.node(3));
            new OwnerChanges(cluster.embedded()).failOver();
            assertThatThrownBy(() -> client.evalsha(script))
                    .isInstanceOf(JedisConnectionException.class).hasMessageNotContaining("timed out");
        }
    }

    /** A client of the node, whose session begins after that of the first client. */
    private Jedis clientAfter(Jedis first, JvmNode node) {
        first.ping();
        return clientOf(node);
    }

    /** The cluster keeps the owner, because all other nodes reach it. A client would wait for ever. */
    @Simulated
    void aClientDoesNotWaitForAnOwnerThatItsNodeCannotReach() {
        JvmNode lonely = otherThan(owner);
        try (Jedis client = clientOf(lonely); Jedis other = clientOf(otherThan(owner, lonely))) {
            client.set("k", "v");
            cluster.cut(owner, lonely);
            assertThatThrownBy(() -> client.get("k")).isInstanceOf(JedisConnectionException.class).hasMessageNotContaining("timed out");
            assertThat(other.get("k")).isEqualTo("v");
            assertThat(cluster.nodes()).filteredOn(node -> node.view().isMine(0)).containsExactly(owner);
        }
        cluster.heal();
        try (Jedis client = clientOf(lonely)) {
            assertThat(client.get("k")).isEqualTo("v");
        }
    }
}
