package io.granary.node.features.following.link;

import static io.granary.node.features.following.link.SourceNode.status;
import static io.granary.node.kit.OneRequest.ask;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.ReservedNames;
import io.granary.node.simulation.Simulated;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;

/** An owner of slots is silent, has lost changes, or cannot repeat one. The cluster gets the values of the source all the same. */
class InterruptedFollowingTest {

    private static final int KEYS = 20;
    private static final String LINK = new String(ReservedNames.link(FollowPlan.CLUSTER_HOME), StandardCharsets.US_ASCII);

    /** Its connection stays open, as that to a machine without power. No later change comes for its slots. */
    @Simulated
    @Tag("system")
    void theRunnerLeavesASilentOwnerThatWasReplaced() {
        try (SourceNode source = SourceNode.start();
                EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1, "--enable-debug-command", "yes")) {
            source.followWith(cluster);
            // the third shard owns this key
            source.ask("SET", "key", "first");
            source.awaitEqual(cluster);

            cluster.node(2).pause();
            source.ask("SET", "key", "second");

            ask(cluster.node(5), "CLUSTER", "FAILOVER", "TAKEOVER");
            await().untilAsserted(() -> assertThat(ask(cluster.node(5), "GET", "key")).isEqualTo("second"));
        }
    }

    /** The cluster does not regard the owner as failed. The runner waits for it before the copy, and later for a change. */
    @Simulated
    @Tag("soak")
    void aCopyThatWaitsForASilentOwnerSaysSo() {
        try (SourceNode source = SourceNode.start("--repl-diskless-sync-delay", "2");
                EmbeddedCluster cluster = EmbeddedCluster.start(2, "--enable-debug-command", "yes", "--cluster-node-timeout", "60000")) {
            source.ask("MSET", "a", "1", "b", "2");
            source.followWith(cluster);

            cluster.node(1).pause();
            await().pollInterval(Duration.ofMillis(200)).untilAsserted(() -> assertThat(ask(cluster.node(0), "INFO"))
                    .contains("following_up:0",
                            "following_problem:node 127.0.0.1:" + cluster.node(1).port() + " of this cluster: no reply in time"));
            cluster.node(1).resume();
            source.awaitEqual(cluster);

            cluster.node(1).pause();
            source.ask("MSET", "a", "3", "b", "4");
            await().pollInterval(Duration.ofMillis(200)).untilAsserted(() -> assertThat(ask(cluster.node(0), "INFO"))
                    .contains("following_up:0", "following_problem:the owners of the slots confirm no changes"));
            cluster.node(1).resume();

            source.awaitEqual(cluster);
            await().atMost(Duration.ofSeconds(2)).untilAsserted(() -> assertThat(ask(cluster.node(0), "INFO")).contains("following_up:1"));
        }
    }

    /** The script changes the type of a key without telling replicas. */
    @Simulated
    @Tag("system")
    void aChangeThatTheClusterCannotRepeatBeginsANewCopy() {
        try (SourceNode source = SourceNode.start(); EmbeddedCluster cluster = EmbeddedCluster.start(2, "--enable-debug-command", "yes")) {
            source.ask("SET", "key", "text");
            source.followWith(cluster);
            source.awaitEqual(cluster);

            String script = "redis.set_repl(redis.REPL_NONE) redis.call('DEL', KEYS[1]) redis.set_repl(redis.REPL_ALL) "
                    + "return redis.call('RPUSH', KEYS[1], 1)";
            assertThat(source.ask("EVAL", script, "1", "key").text()).isEqualTo("1");
            source.ask("SET", "later", "1");

            source.awaitEqual(cluster);
            assertThat(status(cluster.node(0)))
                    .contains("\"newCopies\":1,\"newCopyReason\":\"the cluster cannot repeat a change", "WRONGTYPE", "('rpush')");
        }
    }

    /** The owner comes back with older data while no node follows the source. The next runner notices it. */
    @Simulated
    @Tag("soak")
    void changesThatAnOwnerHasLostAreCopiedAgain() {
        try (SourceNode source = SourceNode.start();
                EmbeddedCluster cluster = EmbeddedCluster.start(2, "--enable-debug-command", "yes", "--appendonly", "yes")) {
            EmbeddedNode runner = cluster.node(0);
            EmbeddedNode owner = cluster.node(1);
            write(source);
            source.followWith(cluster);
            source.awaitEqual(cluster);

            // the files of the owner stay as they are now
            ask(owner, "CONFIG", "SET", "appendonly", "no");
            write(source);
            long offset = source.number("master_repl_offset");
            await().pollInterval(Duration.ofMillis(200)).until(() -> {
                source.ask("INCR", "counter");
                return Long.parseLong(ask(runner, "HGET", LINK, "offset")) >= offset;
            });
            owner.stop();
            runner.stop();
            owner.start();
            runner.start();
            cluster.awaitOk();

            source.awaitEqual(cluster);
        }
    }

    private static void write(SourceNode source) {
        IntStream.range(0, KEYS).forEach(i -> source.ask("RPUSH", "key:" + i, "value"));
    }
}
