package io.granary.node.features.following.link;

import static io.granary.node.features.following.link.SourceNode.status;
import static io.granary.node.kit.OneRequest.ask;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.features.following.FollowPlan;
import io.granary.node.simulation.Simulated;
import io.granary.slots.SlotTags;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;

/** Another node becomes the runner at the end of a take-over. */
class NextRunnerTest {

    private static final Duration LONG = Duration.ofSeconds(90);
    private static final String REPLICAS = "min-replicas-to-write";
    private static final String KEY = "{" + new SlotTags().of(FollowPlan.CLUSTER_HOME) + "}new";

    @Simulated
    @Tag("system")
    void itUndoesOrKeepsWhatTheLastOneHasBegun() throws IOException {
        try (SourceNode source = SourceNode.start(); EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1)) {
            source.ask("SET", "before", "value");
            EmbeddedNode first = runner(cluster);
            refuseWrites(source);
            source.followWith(cluster);
            awaitWrites(source);
            awaitCopy(first);

            // each runner has begun to take over when the other one follows it
            refuseWrites(source);
            handOver(cluster);
            awaitWrites(source);
            refuseWrites(source);
            handOver(cluster);
            assertThat(runner(cluster)).isSameAs(first);
            awaitWrites(source);

            // only the node that fails knows that the cluster has taken over, and a client has written there
            awaitCopy(first);
            long copies = source.number("sync_full");
            ask(first, "CLUSTER", "FOLLOW", "END");
            // WAIT waits only for the writes of its own connection
            try (Connection client = Connection.to(first.port())) {
                assertThat(client.ask("SET", KEY, "value").text()).isEqualTo("OK");
                assertThat(client.ask("WAIT", "1", "20000").text()).isEqualTo("1");
            }
            first.stop();
            await().atMost(LONG).until(() ->
                    cluster.nodes().stream().anyMatch(node -> node.isRunning() && node.view().isMine(FollowPlan.CLUSTER_HOME)));
            first.start();
            cluster.awaitOk();
            await().atMost(LONG).until(() -> status(runner(cluster)).contains("\"ended\""));
            assertThat(ask(runner(cluster), "GET", KEY)).isEqualTo("value");
            assertThat(source.number("sync_full")).isEqualTo(copies);
        }
    }

    private static EmbeddedNode runner(EmbeddedCluster cluster) {
        return cluster.nodes().stream().filter(node -> node.view().isMine(FollowPlan.CLUSTER_HOME)).findFirst().orElseThrow();
    }

    /** The replica of the runner takes its place. */
    private static void handOver(EmbeddedCluster cluster) {
        EmbeddedNode before = runner(cluster);
        EmbeddedNode replica = cluster.node(before == cluster.node(0) ? 3 : 0);
        ask(replica, "CLUSTER", "FAILOVER");
        await().atMost(LONG).until(() -> replica.view().isMine(FollowPlan.CLUSTER_HOME) && !before.view().isMine(FollowPlan.CLUSTER_HOME));
        cluster.awaitOk();
    }

    /** The source refuses writes, as after a take-over that was interrupted. */
    private static void refuseWrites(SourceNode source) {
        source.ask("CONFIG", "SET", REPLICAS, "1000000");
    }

    private static void awaitWrites(SourceNode source) {
        await().atMost(LONG).until(() -> source.ask("CONFIG", "GET", REPLICAS).items().getLast().text().equals("0"));
    }

    /** A take-over begins only when the copy is complete. Until then, another runner would begin a new copy, which deletes all keys. */
    private static void awaitCopy(EmbeddedNode runner) {
        await().atMost(LONG).until(() -> status(runner).contains("\"phase\":\"following\",\"keys\""));
    }
}
