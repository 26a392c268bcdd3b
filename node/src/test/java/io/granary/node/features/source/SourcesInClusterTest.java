package io.granary.node.features.source;

import static io.granary.slots.kit.Timeouts.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.gossip.NodeId;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.kit.JedisClients;
import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.slots.kit.Connection;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicIntegerArray;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.RedisClusterClient;
import redis.clients.jedis.exceptions.JedisException;

/** Sources in a cluster whose primaries fail and whose slots move. */
@Tag("system")
final class SourcesInClusterTest {

    private static final int CLIENTS = 300;
    private static final int KEYS = 40;

    private static final long SEED = Long.getLong("granary.seed", 1);

    private static WebService service;
    private static EmbeddedCluster cluster;

    @BeforeAll
    static void start(@TempDir Path folder) {
        service = new WebService();
        List<String> directives = new ArrayList<>(List.of(SourceFile.in(folder,
                "source rows row:* " + service.url() + "{1} timeout 60",
                "source changes change:* " + service.url() + "{1} write behind")));
        directives.addAll(List.of("--cluster-node-timeout", "3000"));
        cluster = EmbeddedCluster.startWithReplicas(3, 1, directives.toArray(String[]::new));
    }

    @AfterAll
    static void stop() {
        cluster.close();
        service.close();
    }

    private static EmbeddedNode ownerOf(String key) {
        NodeId owner = running().view().owner(slot(key)).id();
        return cluster.nodes().stream().filter(node -> node.isRunning() && node.id().equals(owner)).findFirst().orElseThrow();
    }

    private static EmbeddedNode running() {
        return cluster.nodes().stream().filter(EmbeddedNode::isRunning).findFirst().orElseThrow();
    }

    private static int slot(String key) {
        return Slot.of(key.getBytes(StandardCharsets.US_ASCII));
    }

    @Test
    void theSourceSeesOneRequestAndReplicasSendClientsToThePrimary() {
        service.row("one", "value");
        EmbeddedNode owner = ownerOf("row:one");
        List<Connection> clients = new ArrayList<>();
        service.whileSilent(() -> {
            for (int i = 0; i < CLIENTS; i++) {
                clients.add(Connection.raw(owner.port()).request("GET", "row:one"));
            }
            await().until(() -> service.count("GET one") == 1);
            EmbeddedNode replica = cluster.nodes().stream()
                    .filter(node -> owner.id().equals(node.view().myself().primary())).findFirst().orElseThrow();
            try (Connection reader = Connection.raw(replica.port())) {
                reader.cli("READONLY");
                assertThat(reader.request("GET", "row:one").frame())
                        .isEqualTo(new Frame.ErrorFrame("MOVED " + slot("row:one") + " " + owner.address()));
            }
        });
        for (Connection client : clients) {
            assertThat(client.frame().text()).isEqualTo("value");
            client.close();
        }
        assertThat(service.count("GET one")).isEqualTo(1);
    }

    @Test
    @Tag("seeded")
    void theSourceGetsTheNewestConfirmedValueOfEveryKey() throws InterruptedException {
        Random random = new Random(SEED);
        AtomicIntegerArray tried = new AtomicIntegerArray(KEYS);
        AtomicIntegerArray confirmed = new AtomicIntegerArray(KEYS);
        AtomicBoolean writing = new AtomicBoolean(true);
        try (RedisClusterClient client = JedisClients.ofCluster(cluster.node(5).port())) {
            Thread writer = Thread.ofVirtual().start(() -> {
                for (int i = 0; writing.get(); i = (i + 1) % KEYS) {
                    write(client, i, tried, confirmed);
                }
            });
            awaitMore(confirmed);
            moveSlot("change:c" + random.nextInt(KEYS));
            service.status(503);
            awaitMore(confirmed);
            EmbeddedNode victim = ownerOf("change:c" + random.nextInt(KEYS));
            NodeId gone = victim.id();
            victim.stop();
            await().until(() -> running().view().ok() && running().view().ranges().stream()
                    .noneMatch(range -> range.owner().id().equals(gone)));
            victim.start();
            cluster.awaitOk();
            awaitMore(confirmed);
            moveSlot("change:c" + random.nextInt(KEYS));
            service.status(0);
            awaitMore(confirmed);
            writing.set(false);
            assertThat(writer.join(TIMEOUT)).isTrue();
        }
        await().untilAsserted(() -> {
            for (int i = 0; i < KEYS; i++) {
                assertThat(Integer.parseInt(service.rows().getOrDefault("c" + i, "0"))).as("seed %d, key %d", SEED, i)
                        .isBetween(confirmed.get(i), tried.get(i));
            }
        });
        Map<String, Integer> latest = new HashMap<>();
        for (String change : service.history()) {
            int equals = change.indexOf('=');
            int value = Integer.parseInt(change.substring(equals + 1));
            Integer before = latest.put(change.substring(0, equals), value);
            assertThat(before == null || before <= value).as("seed %d, %s after %s", SEED, change, before).isTrue();
        }
    }

    /** Writes the next number to a key. Only one thread writes. */
    private static void write(RedisClusterClient client, int i, AtomicIntegerArray tried, AtomicIntegerArray confirmed) {
        int value = tried.incrementAndGet(i);
        try {
            client.set("change:c" + i, Integer.toString(value));
            confirmed.set(i, value);
        } catch (JedisException _) {
            // it may have been written or not
        }
    }

    /** Waits until every key has got further values. */
    private static void awaitMore(AtomicIntegerArray confirmed) {
        int[] before = new int[KEYS];
        for (int i = 0; i < KEYS; i++) {
            before[i] = confirmed.get(i);
        }
        await().until(() -> {
            for (int i = 0; i < KEYS; i++) {
                if (confirmed.get(i) < before[i] + 3) {
                    return false;
                }
            }
            return true;
        });
    }

    private static void moveSlot(String key) {
        EmbeddedNode from = ownerOf(key);
        EmbeddedNode to = cluster.nodes().stream()
                .filter(node -> node.isRunning() && node.view().myself().isPrimary() && !node.id().equals(from.id()))
                .findFirst().orElseThrow();
        String slot = Integer.toString(slot(key));
        try (Connection operator = Connection.raw(from.port())) {
            assertThat(operator.cli("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", to.id().hex())).isEqualTo("OK");
        }
        await().until(() -> ownerOf(key).id().equals(to.id()));
    }
}
