package io.granary.testing;

import static io.granary.slots.kit.Timeouts.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedNode;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.redisson.Redisson;
import org.redisson.api.RQueue;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import org.redisson.config.SubscriptionMode;

/** Redisson finds the owner of the standalone server with its ordinary settings for Sentinel. */
@Tag("system")
class RedissonSentinelTest {

    /** A key in slot 0. */
    private static final String KEY = "";

    @Test
    void itGoesOnAfterAHandOverAndAfterAKill() {
        try (TestCluster cluster = TestCluster.start(3, 1)) {
            RedissonClient redisson = Redisson.create(configure(cluster));
            try {
                RQueue<String> jobs = redisson.getQueue("jobs");
                jobs.add("first");
                cluster.failover(cluster.replicasOf(cluster.primaryOf(KEY)).getFirst());
                await().ignoreExceptions().until(() -> jobs.add("second"));
                cluster.kill(cluster.primaryOf(KEY));
                await().ignoreExceptions().until(() -> jobs.add("third"));
                assertThat(jobs.readAll()).containsSubsequence("first", "second", "third");
            } finally {
                redisson.shutdown();
            }
        }
    }

    /** Without a write quorum, only Redisson's own WAIT protects the lock. */
    @Test
    void itSubscribesAtAReplicaAndGrantsNoLockThatTheReplicaLacks() {
        try (TestCluster cluster = TestCluster.start(3, 1)) {
            EmbeddedNode primary = cluster.primaryOf(KEY);
            EmbeddedNode replica = cluster.replicasOf(primary).getFirst();
            SentinelPorts.open(List.of(primary, replica), "standalone-replica-port");
            Config config = configure(cluster);
            config.useSentinelServers().setSubscriptionMode(SubscriptionMode.SLAVE).setRetryAttempts(1);
            RedissonClient redisson = Redisson.create(config);
            try {
                CompletableFuture<String> heard = new CompletableFuture<>();
                redisson.getTopic("news").addListener(String.class, (_, message) -> heard.complete(message));
                assertThat(redisson.getTopic("news").publish("hello")).as("the subscribers at the primary").isZero();
                assertThat(heard).succeedsWithin(TIMEOUT).isEqualTo("hello");
                assertThat(redisson.getLock("replicated").tryLock()).isTrue();

                cluster.cut(primary, replica);
                assertThatThrownBy(() -> redisson.getLock("invoice").tryLock()).hasStackTraceContaining("None of slaves were synced");
            } finally {
                redisson.shutdown();
            }
        }
    }

    private static Config configure(TestCluster cluster) {
        Config config = new Config();
        int first = SentinelPorts.open(cluster.nodes()).sentinels().getFirst();
        config.useSentinelServers().setMasterName("mymaster").addSentinelAddress("redis://127.0.0.1:" + first);
        return config;
    }
}
