package io.granary.node.pubsub;

import static io.granary.node.kit.OneRequest.cli;
import static io.granary.slots.kit.Timeouts.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.gossip.NodeId;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.slots.Slot;
import io.granary.slots.tier.Programs;
import io.lettuce.core.RedisURI;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.ClusterTopologyRefreshOptions;
import io.lettuce.core.pubsub.RedisPubSubAdapter;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.JedisPubSub;
import redis.clients.jedis.RedisClusterClient;
import redis.clients.jedis.exceptions.JedisException;

/** Subscribers get messages again after the primary to which they were connected has failed. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("system")
class SubscriptionsThroughFailoverTest {

    private final Set<String> received = ConcurrentHashMap.newKeySet();

    @SuppressWarnings("NullAway.Init")
    private EmbeddedCluster cluster;

    @BeforeAll
    void start() {
        cluster = EmbeddedCluster.startWithReplicas(3, 1, "--cluster-node-timeout", "2000");
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    private Stream<EmbeddedNode> running() {
        return cluster.nodes().stream().filter(EmbeddedNode::isRunning);
    }

    private boolean hasSubscriber(EmbeddedNode node, String channel) {
        return cli(node, "PUBSUB", "NUMSUB", channel).contains("(integer) 1");
    }

    /**
     * Stops the node that the subscriber is connected to, after making it a primary. Then publishes on another node until the subscriber
     * gets a message again.
     */
    private void failOverUnder(String channel) {
        await().until(() -> running().anyMatch(node -> hasSubscriber(node, channel)));
        EmbeddedNode node = running().filter(each -> hasSubscriber(each, channel)).findFirst().orElseThrow();
        if (!node.view().myself().isPrimary()) {
            cli(node, "CLUSTER", "FAILOVER");
            await().until(() -> node.view().myself().isPrimary());
        }
        NodeId id = node.id();
        node.stop();
        EmbeddedNode other = running().findFirst().orElseThrow();
        await().until(() -> other.view().ok()
                && IntStream.range(0, Slot.COUNT).noneMatch(slot -> other.view().owner(slot).id().equals(id)));
        String message = "behind the failover of " + channel;
        await().until(() -> {
            cli(other, "PUBLISH", channel, message);
            return received.contains(message);
        });
        node.start();
        cluster.awaitOk();
    }

    @Test
    void jedisSubscribesAgain() throws InterruptedException {
        Set<HostAndPort> nodes = cluster.nodes().stream().map(node -> new HostAndPort("127.0.0.1", node.port()))
                .collect(Collectors.toSet());
        JedisPubSub listener = new JedisPubSub() {
            @Override
            public void onMessage(String channel, String message) {
                received.add(message);
            }
        };
        try (RedisClusterClient client = RedisClusterClient.create(nodes)) {
            Thread subscriber = Thread.ofVirtual().start(() -> {
                while (!Thread.currentThread().isInterrupted()) {
                    try {
                        client.subscribe(listener, "jedis");
                    } catch (JedisException _) {
                        // Jedis does not subscribe again by itself
                    }
                }
            });
            failOverUnder("jedis");
            // Interrupting a virtual thread closes the socket that it reads from.
            subscriber.interrupt();
            assertThat(subscriber.join(TIMEOUT)).isTrue();
        }
    }

    @Test
    void lettuceStaysSubscribed() {
        var client = io.lettuce.core.cluster.RedisClusterClient.create(cluster.nodes().stream()
                .map(node -> RedisURI.builder().withHost("127.0.0.1").withPort(node.port()).withTimeout(TIMEOUT).build()).toList());
        client.setOptions(ClusterClientOptions.builder().topologyRefreshOptions(ClusterTopologyRefreshOptions.builder()
                .enablePeriodicRefresh(Duration.ofSeconds(2)).build()).build());
        try {
            var connection = client.connectPubSub();
            connection.addListener(new RedisPubSubAdapter<String, String>() {
                @Override
                public void message(String channel, String message) {
                    received.add(message);
                }
            });
            connection.sync().subscribe("lettuce");
            failOverUnder("lettuce");
        } finally {
            client.shutdown(Duration.ZERO, Duration.ofSeconds(5));
        }
    }

    @Test
    void ioredisStaysSubscribed() throws IOException {
        Path module = Programs.installed("ioredis/node_modules/ioredis");
        Process client = new ProcessBuilder(
                Programs.find("node").toString(), "src/test/resources/clients/ioredis-subscriber.js", module.toString(),
                Integer.toString(cluster.node(0).port()), "ioredis").redirectErrorStream(true).start();
        Thread.ofVirtual().start(() -> client.inputReader().lines().forEach(received::add));
        try {
            failOverUnder("ioredis");
        } finally {
            client.destroy();
            client.onExit().join();
        }
    }
}
