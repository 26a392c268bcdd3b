package io.granary.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisConnectionException;
import redis.clients.jedis.exceptions.JedisDataException;

/** What clients of the standalone server inside a cluster see when the network between its nodes is cut. */
@GranaryTest(directives = {"--cluster-write-quorum", "majority"})
@Tag("system")
class StandaloneCutsTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final int REPLY_MS_MAX = 40_000;
    private static final int PORT_DISTANCE = 137;
    private static final int TRIES = 50;
    /** A key in the slot of the server, so that its primary is the one that serves the server. */
    private static final String IN_SLOT_0 = "{06S}";

    private final TestCluster cluster;
    private final Map<EmbeddedNode, Integer> ports = new HashMap<>();

    StandaloneCutsTest(TestCluster cluster) {
        this.cluster = cluster;
    }

    @BeforeEach
    void open() {
        cluster.nodes().forEach(node -> ports.put(node, open(node)));
    }

    @AfterEach
    void heal() {
        cluster.heal();
        cluster.awaitOk();
    }

    static int open(EmbeddedNode node) {
        try (Jedis operator = new Jedis("127.0.0.1", node.port())) {
            for (int i = 1; i < TRIES; i++) {
                int port = node.port() + i * PORT_DISTANCE;
                try {
                    operator.configSet("standalone-port", Integer.toString(port));
                    return port;
                } catch (JedisDataException _) {
                    // another program uses the port
                }
            }
            throw new AssertionError("no port is free");
        }
    }

    private Jedis clientOf(EmbeddedNode node) {
        return new Jedis("127.0.0.1", ports.get(node), REPLY_MS_MAX);
    }

    private EmbeddedNode otherThan(EmbeddedNode... nodes) {
        return cluster.nodes().stream().filter(node -> !List.of(nodes).contains(node)).findFirst().orElseThrow();
    }

    /** The old owner still reaches its own clients. Nothing that it acknowledges may be missing at the new one. */
    @Test
    void nothingIsLostWithAnOwnerThatIsCutOff() throws InterruptedException {
        EmbeddedNode owner = cluster.primaryOf(IN_SLOT_0);
        Queue<String> acknowledged = new ConcurrentLinkedQueue<>();
        AtomicBoolean writing = new AtomicBoolean(true);
        List<Thread> writers = new ArrayList<>();
        for (EmbeddedNode node : List.of(owner, otherThan(owner))) {
            writers.add(Thread.ofVirtual().start(() -> write(node, writing, acknowledged)));
        }
        await().atMost(PATIENCE).until(() -> acknowledged.size() > 100);

        cluster.isolate(owner);

        await().atMost(PATIENCE).until(() -> cluster.primaryOf(IN_SLOT_0) != owner);
        int before = acknowledged.size();
        await().atMost(PATIENCE).until(() -> acknowledged.size() > before + 100);
        writing.set(false);
        cluster.heal();
        for (Thread writer : writers) {
            writer.join();
        }
        try (Jedis client = clientOf(otherThan(owner))) {
            assertThat(client.lrange("written", 0, -1)).containsAll(acknowledged);
        }
    }

    private void write(EmbeddedNode node, AtomicBoolean writing, Queue<String> acknowledged) {
        for (int i = 0; writing.get(); i++) {
            try (Jedis client = clientOf(node)) {
                for (int j = 0; writing.get(); j++) {
                    String text = node.port() + "-" + i + "-" + j;
                    client.rpush("written", text);
                    acknowledged.add(text);
                }
            } catch (JedisConnectionException _) {
                // the owner has changed, or is not known
            }
        }
    }

    /** The cluster keeps the owner, because all other nodes reach it. A client would wait for ever. */
    @Test
    void aClientDoesNotWaitForAnOwnerThatItsNodeCannotReach() {
        EmbeddedNode owner = cluster.primaryOf(IN_SLOT_0);
        EmbeddedNode lonely = otherThan(owner);
        try (Jedis client = clientOf(lonely); Jedis other = clientOf(otherThan(owner, lonely))) {
            client.set("k", "v");
            cluster.cut(owner, lonely);
            assertThatThrownBy(() -> client.get("k")).isInstanceOf(JedisConnectionException.class).hasMessageNotContaining("timed out");
            assertThat(other.get("k")).isEqualTo("v");
            assertThat(cluster.primaryOf(IN_SLOT_0)).isSameAs(owner);
        }
        cluster.heal();
        try (Jedis client = clientOf(lonely)) {
            assertThat(client.get("k")).isEqualTo("v");
        }
    }
}
