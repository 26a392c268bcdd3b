package io.granary.node.features.sentinel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.simulation.Simulated;
import io.granary.slots.kit.Connection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;

/** The Sentinel and an election choose the replica by {@code replica-priority}. */
class ReplicaPriorityTest {

    private static final int NODE_TIMEOUT_MS = 1000;

    private static EmbeddedCluster cluster(int shards, int replicas) {
        return EmbeddedCluster.startWithReplicas(shards, replicas, "--cluster-node-timeout", Integer.toString(NODE_TIMEOUT_MS));
    }

    private static String ask(int port, String... words) {
        try (Connection connection = Connection.raw(port)) {
            return connection.cli(words);
        }
    }

    /** Gives these priorities to the replicas of the first node, in the order of their IDs. Returns the last replica. */
    private static EmbeddedNode prioritize(EmbeddedCluster cluster, int... priorities) {
        List<EmbeddedNode> replicas = cluster.nodes().stream().filter(node -> cluster.node(0).id().equals(node.view().myself().primary()))
                .sorted(Comparator.comparing(EmbeddedNode::id)).toList();
        for (int i = 0; i < priorities.length; i++) {
            EmbeddedNode replica = replicas.get(i);
            int priority = priorities[i];
            ask(replica.port(), "CONFIG", "SET", "replica-priority", Integer.toString(priority));
            await().until(() -> cluster.nodes().stream().allMatch(node -> node.view().node(replica.id()).priority() == priority));
        }
        return replicas.getLast();
    }

    private static String failOver(EmbeddedCluster cluster) {
        int port = Sentinels.open(cluster).ports().get(cluster.node(0));
        return await().until(() -> ask(port, "SENTINEL", "FAILOVER", "mymaster"), reply -> !reply.contains("No such master"));
    }

    @Simulated
    @Tag("system")
    void theSentinelPromotesTheLowestNumberExceptZero() {
        try (EmbeddedCluster cluster = cluster(1, 3)) {
            EmbeddedNode best = prioritize(cluster, 0, 100, 7);
            assertThat(failOver(cluster)).isEqualTo("OK");
            await().until(() -> best.view().myself().isPrimary());
        }
    }

    @Simulated
    void theSentinelNeverPromotesZero() {
        try (EmbeddedCluster cluster = cluster(1, 1)) {
            prioritize(cluster, 0);
            assertThat(failOver(cluster)).contains("NOGOODSLAVE");
        }
    }

    @Simulated
    @Tag("system")
    void zeroIsElectedOnlyIfTheShardHasNoOtherReplica() {
        try (EmbeddedCluster cluster = cluster(3, 2)) {
            EmbeddedNode best = prioritize(cluster, 0, 200);
            cluster.node(0).stop();
            await().until(() -> best.view().myself().isPrimary());
            EmbeddedNode last = await().until(() -> cluster.nodes().stream()
                    .filter(node -> node.isRunning() && best.id().equals(node.view().myself().primary()) && node.isInSync()).findAny(),
                    Optional::isPresent).orElseThrow();
            best.stop();
            await().until(() -> last.view().myself().isPrimary());
        }
    }
}
