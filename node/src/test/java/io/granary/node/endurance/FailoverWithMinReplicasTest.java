package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.trial.JvmNode;
import io.granary.slots.kit.Connection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;

/** With {@code min-replicas-to-write 1}, both nodes of a failover have no replica for a moment. */
@Tag("system")
class FailoverWithMinReplicasTest {

    private static final int FAILOVERS = 4;
    private static final int WRITES_AFTER_FAILOVER = 150;

    private final Set<String> replies = new ConcurrentSkipListSet<>();
    private volatile boolean failingOver;

    @Simulated
    void aPlannedFailoverRefusesNoWrite() {
        try (DurableCluster cluster = new DurableCluster(3000, "--min-replicas-to-write", "1", "--appendonly", "no")) {
            List<JvmNode> shard = List.of(cluster.newReplica("R1", cluster.p1), cluster.p1);
            for (int i = 0; i < FAILOVERS; i++) {
                cluster.awaitCountedReplicas();
                JvmNode successor = shard.get(i % 2);
                failingOver = true;
                List<CompletableFuture<Void>> writers = shard.stream().flatMap(node -> Stream.of(
                        write(node, "SET", "{b}", "1"), write(node, "EVAL", "return redis.call('SET', KEYS[1], 1)", "1", "{b}"))).toList();
                assertThat(successor.accepts("CLUSTER", "FAILOVER")).isTrue();
                cluster.await("the replica takes over", () -> successor.view().isMine(DurableCluster.SLOT));
                failingOver = false;
                writers.forEach(CompletableFuture::join);
            }
            assertThat(replies).containsExactly("MOVED", "OK");
        }
    }

    @Simulated
    void writesAreRefusedIfNoReplicaConnects() {
        try (DurableCluster cluster = new DurableCluster(3000, "--min-replicas-to-write", "1")) {
            JvmNode replica = cluster.newReplica("R1", cluster.p1);
            cluster.awaitCountedReplicas();
            cluster.p1.kill();
            cluster.await("the replica takes over", () -> replica.view().isMine(DurableCluster.SLOT));
            assertThat(replica.ask("SET", "{b}", "1")).startsWith("NOREPLICAS");
        }
    }

    private CompletableFuture<Void> write(JvmNode node, String... request) {
        return CompletableFuture.runAsync(() -> {
            try (Connection client = Connection.raw(node.port())) {
                for (int i = 0; i < WRITES_AFTER_FAILOVER; i += failingOver ? 0 : 1) {
                    replies.add(client.ask(request).text().split(" ", 2)[0]);
                    Pause.ms(1);
                }
            }
        }, Thread::startVirtualThread);
    }
}
