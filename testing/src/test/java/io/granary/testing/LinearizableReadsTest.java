package io.granary.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedNode;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisConnectionException;
import redis.clients.jedis.exceptions.JedisDataException;

/** What clients read with {@code cluster-linearizable-reads} while the network is cut. */
@GranaryTest(directives = {"--cluster-write-quorum", "majority", "--cluster-linearizable-reads", "yes"})
class LinearizableReadsTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int REPLY_MS_MAX = 60_000;
    /** A key in slot 0, which also has the standalone server. */
    private static final String KEY = "{06S}";

    private final TestCluster cluster;

    LinearizableReadsTest(TestCluster cluster) {
        this.cluster = cluster;
    }

    /** The reply as text, or the error. */
    private static String ask(EmbeddedNode node, String command, String... arguments) {
        try (Jedis client = new Jedis("127.0.0.1", node.port(), REPLY_MS_MAX)) {
            Object reply = client.sendCommand(() -> command.getBytes(StandardCharsets.US_ASCII), arguments);
            return reply instanceof byte[] text ? new String(text, StandardCharsets.UTF_8) : String.valueOf(reply);
        } catch (JedisDataException error) {
            return String.valueOf(error.getMessage());
        }
    }

    private static CompletableFuture<String> askLater(EmbeddedNode node, String command, String... arguments) {
        return CompletableFuture.supplyAsync(() -> ask(node, command, arguments), task -> Thread.ofVirtual().start(task));
    }

    /** The primary of the key, as soon as its replica counts. */
    private EmbeddedNode primary() {
        await().atMost(TIMEOUT).until(() -> ask(cluster.primaryOf(KEY), "INFO", "replication").contains("write_quorum_replicas:1"));
        return cluster.primaryOf(KEY);
    }

    /** The next test begins with a write. */
    @AfterEach
    void heal() {
        cluster.repair();
        await().atMost(TIMEOUT).until(() -> ask(cluster.primaryOf(KEY), "DEL", KEY).matches("[01]"));
    }

    private EmbeddedNode otherPrimary() {
        return cluster.primaryOfShard(1);
    }

    @Test
    void aReplacedPrimaryShowsNoOldValue() {
        EmbeddedNode old = primary();
        assertThat(ask(old, "SET", KEY, "old")).isEqualTo("OK");
        // otherwise the node would refuse reads only because it finds the cluster down
        assertThat(ask(old, "CONFIG", "SET", "cluster-allow-reads-when-down", "yes")).isEqualTo("OK");

        cluster.isolate(old);
        await().atMost(TIMEOUT).until(() -> cluster.primaryOf(KEY) != old
                && ask(cluster.primaryOf(KEY), "SET", KEY, "new").equals("OK"));

        assertThat(ask(old, "GET", KEY)).startsWith("CLUSTERDOWN");
        assertThat(ask(old, "KEYS", "*")).startsWith("CLUSTERDOWN");
        assertThat(ask(cluster.primaryOf(KEY), "GET", KEY)).isEqualTo("new");
    }

    @Test
    @Tag("system")
    void theStandalonePortShowsNoWriteThatTheReplicaLacks() {
        EmbeddedNode primary = primary();
        int port = StandaloneCutsTest.open(primary);
        try (Jedis client = new Jedis("127.0.0.1", port, REPLY_MS_MAX)) {
            client.set("k", "old");
            cluster.cut(primary, cluster.replicasOf(primary).getFirst());

            assertThatThrownBy(() -> client.set("k", "new")).hasMessageStartingWith("UNCONFIRMED");
            assertThatThrownBy(() -> client.get("k")).isInstanceOf(JedisConnectionException.class).hasMessageNotContaining("timed");
        }
    }

    @Test
    void noReplyShowsAWriteThatTheReplicaLacks() {
        EmbeddedNode primary = primary();
        EmbeddedNode other = otherPrimary();
        assertThat(ask(primary, "FT.CREATE", "index", "SCHEMA", "colour", "TAG")).isEqualTo("OK");
        await().atMost(TIMEOUT).until(() -> ask(other, "FT.SEARCH", "index", "*", "LIMIT", "0", "0").equals("[0]"));
        cluster.cut(primary, cluster.replicasOf(primary).getFirst());

        CompletableFuture<String> write = askLater(primary, "HSET", KEY, "colour", "red");
        await().atMost(TIMEOUT).until(() -> ask(primary, "CLUSTER", "COUNTKEYSINSLOT", "0").equals("1"));
        List<CompletableFuture<String>> searches = List.of(primary, other).stream()
                .map(node -> askLater(node, "FT.SEARCH", "index", "@colour:{red}", "LIMIT", "0", "0")).toList();

        assertThat(write.join()).startsWith("UNCONFIRMED");
        assertThat(ask(primary, "HGET", KEY, "colour")).startsWith("TRYAGAIN");
        assertThat(searches).noneMatch(CompletableFuture::isDone);

        cluster.heal();
        assertThat(searches).allSatisfy(search -> assertThat(search.join()).isEqualTo("[1]"));
        await().atMost(TIMEOUT).until(() -> ask(primary, "HGET", KEY, "colour").equals("red"));
    }

    @Test
    @Tag("system")
    void aRedirectDoesNotShowADeletionThatTheReplicaLacks() {
        EmbeddedNode primary = primary();
        String key = "b";
        String slot = ask(primary, "CLUSTER", "KEYSLOT", key);
        assertThat(ask(primary, "SET", key, "1")).isEqualTo("OK");
        assertThat(ask(primary, "CLUSTER", "SETSLOT", slot, "MIGRATING", otherPrimary().id().hex())).isEqualTo("OK");
        cluster.cut(primary, cluster.replicasOf(primary).getFirst());

        assertThat(ask(primary, "DEL", key)).startsWith("UNCONFIRMED");
        assertThat(ask(primary, "GET", key)).startsWith("TRYAGAIN");

        cluster.heal();
        await().atMost(TIMEOUT).until(() -> ask(primary, "GET", key).startsWith("ASK"));
        assertThat(ask(primary, "CLUSTER", "SETSLOT", slot, "STABLE")).isEqualTo("OK");
    }

    @Test
    void theDirectiveNeedsAQuorum() {
        EmbeddedNode node = primary();
        String needs = "cluster-linearizable-reads yes needs cluster mode with cluster-write-quorum majority or zones";

        assertThat(ask(node, "CONFIG", "SET", "cluster-write-quorum", "no")).endsWith(needs);
        assertThat(ask(node, "CONFIG", "SET", "cluster-write-quorum", "no", "cluster-linearizable-reads", "no")).isEqualTo("OK");
        assertThat(ask(node, "CONFIG", "SET", "cluster-linearizable-reads", "yes")).endsWith(needs);
        assertThat(ask(node, "CONFIG", "SET", "cluster-linearizable-reads", "yes", "cluster-write-quorum", "majority")).isEqualTo("OK");
        assertThatThrownBy(() -> TestCluster.start(1, 0, "--cluster-linearizable-reads", "yes")).hasMessageContaining(needs);
    }
}
