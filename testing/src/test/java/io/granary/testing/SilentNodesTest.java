package io.granary.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.ClusterPlan;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.kit.OneRequest;
import io.granary.node.simulation.Simulated;
import io.granary.slots.kit.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.util.SafeEncoder;

/** What an application sees of nodes that are paused or cut off, and of timeouts that a test lets end early. */
@Tag("system")
class SilentNodesTest {

    private static final String[] TWENTY_MINUTES = {"--cluster-node-timeout", "1200000"};
    private static final Duration HOUR = Duration.ofHours(1);

    private static Jedis direct(EmbeddedNode node) {
        return new Jedis("127.0.0.1", node.port(), (int) TestCluster.TIMEOUT.toMillis());
    }

    @Simulated(seeds = 3)
    void withAWriteQuorumTheNextFailoverIsPossibleAfterAwaitOk() {
        ClusterPlan plan = ClusterPlan.of(1, 2).withVoters();
        try (TestCluster cluster = TestCluster.start(plan)) {
            cluster.awaitOk();
            EmbeddedNode successor = cluster.replicasOf(cluster.primaryOf("job")).getFirst();
            cluster.failover(successor);
            cluster.awaitOk();

            cluster.isolate(successor);
            cluster.kill(successor);
            cluster.awaitOk();
            assertThat(cluster.primaryOf("job")).isNotSameAs(successor);
        }
    }

    @Simulated(seeds = 2)
    void repairWaitsUntilTheWriteQuorumIsRestored() {
        writesAfterRepair("--min-replicas-to-write", "1", "--min-replicas-max-lag", "600");
    }

    @Simulated
    void repairWaitsForMinReplicasToWrite() {
        writesAfterRepair("--cluster-promise", "off", "--min-replicas-to-write", "1", "--min-replicas-max-lag", "2");
    }

    private static void writesAfterRepair(String... directives) {
        try (TestCluster cluster = TestCluster.start(3, 1, directives); Connection held = Connection.raw(cluster.primaryOf("job").port())) {
            cluster.awaitOk();
            EmbeddedNode primary = cluster.primaryOf("job");
            cluster.cut(primary, cluster.replicasOf(primary).getFirst());
            held.request("SET", "job", "unconfirmed");
            await().pollDelay(Duration.ofSeconds(5)).until(() -> OneRequest.ask(primary, "SET", "job", "refused").startsWith("NOREPLICAS"));
            cluster.repair();
            assertThat(OneRequest.ask(primary, "SET", "job", "accepted")).isEqualTo("OK");
        }
    }

    @Simulated
    void repairDoesNotWaitForReplicasThatTheClusterLacks() {
        for (String directive : List.of("--min-replicas-to-write 2", "--cluster-promise zones")) {
            try (TestCluster cluster = TestCluster.start(1, 1, directive.split(" "))) {
                assertThatCode(cluster::repair).as(directive).doesNotThrowAnyException();
            }
        }
    }

    @Simulated
    void aPrimaryThatIsCutOffStopsAcceptingWrites() {
        try (TestCluster cluster = TestCluster.start(3, 1)) {
            EmbeddedNode primary = cluster.primaryOf("cart:42");
            EmbeddedNode replica = cluster.replicasOf(primary).getFirst();

            cluster.isolate(primary);

            await().atMost(TestCluster.TIMEOUT).until(() -> replica.view().myself().isPrimary());
            try (Jedis minority = direct(primary)) {
                assertThatThrownBy(() -> minority.set("cart:42", "lost")).hasMessageStartingWith("CLUSTERDOWN");
            }
            try (Jedis majority = direct(replica)) {
                await().atMost(TestCluster.TIMEOUT).ignoreExceptions().until(() -> "OK".equals(majority.set("cart:42", "kept")));
            }

            cluster.heal();
            await().atMost(TestCluster.TIMEOUT).until(() -> cluster.replicasOf(replica).contains(primary) && primary.isInSync());
            try (Jedis owner = direct(replica)) {
                assertThat(owner.get("cart:42")).isEqualTo("kept");
            }
        }
    }

    @Test
    void aPausedNodeDoesNotAnswer() {
        try (TestCluster cluster = TestCluster.start(3, 1)) {
            EmbeddedNode primary = cluster.primaryOf("cart:42");

            cluster.pause(primary);

            assertThatThrownBy(() -> {
                try (Jedis waiting = new Jedis("127.0.0.1", primary.port(), 200)) {
                    waiting.ping();
                }
            }).hasMessageContaining("timed out");
            cluster.awaitOk();
            assertThat(cluster.primaryOf("cart:42")).isNotSameAs(primary);
        }
    }

    @Simulated
    void aSlotMovesAlthoughItsTargetWasSilent() {
        try (TestCluster cluster = TestCluster.start(2, 0, "--cluster-node-timeout", "600000", "--repl-timeout", "1")) {
            EmbeddedNode source = cluster.primaryOf("cart:42");
            EmbeddedNode target = cluster.nodes().stream().filter(node -> node != source).findFirst().orElseThrow();
            try (Jedis old = direct(source); Jedis next = direct(target)) {
                old.set("cart:42", "3 books");
                cluster.pause(target);

                CompletableFuture<Void> move = CompletableFuture.runAsync(() -> cluster.moveSlotOf("cart:42", target));
                await().atMost(TestCluster.TIMEOUT).until(() -> move.isDone() || moves(old).contains("failed"));
                cluster.resume(target);
                move.join();

                assertThat(moves(old)).contains("failed");
                assertThat(next.get("cart:42")).isEqualTo("3 books");
            }
        }
    }

    private static String moves(Jedis node) {
        return SafeEncoder.encodeObject(node.sendCommand(Protocol.Command.CLUSTER, "GETSLOTMIGRATIONS")).toString();
    }

    @Simulated
    void aSilentPrimaryIsReplaced() {
        try (TestCluster cluster = TestCluster.start(3, 1, TWENTY_MINUTES)) {
            EmbeddedNode primary = cluster.primaryOf("cart:42");
            EmbeddedNode replica = cluster.replicasOf(primary).getFirst();
            cluster.pause(primary);

            cluster.clock().advanceTimeouts(HOUR);
            cluster.awaitOk();

            assertThat(cluster.primaryOf("cart:42")).isSameAs(replica);
        }
    }

    @Simulated
    void aBlockedClientGetsNothingAfterItsTimeout() {
        try (TestCluster cluster = TestCluster.start(3, 1, TWENTY_MINUTES)) {
            EmbeddedNode primary = cluster.primaryOf("queue");
            CompletableFuture<List<String>> job = CompletableFuture.supplyAsync(() -> {
                try (Jedis worker = new Jedis("127.0.0.1", primary.port(), 60_000)) {
                    return worker.blpop(1800, "queue");
                }
            });
            try (Jedis operator = new Jedis("127.0.0.1", primary.port())) {
                TestCluster.await(() -> operator.info("clients").contains("blocked_clients:1"), "no client is blocked");
            }

            cluster.clock().advanceTimeouts(HOUR);

            assertThat(job.orTimeout(30, TimeUnit.SECONDS).join()).isNull();
        }
    }
}
