package io.granary.node.embedded;

import static io.granary.node.kit.OneRequest.ask;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.JedisClients;
import io.granary.slots.kit.Connection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.RedisClusterClient;

/** Three primaries and their replicas keep all keys through syncs, a failover, a slot move and a restart. */
final class SixNodesTest {

    private static final int KEYS = 300;

    /** A key in slot 0, which the first primary owns. */
    private static final String COUNTER = "{06S}";

    private final EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(
            3, 1, "--appendonly", "yes", "--repl-diskless-sync-delay", "0", "--enable-debug-command", "yes");
    private final EmbeddedNode primary = cluster.node(0);
    private final EmbeddedNode other = cluster.node(1);
    private final EmbeddedNode replica = cluster.node(3);

    @BeforeEach
    void fill() {
        try (RedisClusterClient client = JedisClients.ofCluster(other.port())) {
            for (int i = 0; i < KEYS; i++) {
                client.set("key:" + i, "value:" + i);
            }
        }
    }

    @AfterEach
    void checkAllKeys() {
        try (cluster; RedisClusterClient client = JedisClients.ofCluster(other.port())) {
            for (int i = 0; i < KEYS; i++) {
                assertThat(client.get("key:" + i)).isEqualTo("value:" + i);
            }
        }
    }

    @Test
    void aReplicaSyncsPartiallyIfItCanAndOtherwiseFully() {
        assertThat(ask(other, "GET", COUNTER)).isEqualTo("MOVED 0 " + primary.address());
        assertThat(ask(replica, "GET", COUNTER)).isEqualTo("MOVED 0 " + primary.address());

        ask(primary, "CONFIG", "RESETSTAT");
        assertThat(ask(primary, "CLIENT", "KILL", "TYPE", "replica")).isEqualTo("1");
        incrementOnBoth();
        assertThat(ask(primary, "INFO", "stats")).contains("sync_full:0\r", "sync_partial_ok:1\r");

        assertThat(ask(primary, "DEBUG", "CHANGE-REPL-ID")).isEqualTo("OK");
        assertThat(ask(primary, "CLIENT", "KILL", "TYPE", "replica")).isEqualTo("1");
        incrementOnBoth();
        assertThat(ask(primary, "INFO", "stats")).contains("sync_full:1\r");
        assertThat(ask(replica, "DBSIZE")).isEqualTo(ask(primary, "DBSIZE"));
    }

    @Test
    void aReplicaReplacesItsDeadPrimaryWhichReturnsAsAReplica() {
        incrementOnBoth();
        try (var _ = new ShortNodeTimeout(cluster)) {
            primary.stop();
            await().until(() -> replica.view().isMine(0));
        }
        primary.start();
        await().until(() -> replica.id().equals(primary.view().myself().primary()));
        cluster.awaitOk();
        assertThat(ask(replica, "GET", COUNTER)).isEqualTo("1");
        assertThat(ask(primary, "GET", COUNTER)).isEqualTo("MOVED 0 " + replica.address());
    }

    @Test
    void slotsMoveUnderWritesAndAllNodesRestartFromTheirFiles() {
        AtomicBoolean ended = new AtomicBoolean();
        AtomicLong confirmed = new AtomicLong();
        CompletableFuture<Void> writer = CompletableFuture.runAsync(() -> count(confirmed, ended), Thread::startVirtualThread);
        try {
            await().until(() -> writer.isDone() || confirmed.get() > 0);
            assertThat(ask(primary, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "999", "NODE", other.id().hex())).isEqualTo("OK");
            await().until(() -> cluster.nodes().stream().allMatch(node -> node.view().owner(0).id().equals(other.id())));
            long before = confirmed.get();
            await().until(() -> writer.isDone() || confirmed.get() > before + 1);
        } finally {
            ended.set(true);
        }
        writer.join();

        List<EmbeddedNode> nodes = cluster.nodes();
        nodes.reversed().forEach(EmbeddedNode::stop);
        nodes.forEach(EmbeddedNode::start);
        cluster.awaitOk();
        try (RedisClusterClient client = JedisClients.ofCluster(primary.port())) {
            assertThat(client.get(COUNTER)).isEqualTo(Long.toString(confirmed.get()));
        }
        assertThat(primary.view().isMine(0)).isFalse();
    }

    /** Each reply shows that all earlier increments have run exactly once. */
    private void count(AtomicLong confirmed, AtomicBoolean ended) {
        try (RedisClusterClient client = JedisClients.ofCluster(primary.port())) {
            while (!ended.get()) {
                assertThat(client.incr(COUNTER)).isEqualTo(confirmed.incrementAndGet());
            }
        }
    }

    /** Returns when the replica has the increment, and so all earlier writes. */
    private void incrementOnBoth() {
        try (Connection client = Connection.raw(primary.port())) {
            assertThat(client.cli("INCR", COUNTER)).startsWith("(integer)");
            assertThat(client.cli("WAIT", "1", "0")).isEqualTo("(integer) 1");
        }
    }
}
