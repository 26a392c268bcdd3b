package io.granary.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.embedded.NodePorts;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.redisson.Redisson;
import org.redisson.api.RQueue;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import redis.clients.jedis.Jedis;

/** Redisson finds the owner of the standalone server with its ordinary settings for Sentinel. */
@Tag("system")
class RedissonSentinelTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    /** A key in slot 0. */
    private static final String KEY = "";

    @Test
    void itGoesOnAfterAHandOverAndAfterAKill() {
        try (TestCluster cluster = TestCluster.start(3, 1, "--cluster-write-quorum", "majority")) {
            cluster.nodes().forEach(node -> open(node, "standalone-port"));
            Config config = new Config();
            int first = open(cluster.nodes().getFirst(), "sentinel-port");
            config.useSentinelServers().setMasterName("mymaster").addSentinelAddress("redis://127.0.0.1:" + first);
            cluster.nodes().stream().skip(1).forEach(node -> open(node, "sentinel-port"));
            try (Jedis sentinel = new Jedis("127.0.0.1", first)) {
                await().atMost(TIMEOUT).until(() -> sentinel.sentinelSentinels("mymaster").size() == 5);
            }
            RedissonClient redisson = Redisson.create(config);
            try {
                RQueue<String> jobs = redisson.getQueue("jobs");
                jobs.add("first");
                cluster.failover(cluster.replicasOf(cluster.primaryOf(KEY)).getFirst());
                await().atMost(TIMEOUT).ignoreExceptions().until(() -> jobs.add("second"));
                cluster.kill(cluster.primaryOf(KEY));
                await().atMost(TIMEOUT).ignoreExceptions().until(() -> jobs.add("third"));
                assertThat(jobs.readAll()).containsSubsequence("first", "second", "third");
            } finally {
                redisson.shutdown();
            }
        }
    }

    private static int open(EmbeddedNode node, String directive) {
        try (Jedis operator = new Jedis("127.0.0.1", node.port())) {
            int port = NodePorts.next();
            operator.configSet(directive, Integer.toString(port));
            return port;
        }
    }
}
