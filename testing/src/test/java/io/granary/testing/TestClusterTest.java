package io.granary.testing;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.node.embedded.EmbeddedNode;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.RedisClusterClient;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.exceptions.JedisException;
import redis.clients.jedis.params.SetParams;

/**
 * What an application sees of each fault, through Jedis. The node timeout is so long that a busy machine causes no failover.
 * {@link SilentNodesTest} has the faults that only a timeout reveals.
 */
@GranaryTest(directives = {"--appendonly", "yes", "--appendfsync", "always", "--cluster-node-timeout", "60000"})
class TestClusterTest {

    /** After a failed request, Jedis sleeps for a part of this time. */
    private static final Duration RETRIES = Duration.ofSeconds(30);

    private final TestCluster cluster;
    private RedisClusterClient client;

    TestClusterTest(TestCluster cluster) {
        this.cluster = cluster;
    }

    @BeforeEach
    void connect() {
        Set<HostAndPort> nodes = cluster.addresses().stream()
                .map(address -> new HostAndPort(address.getAddress().getHostAddress(), address.getPort())).collect(Collectors.toSet());
        client = RedisClusterClient.builder().nodes(nodes).maxTotalRetriesDuration(RETRIES)
                .clientConfig(DefaultJedisClientConfig.builder().timeoutMillis(TIMEOUT_MS).build()).build();
    }

    @AfterEach
    void disconnect() {
        client.close();
    }

    private static Jedis direct(EmbeddedNode node) {
        return new Jedis("127.0.0.1", node.port(), TIMEOUT_MS);
    }

    private static ConditionFactory await() {
        return Awaitility.await().atMost(TestCluster.TIMEOUT);
    }

    @Test
    void aReplicaReplacesAKilledPrimary() {
        EmbeddedNode primary = cluster.primaryOf("cart:42");
        try (Jedis writer = direct(primary)) {
            writer.set("cart:42", "3 books");
            assertThat(writer.waitReplicas(1, 30_000)).isEqualTo(1);
        }
        await().until(() -> !cluster.replicasOf(primary).isEmpty());
        EmbeddedNode replica = cluster.replicasOf(primary).getFirst();

        cluster.kill(primary);
        cluster.awaitOk();

        assertThat(cluster.primaryOf("cart:42")).isSameAs(replica);
        assertThat(client.get("cart:42")).isEqualTo("3 books");

        cluster.restart(primary);
        await().until(() -> cluster.replicasOf(replica).contains(primary));
    }

    @Test
    void sessionsExpireOnAllNodesWhenTheClockMoves() {
        client.set("session:a", "anna", SetParams.setParams().ex(1800));
        client.set("session:b", "berta", SetParams.setParams().ex(3600));
        client.set("session:c", "carla", SetParams.setParams().ex(1800));
        Instant before = cluster.clock().now();

        cluster.clock().advance(Duration.ofMinutes(30));

        assertThat(client.exists("session:a")).isFalse();
        assertThat(client.exists("session:c")).isFalse();
        assertThat(client.ttl("session:b")).isBetween(1L, 1800L);
        try (Jedis node = direct(cluster.nodes().getFirst())) {
            assertThat(Long.parseLong(node.time().getFirst())).isGreaterThanOrEqualTo(before.getEpochSecond() + 1800);
        }
    }

    @Test
    void theClockDoesNotGoBack() {
        assertThatThrownBy(() -> cluster.clock().advance(Duration.ofSeconds(-1))).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void aClientIsRedirectedAfterItsSlotHasMoved() {
        client.set("cart:42", "3 books");
        EmbeddedNode source = cluster.primaryOf("cart:42");
        EmbeddedNode target = cluster.nodes().stream().filter(node -> node != source && node.view().myself().isPrimary()).findFirst()
                .orElseThrow();

        cluster.moveSlotOf("cart:42", target);

        try (Jedis old = direct(source)) {
            assertThatThrownBy(() -> old.get("cart:42")).isInstanceOf(JedisDataException.class)
                    .hasMessageStartingWith("MOVED").hasMessageEndingWith(":" + target.port());
        }
        assertThat(client.get("cart:42")).isEqualTo("3 books");
    }

    @Test
    void aFullDiskRefusesWritesUntilItHasRoom() {
        client.set("owner:{cart:42}", "Ada");
        EmbeddedNode primary = cluster.primaryOf("cart:42");

        cluster.fillDisk(primary);

        await().untilAsserted(() -> assertThatThrownBy(() -> client.set("cart:42", "4 books"))
                .isInstanceOf(JedisDataException.class).hasMessageContaining("No space left on device"));
        assertThat(client.get("owner:{cart:42}")).isEqualTo("Ada");

        cluster.clearDisk(primary);
        await().ignoreExceptions().until(() -> "OK".equals(client.set("cart:42", "5 books")));
    }

    @Test
    void aRuleRefusesACommandOnceAndCountsIt() {
        CommandRule sets = cluster.on("SET").fail("OOM command not allowed when used memory > 'maxmemory'.").times(1);

        assertThatThrownBy(() -> client.set("cart:42", "3 books")).isInstanceOf(JedisDataException.class).hasMessageStartingWith("OOM");
        assertThat(client.set("cart:42", "3 books")).isEqualTo("OK");
        assertThat(sets.count()).isEqualTo(2);
    }

    @Test
    void aRuleDelaysOneCommandAndNoOther() {
        client.set("cart:42", "3 books");
        cluster.on("GET").delay(Duration.ofMillis(300));

        long start = System.nanoTime();
        assertThat(client.get("cart:42")).isEqualTo("3 books");
        assertThat(System.nanoTime() - start).isGreaterThanOrEqualTo(Duration.ofMillis(300).toNanos());
    }

    @Test
    void aRuleClosesTheConnectionOfACommand() {
        cluster.on("client setname").drop();

        try (Jedis node = direct(cluster.nodes().getFirst())) {
            assertThat(node.ping()).isEqualTo("PONG");
            assertThatThrownBy(() -> node.clientSetname("shop")).isInstanceOf(JedisException.class);
        }
    }

    @Test
    void anErrorWithoutACodeOrWithTwoLinesIsRefused() {
        assertThatThrownBy(() -> cluster.on("SET").fail("-OOM")).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> cluster.on("SET").fail("OOM\r\n+OK")).isInstanceOf(IllegalArgumentException.class);
    }
}
