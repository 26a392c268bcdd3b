package io.granary.node.waiting;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.gossip.NodeId;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.kit.ClusterConnection;
import io.granary.node.simulation.Simulated;
import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.slots.kit.Connection;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;

/** Job queues: many clients wait for elements of lists. Meanwhile slots move, and a primary fails. */
class QueuesThroughFailoverTest {

    private static final int WORKERS = 1000;
    private static final int QUEUES = 100;
    private static final int PRODUCERS = 4;
    private static final long REST_NANOS = 2_000_000;
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    /** As with Redis, the replica may lack a push or pop that came so shortly before the failure of its primary. */
    private static final long UNREPLICATED_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final List<ClusterConnection<Integer>> clients = new ArrayList<>();
    private final List<Thread> threads = new ArrayList<>();
    /** For each element: when the producer got the acknowledgement, when the element was first delivered, and how often. */
    private final Map<String, Long> added = new ConcurrentHashMap<>();
    private final Map<String, Long> taken = new ConcurrentHashMap<>();
    private final Map<String, AtomicInteger> deliveries = new ConcurrentHashMap<>();
    private final AtomicBoolean producing = new AtomicBoolean(true);

    private void start(EmbeddedCluster cluster, Consumer<ClusterConnection<Integer>> work) {
        ClusterConnection<Integer> client = ClusterConnection.to(cluster);
        clients.add(client);
        threads.add(Thread.ofVirtual().start(() -> work.accept(client)));
    }

    private void consume(ClusterConnection<Integer> client, String queue) {
        while (!client.isClosed()) {
            Frame reply = client.callUntilServed(queue, "BLPOP", queue, "0");
            if (reply != null) {
                delivered(reply.items().getLast().text());
            }
        }
    }

    private void produce(ClusterConnection<Integer> client, int producer) {
        for (int i = 0; producing.get(); i++) {
            int queue = ThreadLocalRandom.current().nextInt(QUEUES);
            String key = "queue:" + queue;
            String element = queue + ":" + producer + ":" + i;
            if (client.callUntilServed(key, "RPUSH", key, element) != null) {
                added.put(element, System.nanoTime());
            }
            LockSupport.parkNanos(REST_NANOS);
        }
    }

    private void delivered(String element) {
        taken.putIfAbsent(element, System.nanoTime());
        deliveries.computeIfAbsent(element, _ -> new AtomicInteger()).incrementAndGet();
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
        await().atMost(PATIENCE).until(() -> to.view().isMine(slot) && !from.view().isMine(slot));
    }

    /** The first running node of this kind. After a failover it may take a moment until there is one. */
    private static EmbeddedNode first(EmbeddedCluster cluster, Predicate<EmbeddedNode> kind) {
        return await().atMost(PATIENCE).until(() -> cluster.nodes().stream().filter(EmbeddedNode::isRunning).filter(kind).findFirst(),
                Optional::isPresent).orElseThrow();
    }

    @Simulated
    @Tag("soak")
    void elementsAreDeliveredOnce() throws InterruptedException, IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1, "--cluster-node-timeout", "3000");
                Closeable _ = () -> clients.forEach(ClusterConnection::close)) {
            for (int i = 0; i < WORKERS; i++) {
                String queue = "queue:" + i % QUEUES;
                start(cluster, client -> consume(client, queue));
            }
            for (int i = 0; i < PRODUCERS; i++) {
                int producer = i;
                start(cluster, client -> produce(client, producer));
            }
            for (int i = 0; i < 5; i++) {
                moveSlot(cluster);
            }
            await().atMost(PATIENCE).until(() -> taken.size() > 2000);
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
            await().atMost(PATIENCE).until(() -> witness.view().ok()
                    && slotsOfVictim.stream().noneMatch(slot -> witness.view().owner(slot).id().equals(victimId)));
            int before = taken.size();
            for (int i = 0; i < 5; i++) {
                moveSlot(cluster);
            }
            await().atMost(PATIENCE).until(() -> taken.size() > before + 2000);
            producing.set(false);

            List<String> wrong = new ArrayList<>();
            await().atMost(PATIENCE).untilAsserted(() -> {
                wrong.clear();
                added.forEach((element, nanos) -> {
                    AtomicInteger times = deliveries.get(element);
                    long settledNanos = Math.max(nanos, taken.getOrDefault(element, nanos));
                    boolean excused = slotsOfVictim.contains(slot(Integer.parseInt(element.substring(0, element.indexOf(':')))))
                            && settledNanos > diedNanos - UNREPLICATED_NANOS && nanos < goneNanos;
                    if ((times == null || times.get() != 1) && !excused) {
                        wrong.add(element + " delivered " + (times == null ? 0 : times.get()) + " times");
                    }
                });
                assertThat(wrong).as("%d elements", added.size()).isEmpty();
            });
            clients.forEach(ClusterConnection::close);
            for (Thread thread : threads) {
                assertThat(thread.join(PATIENCE)).isTrue();
            }
        }
    }
}
