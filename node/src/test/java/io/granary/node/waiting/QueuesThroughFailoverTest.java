package io.granary.node.waiting;

import static io.granary.slots.kit.Timeouts.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.gossip.NodeId;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.kit.ClusterConnection;
import io.granary.node.kit.WriteHistory;
import io.granary.node.kit.Writer;
import io.granary.node.simulation.Simulated;
import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.slots.kit.Connection;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;

/** Job queues: many clients wait for elements of lists. Meanwhile slots move, and a primary fails. */
class QueuesThroughFailoverTest {

    private static final int WORKERS = 1000;
    private static final int QUEUES = 100;
    private static final int PRODUCERS = 4;
    private static final long REST_NANOS = 2_000_000;

    /** As with Redis, the replica may lack a push or pop that came so shortly before the failure of its primary. */
    private static final long UNREPLICATED_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final List<ClusterConnection<Integer>> clients = new ArrayList<>();
    private final List<Thread> threads = new ArrayList<>();
    private final Writer producers = new Writer(REST_NANOS, number -> List.of("RPUSH", "queue:" + (number % QUEUES), number));
    /** When each element was first delivered. */
    private final Map<Integer, Long> taken = new ConcurrentHashMap<>();
    private final Queue<Integer> deliveries = new ConcurrentLinkedQueue<>();

    private void consume(ClusterConnection<Integer> client, String queue) {
        while (!client.isClosed()) {
            Frame reply = client.callUntilServed(queue, "BLPOP", queue, "0");
            if (reply != null) {
                int element = Integer.parseInt(reply.items().getLast().text());
                taken.putIfAbsent(element, System.nanoTime());
                deliveries.add(element);
            }
        }
    }

    private static int slot(int queue) {
        return Slot.of(("queue:" + queue).getBytes());
    }

    /** Moves the slot of a queue from its primary to another one, as soon as both know each other's roles. */
    private void moveSlot(EmbeddedCluster cluster) {
        int slot = slot(ThreadLocalRandom.current().nextInt(QUEUES));
        EmbeddedNode from = first(cluster, node -> node.view().isMine(slot));
        EmbeddedNode to = first(cluster,
                node -> node != from && node.view().myself().isPrimary() && from.view().node(node.id()).isPrimary());
        try (Connection operator = Connection.raw(from.port())) {
            assertThat(operator.cli("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", Integer.toString(slot), Integer.toString(slot),
                    "NODE", to.id().hex())).isEqualTo("OK");
        }
        // The source refuses to take the slot back until it knows the result of the move.
        await().until(() -> to.view().isMine(slot) && !from.view().isMine(slot));
    }

    /** The first running node of this kind. After a failover it may take a moment until there is one. */
    private static EmbeddedNode first(EmbeddedCluster cluster, Predicate<EmbeddedNode> kind) {
        return await().until(() -> cluster.nodes().stream().filter(EmbeddedNode::isRunning).filter(kind).findFirst(),
                Optional::isPresent).orElseThrow();
    }

    @Simulated
    @Tag("soak")
    void elementsAreDeliveredOnce() throws InterruptedException, IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1, "--cluster-node-timeout", "3000");
                Closeable _ = () -> clients.forEach(ClusterConnection::close); producers) {
            for (int i = 0; i < WORKERS; i++) {
                String queue = "queue:" + i % QUEUES;
                ClusterConnection<Integer> client = ClusterConnection.to(cluster);
                clients.add(client);
                threads.add(Thread.ofVirtual().start(() -> consume(client, queue)));
            }
            for (int i = 0; i < PRODUCERS; i++) {
                producers.start(ClusterConnection.to(cluster));
            }
            for (int i = 0; i < 5; i++) {
                moveSlot(cluster);
            }
            await().until(() -> taken.size() > 2000);
            EmbeddedNode victim = cluster.node(ThreadLocalRandom.current().nextInt(3));
            NodeId victimId = victim.id();
            List<Integer> slotsOfVictim = new ArrayList<>();
            for (int slot = 0; slot < Slot.COUNT; slot++) {
                if (victim.view().owner(slot).id().equals(victimId)) {
                    slotsOfVictim.add(slot);
                }
            }
            long diedNanos = System.nanoTime();
            victim.stop();
            long goneNanos = System.nanoTime();
            EmbeddedNode witness = cluster.node(5);
            await().until(() -> witness.view().ok()
                    && slotsOfVictim.stream().noneMatch(slot -> witness.view().owner(slot).id().equals(victimId)));
            int before = taken.size();
            for (int i = 0; i < 5; i++) {
                moveSlot(cluster);
            }
            await().until(() -> taken.size() > before + 2000);
            producers.stop();

            await().untilAsserted(() -> {
                WriteHistory<Integer> due = producers.history().requiring(ack -> ack.nanos() >= goneNanos
                        || Math.max(ack.nanos(), taken.getOrDefault(ack.write(), ack.nanos())) <= diedNanos - UNREPLICATED_NANOS
                        || !slotsOfVictim.contains(slot(ack.write() % QUEUES)));
                assertThat(due.checkExactlyOnce(deliveries.stream().filter(Set.copyOf(due.acknowledged())::contains).toList())).isEmpty();
            });
            clients.forEach(ClusterConnection::close);
            for (Thread thread : threads) {
                assertThat(thread.join(TIMEOUT)).isTrue();
            }
        }
    }
}
