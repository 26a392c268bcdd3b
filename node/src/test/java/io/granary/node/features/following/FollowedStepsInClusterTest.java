package io.granary.node.features.following;

import static io.granary.node.kit.OneRequest.cli;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.gossip.NodeId;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.slots.Slot;
import io.granary.slots.SlotTags;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import redis.clients.jedis.Jedis;

/** Two runners bring the same changes to a cluster whose slots move, and whose primaries fail. */
final class FollowedStepsInClusterTest {

    private static final Duration LONG = Duration.ofMinutes(1);
    private static final int EVENTS = 4;
    private static final List<Integer> SLOTS = List.of(0, 5000, 10_000, Slot.COUNT - 1);
    private static final long UNITS_BETWEEN_EVENTS = 100;

    private final SlotTags tags = new SlotTags();
    private SplittableRandom random;
    private TestSource source;

    @Simulated
    @Tag("system")
    void eachChangeArrivesOnceAndInOrderWhateverFails() throws Exception {
        random = new SplittableRandom(Simulation.seed());
        source = new TestSource(Simulation.seed());
        AtomicLong end = new AtomicLong(Long.MAX_VALUE);
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1, "--appendonly", "yes", "--cluster-node-timeout", "2000");
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            try {
                long units = play(cluster, threads, end);
                SLOTS.forEach(slot -> check(cluster, slot, units));
            } finally {
                // the runners end also after a failure
                end.compareAndSet(Long.MAX_VALUE, 0);
            }
        }
    }

    /** The source of the move refuses SETSLOT NODE while it has the marker. */
    @Simulated
    @Tag("system")
    void aToolFindsTheMarkerOnlyInASlotThatMovesKeyByKey() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2); Connection owner = Connection.raw(cluster.node(0).port());
                Connection runner = Connection.raw(cluster.node(0).port())) {
            String copyNumber = Long.toString(FollowedStepsTest.follow(cluster));
            assertThat(runner.cli("CLUSTER", "FOLLOWED", "BEGIN", "link", copyNumber)).isEqualTo("OK");
            assertThat(runner.cli("CLUSTER", "FOLLOWED", "CLEAR", "5", copyNumber)).isEqualTo("(integer) 1");
            assertThat(owner.cli("CLUSTER", "GETKEYSINSLOT", "5", "10")).isEqualTo("(empty array)");

            assertThat(owner.cli("CLUSTER", "SETSLOT", "5", "MIGRATING", cluster.node(1).id().toString())).isEqualTo("OK");

            assertThat(owner.cli("CLUSTER", "COUNTKEYSINSLOT", "5")).isEqualTo("(integer) 1");
            assertThat(owner.cli("CLUSTER", "GETKEYSINSLOT", "5", "10")).contains("__granary:following:");
        }
    }

    /** Returns how many units each slot has got. */
    private long play(EmbeddedCluster cluster, ExecutorService threads, AtomicLong end) throws Exception {
        Map<Integer, AtomicLong> sent = new TreeMap<>();
        long copyNumber = FollowedStepsTest.follow(cluster);
        List<Future<?>> runners = new ArrayList<>();
        for (int slot : SLOTS) {
            sent.put(slot, new AtomicLong());
            for (int i = 0; i < 2; i++) {
                runners.add(threads.submit(new TestRunner(
                        cluster, source, copyNumber, slot, tags.of(slot), random.split(), end, sent.get(slot))));
            }
        }
        for (int i = 0; i < EVENTS; i++) {
            awaitUnits(sent);
            disturb(cluster);
        }
        awaitUnits(sent);
        long units = sent.values().stream().mapToLong(AtomicLong::get).max().orElseThrow();
        end.set(units);
        for (Future<?> each : runners) {
            each.get();
        }
        return units;
    }

    private void check(EmbeddedCluster cluster, int slot, long units) {
        try (Jedis owner = new Jedis("127.0.0.1", owner(cluster, slot).port())) {
            assertThat(owner.lrange("{" + tags.of(slot) + "}list", 0, -1)).as("slot %s", slot).isEqualTo(TestSource.list(units));
            assertThat(owner.get("{" + tags.of(slot) + "}sum")).as("slot %s", slot).isEqualTo(Long.toString(source.sum(slot, units)));
        }
    }

    private void awaitUnits(Map<Integer, AtomicLong> sent) {
        long before = sent.values().stream().mapToLong(AtomicLong::get).min().orElseThrow();
        await().atMost(LONG).alias("units are sent").until(
                () -> sent.values().stream().mapToLong(AtomicLong::get).min().orElseThrow() >= before + UNITS_BETWEEN_EVENTS);
    }

    private static EmbeddedNode owner(EmbeddedCluster cluster, int slot) {
        NodeId id = cluster.nodes().getFirst().view().owner(slot).id();
        return cluster.nodes().stream().filter(node -> node.id().equals(id)).findFirst().orElseThrow();
    }

    private void disturb(EmbeddedCluster cluster) throws IOException {
        int slot = SLOTS.get(random.nextInt(SLOTS.size()));
        EmbeddedNode owner = owner(cluster, slot);
        List<EmbeddedNode> replicas = cluster.nodes().stream()
                .filter(node -> owner.id().equals(node.view().myself().primary())).toList();
        int event = random.nextInt(4);
        if (event == 0) {
            EmbeddedNode other = cluster.nodes().stream()
                    .filter(node -> node != owner && node.view().myself().isPrimary()).findFirst().orElseThrow();
            SlotMoves.move(owner, other, slot, slot);
        } else if (event == 1 && !replicas.isEmpty()) {
            assertThat(cli(replicas.getFirst(), "CLUSTER", "FAILOVER")).isEqualTo("OK");
            await().atMost(LONG).alias("the replica takes over").until(() -> cluster.nodes().stream().allMatch(
                    node -> node.view().owner(slot).id().equals(replicas.getFirst().id())));
        } else if (event == 2) {
            assertThat(cli(owner, "CLIENT", "PAUSE", "300", "WRITE")).isEqualTo("OK");
        } else {
            owner.stop();
            if (!replicas.isEmpty() && random.nextBoolean()) {
                await().atMost(LONG).alias("the replica takes over")
                        .until(() -> cluster.nodes().stream().filter(EmbeddedNode::isRunning)
                        .allMatch(node -> node.view().owner(slot).id().equals(replicas.getFirst().id())));
            }
            owner.start();
        }
        cluster.awaitOk();
        await().atMost(LONG).alias("all nodes are in sync")
                .until(() -> cluster.nodes().stream().allMatch(EmbeddedNode::isInSync));
    }
}
