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
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

/**
 * A runner that was restarted goes on with the files that it has received. The source has forgotten these changes, and another node has not
 * applied them yet.
 */
class FollowAfterRestartTest {

    private static final int KEYS = 20;
    private static final int CHANGES = 200;
    private static final String LINK = new String(ReservedNames.link(FollowPlan.CLUSTER_HOME), StandardCharsets.US_ASCII);

    private SourceNode source;
    private EmbeddedCluster cluster;
    private EmbeddedNode runner;

    @BeforeEach
    void start() {
        source = SourceNode.start("--repl-backlog-size", "16384");
        cluster = EmbeddedCluster.start(2, "--appendonly", "yes", "--cluster-node-timeout", "60000", "--enable-debug-command", "yes");
        runner = cluster.node(0);
        IntStream.range(0, KEYS).forEach(i -> source.ask("SET", "before:" + i, "value"));
    }

    @AfterEach
    void stop() {
        cluster.close();
        source.close();
    }

    @Simulated
    @Tag("system")
    void theLogThatHasArrivedIsNotAskedForAgain() {
        source.followWith(cluster);
        source.awaitEqual(cluster);

        cluster.node(1).pause();
        changeAndRestartRunner();

        requireOneCopy();
    }

    @Simulated
    @Tag("soak")
    void theSnapshotThatHasArrivedIsNotAskedForAgain() {
        source.followWith(cluster);
        cluster.node(1).pause();
        await().until(() -> source.node().log().contains("Synchronization with replica"));

        changeAndRestartRunner();

        requireOneCopy();
    }

    /** An earlier runner may have sent changes that the new primary of the source does not have. */
    @Simulated
    @Tag("soak")
    void aRunnerWithoutTheFilesBeginsAgainIfTheSourceHasFailedOverMeanwhile() throws IOException {
        SourceNode replica = SourceNode.start("--replicaof", "127.0.0.1 " + source.node().port());
        try (SourceNode former = source) {
            former.followWith(cluster);
            former.awaitEqual(cluster);
            // the cluster stores the servers of the source together with the next change
            await().pollInterval(Duration.ofMillis(200)).until(() -> {
                former.ask("INCR", "counter");
                return ask(runner, "HGET", LINK, "servers").contains(":" + replica.node().port());
            });
            await().until(() -> replica.number("master_repl_offset") == former.number("master_repl_offset"));
            runner.stop();
            Files.delete(cluster.directory().resolve(Integer.toString(runner.port())).resolve("following/link/journal"));
            replica.ask("REPLICAOF", "NO", "ONE");
            source = replica;
        }

        runner.start();
        source.ask("SET", "later", "value");

        requireOneCopy();
    }

    private void changeAndRestartRunner() {
        long before = source.number("master_repl_offset");
        IntStream.range(0, CHANGES).forEach(i -> source.ask("APPEND", "changed:" + i % KEYS, "x".repeat(5000) + i));
        await().until(() -> status(runner).contains("\"sourceOffset\":" + source.number("master_repl_offset")));
        await().until(() -> source.number("repl_backlog_first_byte_offset") > before + 1);
        runner.stop();
        runner.start();
        cluster.node(1).resume();
    }

    /** The cluster gets all values, and the source has sent one snapshot. */
    private void requireOneCopy() {
        cluster.awaitOk();
        source.awaitEqual(cluster);
        assertThat(source.number("sync_full")).isEqualTo(1);
    }
}
