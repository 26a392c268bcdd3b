package io.granary.node.features.following.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.conformance.Patience;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.features.following.ReservedNames;
import io.granary.slots.tier.EachOldServer;
import io.granary.slots.transcript.Connection;
import io.granary.slots.transcript.RedisServer;
import io.granary.slots.transcript.SampleValues;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * A runner that was restarted goes on with the files that it has received. The source has forgotten these changes, and another node has not
 * applied them yet.
 */
@ExtendWith(Patience.class)
@Tag("system")
class FollowAfterRestartTest {

    private static final Duration LONG = Duration.ofSeconds(90);
    private static final int CHANGES = 500;
    private static final String LINK = new String(ReservedNames.link(Target.CLUSTER_HOME), StandardCharsets.US_ASCII);

    private RedisServer source;
    private EmbeddedCluster cluster;
    private String link;

    private void start(FollowedProgram program) {
        source = program.start("--repl-backlog-size", "16384", "--repl-diskless-sync-delay", "0");
        cluster = EmbeddedCluster.start(2, "--appendonly", "yes", "--cluster-node-timeout", "60000", "--enable-debug-command", "yes");
        SampleValues.fill(source.connection(), "before:");
    }

    @AfterEach
    void stop() throws IOException {
        if (cluster != null) {
            cluster.close();
            source.close();
        }
    }

    @EachOldServer
    void theLogThatHasArrivedIsNotAskedForAgain(FollowedProgram program) throws IOException {
        start(program);
        follow();
        awaitReached();
        cluster.node(1).pause();
        changeAndRestartRunner();
        requireOneCopy();
    }

    @EachOldServer
    @Tag("soak")
    void theSnapshotThatHasArrivedIsNotAskedForAgain(FollowedProgram program) throws IOException {
        start(program);
        follow();
        cluster.node(1).pause();
        await().atMost(LONG).until(() -> fact("slave0").contains("state=online"));
        changeAndRestartRunner();
        requireOneCopy();
    }

    /** An earlier runner may have sent changes that the new primary of the source does not have. */
    @EachOldServer
    @Tag("soak")
    void aRunnerWithoutTheFilesBeginsAgainIfTheSourceHasFailedOverMeanwhile(FollowedProgram program) throws IOException {
        start(program);
        RedisServer replica = program.start("--replicaof", "127.0.0.1 " + source.port(), "--repl-diskless-sync-delay", "0");
        try (RedisServer _ = source) {
            follow();
            awaitReached();
            awaitServerKnown(replica);
            await().atMost(LONG).until(() ->
                    replica.ask("INFO", "replication").text().contains("master_repl_offset:" + fact("master_repl_offset")));
            cluster.node(0).stop();
            Files.delete(cluster.directory().resolve(Integer.toString(cluster.node(0).port())).resolve("following/link/journal"));
            replica.ask("REPLICAOF", "NO", "ONE");
            source = replica;
        }
        cluster.node(0).start();
        source.ask("SET", "later", "value");
        requireOneCopy();
    }

    private void follow() throws IOException {
        link = "127.0.0.1:" + source.port();
        try (Connection node = Connection.to(cluster.node(0).port())) {
            assertThat(node.ask("CLUSTER", "FOLLOW", "START", "127.0.0.1", Integer.toString(source.port())).text()).isEqualTo("OK");
        }
    }

    /** The cluster stores the servers of the source together with the next change. */
    private void awaitServerKnown(RedisServer server) throws IOException {
        try (Connection node = Connection.to(cluster.node(0).port())) {
            await().atMost(LONG).until(() -> {
                source.ask("INCR", "counter");
                return node.ask("HGET", LINK, "servers").text().contains(":" + server.port());
            });
        }
    }

    /** More changes than the backlog of the source holds. */
    private void change() {
        for (int i = 0; i < CHANGES; i++) {
            source.ask("APPEND", "changed:" + i % 20, "x".repeat(200) + i);
        }
    }

    private void changeAndRestartRunner() {
        change();
        await().atMost(LONG).until(() -> status(cluster.node(0)).contains("\"sourceOffset\":" + fact("master_repl_offset")));
        cluster.node(0).stop();
        cluster.node(0).start();
        cluster.node(1).resume();
    }

    private String fact(String name) {
        return UpstreamServers.facts(source.ask("INFO").text()).getOrDefault(name, "");
    }

    private static String status(EmbeddedNode node) throws IOException {
        try (Connection connection = Connection.to(node.port())) {
            return connection.ask("CLUSTER", "FOLLOW", "STATUS").text();
        }
    }

    private void awaitReached() throws IOException {
        String offset = fact("master_repl_offset");
        try (Connection node = Connection.to(cluster.node(1).port())) {
            await().atMost(LONG).untilAsserted(() -> assertThat(node.ask("CLUSTER", "FOLLOW", "REACHED", link, offset).text())
                    .as("%s", node.ask("CLUSTER", "FOLLOW", "STATUS").text()).isEqualTo("1"));
        }
    }

    /** The cluster gets all values, and the source has sent one snapshot. */
    private void requireOneCopy() throws IOException {
        await().atMost(LONG).until(() -> status(cluster.node(0)).contains("\"phase\":\"following\""));
        awaitReached();
        // the owners take the changes before they serve clients again
        cluster.awaitOk();
        Map<String, String> digests = new TreeMap<>();
        for (EmbeddedNode node : cluster.nodes()) {
            try (Connection connection = Connection.to(node.port())) {
                digests.putAll(SampleValues.digests(connection));
            }
        }
        assertThat(digests).isEqualTo(SampleValues.digests(source.connection()));
        assertThat(fact("sync_full")).isEqualTo("1");
    }
}
