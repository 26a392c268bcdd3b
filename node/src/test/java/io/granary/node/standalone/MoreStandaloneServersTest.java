package io.granary.node.standalone;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.conformance.Wire;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.embedded.NodePorts;
import io.granary.node.embedded.ShortNodeTimeout;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Two standalone servers inside a cluster. They have nothing in common but their nodes. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class MoreStandaloneServersTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final int HOME_OF_SECOND = 8193;
    /** A key of the cluster that shares the lock of the first server. */
    private static final String NAME_IN_SLOT_0 = "key:24358";

    private EmbeddedCluster cluster;
    /** The ports of the first primary, which owns the slot of the first server only. */
    private List<Integer> ports;

    @BeforeAll
    void start() {
        cluster = EmbeddedCluster.startWithReplicas(3, 1, "--appendonly", "yes");
        ports = StandalonePorts.openAll(cluster.node(0), 2);
        assertThat(cluster.node(0).view().owner(HOME_OF_SECOND).id()).isEqualTo(cluster.node(1).id());
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    private EmbeddedNode owner(int slot) {
        return cluster.nodes().stream().filter(node -> node.view().owner(slot).id().equals(node.id())).findFirst().orElseThrow();
    }

    @BeforeEach
    void empty() {
        for (int port : ports) {
            await().atMost(PATIENCE).ignoreExceptionsInstanceOf(UncheckedIOException.class).until(() -> {
                try (Wire client = Wire.to(port)) {
                    return client.ask("FLUSHALL").equals("OK");
                }
            });
        }
    }

    @Test
    void keysClientsAndChannelsAreApart() {
        try (Wire first = Wire.to(ports.get(0)); Wire second = Wire.to(ports.get(1));
                Wire node = Wire.to(owner(HOME_OF_SECOND).port())) {
            assertThat(first.ask("MSET", "a", "1", "b", "1")).isEqualTo("OK");
            assertThat(second.ask("SET", "a", "2")).isEqualTo("OK");
            assertThat(second.ask("SELECT", "15")).isEqualTo("OK");
            assertThat(second.ask("SELECT", "16")).isEqualTo("(error) ERR DB index is out of range");
            assertThat(second.ask("SET", "c", "3")).isEqualTo("OK");
            assertThat(second.ask("KEYS", "*")).isEqualTo("1) \"c\"");
            assertThat(second.ask("RANDOMKEY")).isEqualTo("\"c\"");
            assertThat(second.ask("SWAPDB", "0", "15")).isEqualTo("OK");
            assertThat(second.ask("GET", "a")).isEqualTo("\"2\"");
            assertThat(second.ask("COPY", "a", "a2", "DB", "3")).isEqualTo("(integer) 1");
            assertThat(second.ask("EVAL", "redis.call('SELECT', 3) return redis.call('KEYS', '*')", "0")).isEqualTo("1) \"a2\"");
            assertThat(second.ask("INFO", "keyspace")).contains("db0:keys=1", "db3:keys=1", "db15:keys=1");
            assertThat(first.ask("GET", "a")).isEqualTo("\"1\"");
            assertThat(first.ask("INFO", "keyspace")).contains("db0:keys=2").doesNotContain("db3", "db15");

            assertThat(second.ask("CLIENT", "LIST").lines().filter(line -> line.contains("id="))).hasSize(1);
            assertThat(first.ask("SUBSCRIBE", "news")).contains("news");
            assertThat(second.ask("PUBLISH", "news", "hello")).isEqualTo("(integer) 0");

            assertThat(node.ask("CLUSTER", "COUNTKEYSINSLOT", Integer.toString(HOME_OF_SECOND))).isEqualTo("(integer) 3");
            assertThat(node.ask("INFO", "standalone")).contains("standalone_served:0").containsPattern("standalone2:port=\\d+,tls_port=0,served=1,keys=3,clients=1,");
            assertThat(node.ask("CLUSTER", "SETSLOT", Integer.toString(HOME_OF_SECOND), "MIGRATING", owner(0).id().hex()))
                    .contains("Slot 8193 has keys of the standalone server");
            assertThat(second.ask("FLUSHALL")).isEqualTo("OK");
            assertThat(second.ask("DBSIZE")).isEqualTo("(integer) 0");
        }
        try (Wire first = Wire.to(ports.get(0))) {
            assertThat(first.ask("DBSIZE")).isEqualTo("(integer) 2");
        }
    }

    /** Each of them has a thread of its own if its port is open when the node starts. */
    @Test
    void aScriptKeepsOnlyItsOwnServerBusy() {
        int port = NodePorts.next();
        int other = NodePorts.next();
        try (EmbeddedCluster one = EmbeddedCluster.start(1, "--standalone-port", port + " " + other, "--busy-reply-threshold", "1");
                Wire first = Wire.to(port); Wire second = Wire.to(other); Wire node = Wire.to(one.node(0).port())) {
            assertThat(second.ask("SET", "k", "v")).isEqualTo("OK");
            first.request("EVAL", "redis.call('GET', 'k') while true do end", "0");
            await().atMost(PATIENCE).until(() -> node.ask("GET", NAME_IN_SLOT_0).startsWith("(error) BUSY"));
            assertThat(second.ask("GET", "k")).isEqualTo("\"v\"");
            assertThat(node.ask("SCRIPT", "KILL")).isEqualTo("OK");
        }
    }

    /** The first server's clients come back to the node that serves both, and do not wait for each other. */
    @Test
    void aServerMovesWithoutTheOther() {
        EmbeddedNode former = owner(HOME_OF_SECOND);
        EmbeddedNode target = owner(0);
        try (Wire first = Wire.to(ports.get(0)); Wire second = Wire.to(ports.get(1)); Wire operator = Wire.to(former.port())) {
            first.ask("SET", "k", "first");
            fill(second);
            second.ask("SELECT", "7");
            move(operator, target);
            assertThat(second.ask("GET", "k")).isEqualTo("\"second7\"");
            assertThat(second.ask("DBSIZE")).isEqualTo("(integer) 2");
            assertThat(first.ask("GET", "k")).isEqualTo("\"first\"");
            await().atMost(PATIENCE).until(() -> operator.ask("CLUSTER", "COUNTKEYSINSLOT", "8193").equals("(integer) 0"));
            try (Wire back = Wire.to(target.port())) {
                assertThat(back.ask("CLUSTER", "COUNTKEYSINSLOT", "8193")).isEqualTo("(integer) 32");
                move(back, former);
            }
            assertThat(second.ask("GET", "k")).isEqualTo("\"second7\"");
        }
    }

    private void move(Wire source, EmbeddedNode to) {
        assertThat(source.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "8193", "8193", "NODE", to.id().hex())).isEqualTo("OK");
        await().atMost(PATIENCE).until(() -> cluster.nodes().stream()
                .allMatch(node -> node.view().owner(HOME_OF_SECOND).id().equals(to.id())));
    }

    /** The append-only file has a base with all databases, and commands behind it. The new primary has them from the log. */
    @Test
    void filesAndReplicasHaveTheKeysOfAllServers() {
        EmbeddedNode owner = owner(HOME_OF_SECOND);
        try (Wire second = Wire.to(ports.get(1)); Wire operator = Wire.to(owner.port())) {
            fill(second);
            operator.ask("BGREWRITEAOF");
            await().atMost(PATIENCE).until(() -> operator.ask("INFO", "persistence").contains("aof_rewrite_in_progress:0"));
            second.ask("SELECT", "3");
            second.ask("SET", "late", "1");
            assertThat(second.ask("WAIT", "1", "0")).isEqualTo("(integer) 1");
        }
        try (var _ = new ShortNodeTimeout(cluster)) {
            owner.stop();
            requireFilled(ports.get(1));
        }
        owner.start();
        cluster.awaitOk();
        requireFilled(StandalonePorts.openAll(owner, 2).getLast());
        await().atMost(PATIENCE).until(() -> {
            try (Wire replica = Wire.to(owner.port())) {
                return replica.ask("CLUSTER", "COUNTKEYSINSLOT", "8193").equals("(integer) 33");
            }
        });
    }

    private static void fill(Wire client) {
        for (int i = 0; i < 16; i++) {
            client.ask("SELECT", Integer.toString(i));
            client.ask("SET", "k", "second" + i);
            client.ask("RPUSH", "list", "a", "b");
        }
    }

    private static void requireFilled(int port) {
        await().atMost(PATIENCE).ignoreExceptionsInstanceOf(UncheckedIOException.class).untilAsserted(() -> {
            try (Wire client = Wire.to(port)) {
                for (int i = 0; i < 16; i++) {
                    client.ask("SELECT", Integer.toString(i));
                    assertThat(client.ask("GET", "k")).isEqualTo("\"second" + i + "\"");
                    assertThat(client.ask("DBSIZE")).isEqualTo(i == 3 ? "(integer) 3" : "(integer) 2");
                }
            }
        });
    }
}
