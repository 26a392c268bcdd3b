package io.granary.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.ClusterPlan;
import io.granary.node.simulation.Simulated;
import io.granary.node.standalone.StandalonePorts;
import io.granary.node.trial.JvmCluster;
import io.granary.node.trial.JvmNode;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisConnectionException;
import redis.clients.jedis.exceptions.JedisDataException;

/** What clients read with strong consistency while the network is cut. */
class LinearizableReadsTest {

    private static final int REPLY_MS_MAX = 60_000;
    /** A key in slot 0, which also has the standalone server. */
    private static final String KEY = "{06S}";

    private JvmCluster cluster;
    private JvmNode primary;
    private JvmNode replica;
    private JvmNode other;

    @BeforeEach
    void start() {
        cluster = JvmCluster.startOnOneHost(ClusterPlan.of(3, 1, "--cluster-shared", "", "--cluster-node-timeout", "2000"));
        primary = cluster.node(0);
        other = cluster.node(1);
        replica = cluster.node(3);
        await().until(() -> ask(primary, "INFO", "replication").contains("write_quorum_replicas:1"));
        // the primary cannot exclude its replica
        assertThat(ask(primary, "CONFIG", "SET", "min-replicas-to-write", "1", "min-replicas-max-lag", "600")).isEqualTo("OK");
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    /** The reply as text, or the error. */
    private static String ask(JvmNode node, String command, String... arguments) {
        try (Jedis client = new Jedis("127.0.0.1", node.port(), REPLY_MS_MAX)) {
            Object reply = client.sendCommand(() -> command.getBytes(StandardCharsets.US_ASCII), arguments);
            return reply instanceof byte[] text ? new String(text, StandardCharsets.UTF_8) : String.valueOf(reply);
        } catch (JedisDataException error) {
            return String.valueOf(error.getMessage());
        }
    }

    private static CompletableFuture<String> askLater(JvmNode node, String command, String... arguments) {
        return CompletableFuture.supplyAsync(() -> ask(node, command, arguments));
    }

    @Simulated
    @Tag("system")
    void aReplacedPrimaryShowsNoOldValue() {
        assertThat(ask(primary, "SET", KEY, "old")).isEqualTo("OK");
        // otherwise the node would refuse reads only because it finds the cluster down
        assertThat(ask(primary, "CONFIG", "SET", "cluster-node-timeout", "20000")).isEqualTo("OK");

        cluster.isolate(primary);
        await().until(() -> ask(replica, "SET", KEY, "new").equals("OK"));

        assertThat(primary.view().ok()).isTrue();
        assertThat(ask(primary, "GET", KEY)).startsWith("CLUSTERDOWN");
        assertThat(ask(primary, "KEYS", "*")).startsWith("CLUSTERDOWN");
        assertThat(ask(replica, "GET", KEY)).isEqualTo("new");
    }

    @Simulated
    @Tag("system")
    void aPrimaryThatAllowsReadsWhenDownServesThemWithoutItsMajorityAndItsReplica() {
        assertThat(ask(primary, "CONFIG", "SET", "cluster-allow-reads-when-down", "yes")).isEqualTo("OK");
        assertThat(ask(primary, "SET", KEY, "value")).isEqualTo("OK");

        cluster.isolate(primary);
        assertThat(ask(primary, "SET", KEY, "value")).startsWith("UNCONFIRMED");
        await().until(() -> !primary.view().ok());

        assertThat(ask(primary, "GET", KEY)).isEqualTo("value");
        assertThat(ask(primary, "DBSIZE")).isEqualTo("1");
        assertThat(ask(primary, "EVAL_RO", "return redis.call('GET', KEYS[1])", "1", KEY)).isEqualTo("value");
        assertThat(ask(primary, "SET", KEY, "other")).startsWith("CLUSTERDOWN");
        try (Connection operator = Connection.raw(primary.port())) {
            assertThat(operator.cli("PROBLEMS")).contains("no-majority", "no-writes").doesNotContain("no-service", "serves no client");
        }
    }

    @Simulated
    @Tag("system")
    void aReadThatIsAllowedWhenDownIsServedWhenItsWaitForTheLeaseEnds() {
        assertThat(ask(primary, "CONFIG", "SET", "cluster-allow-reads-when-down", "yes")).isEqualTo("OK");
        assertThat(ask(primary, "SET", KEY, "old")).isEqualTo("OK");
        assertThat(ask(primary, "CONFIG", "SET", "cluster-node-timeout", "20000")).isEqualTo("OK");

        cluster.isolate(primary);
        await().until(() -> ask(replica, "SET", KEY, "new").equals("OK"));

        assertThat(primary.view().ok()).isTrue();
        assertThat(ask(primary, "GET", KEY)).isEqualTo("old");
    }

    @Simulated
    @Tag("system")
    void theStandalonePortShowsNoWriteThatTheReplicaLacks() {
        int port = StandalonePorts.open(primary.embedded());
        try (Jedis client = new Jedis("127.0.0.1", port, REPLY_MS_MAX);
                Connection writer = Connection.raw(port);
                Connection later = Connection.raw(port)) {
            client.set("k", "old");
            cluster.cut(primary, replica);

            assertThat(writer.request("SET", "k", "new").isSilent(5000)).as("a write that has run waits for the replica").isTrue();
            assertThat(later.request("SET", "l", "new").isSilent(1000)).as("a later write waits for the quorum").isTrue();
            assertThatThrownBy(() -> client.get("k")).isInstanceOf(JedisConnectionException.class).hasMessageNotContaining("timed");
            try (Connection impatient = Connection.raw(port)) {
                assertThat(impatient.request("SET", "abandoned", "new").isSilent(100)).isTrue();
            }
            writer.sendNoMore();
            assertThat(writer.isSilent(6000)).as("the reply also waits for a client that has closed its side").isTrue();
            cluster.heal();
            assertThat(writer.reply()).isEqualTo("OK");
            assertThat(later.reply()).isEqualTo("OK");
            assertThat(later.isSilent(200)).isTrue();
            assertThat(later.cli("GET", "abandoned")).isEqualTo("(nil)");
        }
    }

    @Simulated
    @Tag("system")
    void aReadAtTheStandalonePortWaitsOnlyForTheWritesToItsOwnKeys() {
        int port = StandalonePorts.open(primary.embedded());
        try (Connection writer = Connection.raw(port); Connection reader = Connection.raw(port)) {
            writer.cli("SET", "other", "old");
            writer.cli("SET", "expiring", "old", "PX", "300");
            List.of("samples", "sums").forEach(series -> writer.cli("TS.CREATE", series));
            assertThat(writer.cli("TS.CREATERULE", "samples", "sums", "AGGREGATION", "sum", "10")).isEqualTo("OK");
            writer.cli("TS.ADD", "samples", "1", "5");
            cluster.cut(primary, replica);

            writer.send("SET a 1\r\nMSET b 1 c 1\r\nMULTI\r\nINCR d\r\nEXEC\r\nPUBLISH news 1\r\n");
            assertThat(writer.request("EVAL", "redis.call('SET', 'undeclared', 1)", "0").isSilent(600)).isTrue();
            assertThat(reader.cli("GET", "other")).isEqualTo("\"old\"");
            Stream.of("a", "c", "d", "undeclared", "expiring").forEach(key -> assertWaits(port, "GET", key));

            assertThat(writer.request("TS.ADD", "samples", "11", "5").isSilent(100)).isTrue();
            assertWaits(port, "TS.GET", "sums");
        }
    }

    @Simulated
    @Tag("system")
    void theDumpOfALongSeriesWaitsForTheWritesThatItShows() {
        try (Connection writer = Connection.raw(primary.port()); Connection reader = Connection.raw(primary.port())) {
            writer.cli("EVAL", "for i = 1, 20000 do redis.call('TS.ADD', KEYS[1], i, math.sqrt(i)) end", "1", KEY);
            cluster.cut(primary, replica);
            assertThat(writer.request("TS.ADD", KEY, "20001", "1").isSilent(20)).isTrue();
            assertThat(reader.request("DUMP", KEY).isSilent(500)).isTrue();

            cluster.heal();
            assertThat(reader.frame()).isInstanceOf(Frame.Bulk.class);
        }
    }

    @Simulated
    @Tag("system")
    void aReadAtTheStandalonePortOutlastsTheTimeoutIfAWriteHasRunBehindIt() {
        int port = StandalonePorts.open(primary.embedded());
        try (Connection writer = Connection.raw(port); Connection shared = Connection.raw(port)) {
            writer.cli("RPUSH", "jobs", "job");
            cluster.cut(primary, replica);
            assertThat(writer.request("SET", "k", "new").isSilent(20)).isTrue();
            assertThat(shared.request("GET", "k").isSilent(20)).isTrue();
            assertThat(shared.request("LPOP", "jobs").isSilent(5000)).isTrue();

            cluster.heal();
            assertThat(List.of(shared.reply(), shared.reply())).containsExactly("\"new\"", "\"job\"");
        }
    }

    private static void assertWaits(int port, String... read) {
        try (Connection reader = Connection.raw(port)) {
            assertThat(reader.request(read).isSilent(100)).as("%s waits", List.of(read)).isTrue();
        }
    }

    @Simulated
    @Tag("system")
    void noReplyShowsAWriteThatTheReplicaLacks() {
        assertThat(ask(primary, "FT.CREATE", "index", "SCHEMA", "colour", "TAG")).isEqualTo("OK");
        await().until(() -> ask(other, "FT.SEARCH", "index", "*", "LIMIT", "0", "0").equals("[0]"));
        cluster.cut(primary, replica);

        CompletableFuture<String> write = askLater(primary, "HSET", KEY, "colour", "red");
        await().until(() -> ask(primary, "CLUSTER", "COUNTKEYSINSLOT", "0").equals("1"));
        List<CompletableFuture<String>> searches = List.of(primary, other).stream()
                .map(node -> askLater(node, "FT.SEARCH", "index", "@colour:{red}", "LIMIT", "0", "0")).toList();

        assertThat(write.join()).startsWith("UNCONFIRMED");
        assertThat(ask(primary, "HGET", KEY, "colour")).startsWith("TRYAGAIN");
        assertThat(searches).noneMatch(CompletableFuture::isDone);

        cluster.heal();
        assertThat(searches).allSatisfy(search -> assertThat(search.join()).isEqualTo("[1]"));
        await().until(() -> ask(primary, "HGET", KEY, "colour").equals("red"));
    }

    @Simulated
    @Tag("system")
    void aRedirectDoesNotShowADeletionThatTheReplicaLacks() {
        String key = "b";
        String slot = ask(primary, "CLUSTER", "KEYSLOT", key);
        assertThat(ask(primary, "SET", key, "1")).isEqualTo("OK");
        assertThat(ask(primary, "CLUSTER", "SETSLOT", slot, "MIGRATING", other.id().hex())).isEqualTo("OK");
        cluster.cut(primary, replica);

        assertThat(ask(primary, "DEL", key)).startsWith("UNCONFIRMED");
        assertThat(ask(primary, "GET", key)).startsWith("TRYAGAIN");

        cluster.heal();
        await().until(() -> ask(primary, "GET", key).startsWith("ASK"));
        assertThat(ask(primary, "CLUSTER", "SETSLOT", slot, "STABLE")).isEqualTo("OK");
    }
}
