package io.granary.node.drivers;

import static io.granary.slots.kit.Timeouts.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.gossip.NodeId;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.kit.JedisClients;
import io.lettuce.core.RedisURI;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.ClusterTopologyRefreshOptions;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.api.StatefulRedisClusterConnection;
import io.lettuce.core.json.JsonPath;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.RedisJsonTemplate;
import redis.clients.jedis.json.Path2;

/** Spring Data Redis, Jedis and Lettuce change documents on a cluster of six nodes, while a primary fails. */
@Tag("system")
class JsonClientsTest {

    private static final int DOCUMENTS = 30;
    private static final long PAUSE_NANOS = 1_000_000;

    /** How long a client waits for a primary that has failed. It is long enough for a busy machine. */
    private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(10);

    /** What the test asks of each client. */
    private interface Client extends AutoCloseable {

        void create(String key);

        /** Appends a number to the array in a document. */
        void append(String key, int number);

        List<Integer> numbers(String key);

        @Override
        void close();
    }

    private final AtomicBoolean writing = new AtomicBoolean(true);

    /** The numbers that were acknowledged, by key. */
    private final Map<String, List<Integer>> acknowledged = new ConcurrentHashMap<>();

    @Test
    void noAcknowledgedChangeIsLost() throws InterruptedException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(
                3, 1, "--cluster-node-timeout", "2000")) {
            int port = cluster.node(4).port();
            List<Client> clients = List.of(new Jedis(port), new Lettuce(port), new Spring(port));
            List<Thread> threads = new ArrayList<>();
            for (Client client : clients) {
                threads.add(Thread.ofVirtual().start(() -> write(client)));
            }
            awaitMore();
            EmbeddedNode victim = cluster.node(0);
            NodeId lost = victim.id();
            victim.stop();
            EmbeddedNode witness = cluster.node(4);
            await().until(() -> witness.view().ok() && !witness.view().owner(0).id().equals(lost));
            awaitMore();
            writing.set(false);
            for (Thread thread : threads) {
                assertThat(thread.join(TIMEOUT)).isTrue();
            }
            for (Client client : clients) {
                acknowledged.forEach((key, numbers) -> assertThat(client.numbers(key)).as(key).containsAll(numbers));
                client.close();
            }
        }
    }

    /** Waits until each document has got further numbers. */
    private void awaitMore() {
        Map<String, Integer> before = new ConcurrentHashMap<>();
        acknowledged.forEach((key, numbers) -> before.put(key, numbers.size()));
        await().until(() -> acknowledged.size() == 3 * DOCUMENTS && acknowledged.entrySet().stream()
                .allMatch(entry -> entry.getValue().size() > before.getOrDefault(entry.getKey(), 0) + 3));
    }

    private void write(Client client) {
        String name = client.getClass().getSimpleName();
        Set<String> created = new HashSet<>();
        for (int i = 0; writing.get(); i++) {
            String key = name + ":" + i % DOCUMENTS;
            try {
                if (!created.contains(key)) {
                    client.create(key);
                    created.add(key);
                }
                client.append(key, i);
                acknowledged.computeIfAbsent(key, _ -> new CopyOnWriteArrayList<>()).add(i);
                LockSupport.parkNanos(PAUSE_NANOS);
            } catch (RuntimeException _) {
                // The primary has failed. The client does not know whether the number was added.
            }
        }
    }

    private static final class Jedis implements Client {

        private final redis.clients.jedis.RedisClusterClient client;

        Jedis(int port) {
            client = JedisClients.ofCluster(port);
        }

        @Override
        public void create(String key) {
            assertThat(client.jsonSet(key, Path2.ROOT_PATH, "{\"numbers\":[],\"by\":\"jedis\"}")).isEqualTo("OK");
        }

        @Override
        public void append(String key, int number) {
            assertThat(client.jsonArrAppend(key, Path2.of("$.numbers"), number)).hasSize(1);
        }

        @Override
        public List<Integer> numbers(String key) {
            org.json.JSONArray found = (org.json.JSONArray) client.jsonGet(key, Path2.of("$.numbers[*]"));
            return found.toList().stream().map(Integer.class::cast).toList();
        }

        @Override
        public void close() {
            client.close();
        }
    }

    private static final class Lettuce implements Client {

        private static final JsonPath NUMBERS = JsonPath.of("$.numbers");

        private final RedisClusterClient client;
        private final StatefulRedisClusterConnection<String, String> connection;

        Lettuce(int port) {
            client = RedisClusterClient.create(
                    RedisURI.Builder.redis("127.0.0.1", port).withTimeout(COMMAND_TIMEOUT).build());
            client.setOptions(ClusterClientOptions.builder().topologyRefreshOptions(
                    ClusterTopologyRefreshOptions.builder().enablePeriodicRefresh(Duration.ofMillis(500)).build()).build());
            connection = client.connect();
        }

        @Override
        public void create(String key) {
            assertThat(connection.sync().jsonSet(key, JsonPath.ROOT_PATH, "{\"numbers\":[],\"by\":\"lettuce\"}")).isEqualTo("OK");
        }

        @Override
        public void append(String key, int number) {
            assertThat(connection.sync().jsonArrappend(key, NUMBERS, Integer.toString(number))).hasSize(1);
        }

        @Override
        public List<Integer> numbers(String key) {
            String text = connection.sync().jsonGetRaw(key, JsonPath.of("$.numbers[*]")).getFirst();
            return Stream.of(text.substring(1, text.length() - 1).split(",")).map(Integer::valueOf).toList();
        }

        @Override
        public void close() {
            connection.close();
            client.shutdown();
        }
    }

    private static final class Spring implements Client {

        private final LettuceConnectionFactory factory;
        private final RedisJsonTemplate<String> template;

        Spring(int port) {
            ClusterClientOptions options = ClusterClientOptions.builder().topologyRefreshOptions(
                    ClusterTopologyRefreshOptions.builder().enablePeriodicRefresh(Duration.ofMillis(500)).build()).build();
            factory = new LettuceConnectionFactory(new RedisClusterConfiguration(List.of("127.0.0.1:" + port)),
                    LettuceClientConfiguration.builder().commandTimeout(COMMAND_TIMEOUT).clientOptions(options).build());
            factory.afterPropertiesSet();
            factory.start();
            template = RedisJsonTemplate.create(factory);
        }

        @Override
        public void create(String key) {
            assertThat(template.set(key, Map.of("numbers", List.of(), "by", "spring"))).isTrue();
        }

        @Override
        public void append(String key, int number) {
            assertThat(template.array(key).path("$.numbers").append(number)).hasSize(1);
        }

        @Override
        public List<Integer> numbers(String key) {
            return template.value(key).path("$.numbers").get().as(new ParameterizedTypeReference<List<Integer>>() { });
        }

        @Override
        public void close() {
            factory.destroy();
        }
    }
}
