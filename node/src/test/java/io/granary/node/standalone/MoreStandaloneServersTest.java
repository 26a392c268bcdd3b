package io.granary.node.standalone;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.embedded.NodePorts;
import io.granary.node.embedded.ShortNodeTimeout;
import io.granary.slots.kit.Connection;
import java.io.UncheckedIOException;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Two standalone servers inside a cluster. They have nothing in common but their nodes. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class MoreStandaloneServersTest {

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
            await().ignoreExceptionsInstanceOf(UncheckedIOException.class).until(() -> {
                try (Connection client = Connection.raw(port)) {
                    return client.cli("FLUSHALL").equals("OK");
                }
            });
        }
    }

    @Test
    void keysClientsAndChannelsAreApart() {
        try (Connection first = Connection.raw(ports.get(0)); Connection second = Connection.raw(ports.get(1));
                Connection node = Connection.raw(owner(HOME_OF_SECOND).port())) {
            assertThat(first.cli("MSET", "a", "1", "b", "1")).isEqualTo("OK");
            assertThat(second.cli("SET", "a", "2")).isEqualTo("OK");
            assertThat(second.cli("SELECT", "15")).isEqualTo("OK");
            assertThat(second.cli("SELECT", "16")).isEqualTo("(error) ERR DB index is out of range");
            assertThat(second.cli("SET", "c", "3")).isEqualTo("OK");
            assertThat(second.cli("KEYS", "*")).isEqualTo("1) \"c\"");
            assertThat(second.cli("RANDOMKEY")).isEqualTo("\"c\"");
            assertThat(second.cli("SWAPDB", "0", "15")).isEqualTo("OK");
            assertThat(second.cli("GET", "a")).isEqualTo("\"2\"");
            assertThat(second.cli("COPY", "a", "a2", "DB", "3")).isEqualTo("(integer) 1");
            assertThat(second.cli("EVAL", "redis.call('SELECT', 3) return redis.call('KEYS', '*')", "0")).isEqualTo("1) \"a2\"");
            assertThat(second.cli("INFO", "keyspace")).contains("db0:keys=1", "db3:keys=1", "db15:keys=1");
            assertThat(first.cli("GET", "a")).isEqualTo("\"1\"");
            assertThat(first.cli("INFO", "keyspace")).contains("db0:keys=2").doesNotContain("db3", "db15");

            assertThat(second.cli("CLIENT", "LIST").lines().filter(line -> line.contains("id="))).hasSize(1);
            assertThat(first.cli("SUBSCRIBE", "news")).contains("news");
            assertThat(second.cli("PUBLISH", "news", "hello")).isEqualTo("(integer) 0");

            assertThat(node.cli("CLUSTER", "COUNTKEYSINSLOT", Integer.toString(HOME_OF_SECOND))).isEqualTo("(integer) 3");
            assertThat(node.cli("INFO", "standalone")).contains("standalone_served:0")
                    .containsPattern("standalone2:port=\\d+,tls_port=0,served=1,keys=3,clients=1,");
            assertThat(node.cli("CLUSTER", "SETSLOT", Integer.toString(HOME_OF_SECOND), "MIGRATING", owner(0).id().hex()))
                    .contains("Slot 8193 has keys of the standalone server");
            assertThat(second.cli("FLUSHALL")).isEqualTo("OK");
            assertThat(second.cli("DBSIZE")).isEqualTo("(integer) 0");
        }
        try (Connection first = Connection.raw(ports.get(0))) {
            assertThat(first.cli("DBSIZE")).isEqualTo("(integer) 2");
        }
    }

    /** Each of them has a thread of its own if its port is open when the node starts. */
    @Test
    void aScriptKeepsOnlyItsOwnServerBusy() {
        int port = NodePorts.next();
        int other = NodePorts.next();
        try (EmbeddedCluster one = EmbeddedCluster.start(1, "--standalone-port", port + " " + other, "--busy-reply-threshold", "1");
                Connection first = Connection.raw(port); Connection second = Connection.raw(other);
                Connection node = Connection.raw(one.node(0).port())) {
            assertThat(second.cli("SET", "k", "v")).isEqualTo("OK");
            first.request("EVAL", "redis.call('GET', 'k') while true do end", "0");
            await().until(() -> node.cli("GET", NAME_IN_SLOT_0).startsWith("(error) BUSY"));
            assertThat(second.cli("GET", "k")).isEqualTo("\"v\"");
            assertThat(node.cli("SCRIPT", "KILL")).isEqualTo("OK");
        }
    }

    /** The first server's clients come back to the node that serves both, and do not wait for each other. */
    @Test
    @Tag("system")
    void aServerMovesWithoutTheOther() {
        EmbeddedNode former = owner(HOME_OF_SECOND);
        EmbeddedNode target = owner(0);
        try (Connection first = Connection.raw(ports.get(0)); Connection second = Connection.raw(ports.get(1));
                Connection operator = Connection.raw(former.port())) {
            first.cli("SET", "k", "first");
            fill(second);
            second.cli("SELECT", "7");
            move(operator, target);
            assertThat(second.cli("GET", "k")).isEqualTo("\"second7\"");
            assertThat(second.cli("DBSIZE")).isEqualTo("(integer) 2");
            assertThat(first.cli("GET", "k")).isEqualTo("\"first\"");
            await().until(() -> operator.cli("CLUSTER", "COUNTKEYSINSLOT", "8193").equals("(integer) 0"));
            try (Connection back = Connection.raw(target.port())) {
                assertThat(back.cli("CLUSTER", "COUNTKEYSINSLOT", "8193")).isEqualTo("(integer) 32");
                move(back, former);
            }
            assertThat(second.cli("GET", "k")).isEqualTo("\"second7\"");
        }
    }

    private void move(Connection source, EmbeddedNode to) {
        assertThat(source.cli("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "8193", "8193", "NODE", to.id().hex())).isEqualTo("OK");
        await().until(() -> cluster.nodes().stream().allMatch(node -> node.view().owner(HOME_OF_SECOND).id().equals(to.id())));
    }

    /** The append-only file has a base with all databases, and commands behind it. The new primary has them from the log. */
    @Test
    @Tag("system")
    void filesAndReplicasHaveTheKeysOfAllServers() {
        EmbeddedNode owner = owner(HOME_OF_SECOND);
        try (Connection second = Connection.raw(ports.get(1)); Connection operator = Connection.raw(owner.port())) {
            fill(second);
            operator.cli("BGREWRITEAOF");
            await().until(() -> operator.cli("INFO", "persistence").contains("aof_rewrite_in_progress:0"));
            second.cli("SELECT", "3");
            second.cli("SET", "late", "1");
            assertThat(second.cli("WAIT", "1", "0")).isEqualTo("(integer) 1");
        }
        try (var _ = new ShortNodeTimeout(cluster)) {
            owner.stop();
            requireFilled(ports.get(1));
        }
        owner.start();
        cluster.awaitOk();
        requireFilled(StandalonePorts.openAll(owner, 2).getLast());
        await().until(() -> {
            try (Connection replica = Connection.raw(owner.port())) {
                return replica.cli("CLUSTER", "COUNTKEYSINSLOT", "8193").equals("(integer) 33");
            }
        });
    }

    private static void fill(Connection client) {
        for (int i = 0; i < 16; i++) {
            client.cli("SELECT", Integer.toString(i));
            client.cli("SET", "k", "second" + i);
            client.cli("RPUSH", "list", "a", "b");
        }
    }

    private static void requireFilled(int port) {
        await().ignoreExceptionsInstanceOf(UncheckedIOException.class).untilAsserted(() -> {
            try (Connection client = Connection.raw(port)) {
                for (int i = 0; i < 16; i++) {
                    client.cli("SELECT", Integer.toString(i));
                    assertThat(client.cli("GET", "k")).isEqualTo("\"second" + i + "\"");
                    assertThat(client.cli("DBSIZE")).isEqualTo(i == 3 ? "(integer) 3" : "(integer) 2");
                }
            }
        });
    }
}
