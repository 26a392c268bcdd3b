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
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;

/** Eight consumers of a group read some streams. Meanwhile slots move, one consumer fails, and a primary fails. */
class GroupsThroughFailoverTest {

    private static final int STREAMS = 4;
    private static final int CONSUMERS = 8;
    private static final int PRODUCERS = 4;
    private static final long REST_NANOS = 2_000_000;
    private static final int ENTRIES = 300;

    /** As with Redis, the replica may lack an XACK that came so shortly before the failure of its primary. */
    private static final long UNREPLICATED_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final List<ClusterConnection<Integer>> clients = new ArrayList<>();
    private final List<Thread> threads = new ArrayList<>();

    private final Writer producers = new Writer(REST_NANOS, entry -> List.of("XADD", stream(entry), "*", "entry", entry))
            .waitingForReplica(1, 200);

    /** The times at which each entry was acknowledged. */
    private final Map<Integer, Queue<Long>> acknowledged = new ConcurrentHashMap<>();

    /** The entries that the failing consumer has received. */
    private final Collection<Integer> lost = new ConcurrentLinkedQueue<>();

    private void start(EmbeddedCluster cluster, Consumer<ClusterConnection<Integer>> work) {
        ClusterConnection<Integer> client = ClusterConnection.to(cluster);
        clients.add(client);
        threads.add(Thread.ofVirtual().start(() -> work.accept(client)));
    }

    private static String stream(int number) {
        return "stream:" + number % STREAMS;
    }

    private static int slot(String stream) {
        return Slot.of(stream.getBytes(StandardCharsets.US_ASCII));
    }

    // -- clients

    private void consume(ClusterConnection<Integer> client, int consumer) {
        String stream = stream(consumer);
        String name = "consumer:" + consumer;
        while (!client.isClosed()) {
            Frame read = client.callUntilServed(stream, "XREADGROUP", "GROUP", "group", name, "COUNT", "10", "BLOCK", "50", "STREAMS",
                    stream, ">");
            if (read instanceof Frame.Array streams) {
                acknowledge(client, stream, streams.items().getFirst().items().get(1));
            }
            Frame claimed = client.callUntilServed(stream, "XAUTOCLAIM", stream, "group", name, "1000", "0");
            if (claimed != null) {
                acknowledge(client, stream, claimed.items().get(1));
            }
        }
    }

    private void acknowledge(ClusterConnection<Integer> client, String stream, Frame entries) {
        for (Frame entry : entries.items()) {
            Frame reply = client.callUntilServed(stream, "XACK", stream, "group", entry.items().getFirst().text());
            // Without a reply, the entry may be acknowledged, or it will be delivered again.
            if (!(reply instanceof Frame.IntegerFrame count) || count.value() == 1) {
                acknowledged.computeIfAbsent(value(entry), _ -> new ConcurrentLinkedQueue<>()).add(System.nanoTime());
            }
        }
    }

    private static int value(Frame entry) {
        return Integer.parseInt(entry.items().get(1).items().get(1).text());
    }

    /** Reads entries without acknowledging them, and then disconnects. */
    private void die(ClusterConnection<Integer> client) {
        while (lost.size() < 20 && !client.isClosed()) {
            Frame read = client.callUntilServed(
                    stream(0), "XREADGROUP", "GROUP", "group", "dying", "COUNT", "5", "BLOCK", "50", "STREAMS", stream(0), ">");
            if (read instanceof Frame.Array streams) {
                streams.items().getFirst().items().get(1).items().forEach(entry -> lost.add(value(entry)));
            }
        }
        client.close();
    }

    // -- the cluster

    /** Waits for a running primary with this ID, or with a different ID if {@code other}. */
    private static EmbeddedNode running(EmbeddedCluster cluster, @Nullable NodeId id, boolean other) {
        return await().until(
                () -> cluster.nodes().stream().filter(EmbeddedNode::isRunning).filter(node -> node.view().myself().isPrimary())
                        .filter(node -> node.id().equals(id) != other).findFirst(), Optional::isPresent).orElseThrow();
    }

    /** Moves the slot of a stream from its primary to another one. */
    private void moveSlot(EmbeddedCluster cluster) {
        int slot = slot(stream(ThreadLocalRandom.current().nextInt(STREAMS)));
        EmbeddedNode any = running(cluster, null, true);
        NodeId source = any.view().owner(slot).id();
        NodeId target = running(cluster, source, true).id();
        String text = Integer.toString(slot);
        try (Connection operator = Connection.raw(running(cluster, source, false).port())) {
            assertThat(operator.cli("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", text, text, "NODE", target.hex())).isEqualTo("OK");
        }
        // The source refuses to take the slot back until it knows the result of the move.
        await().until(() -> cluster.nodes().stream().filter(EmbeddedNode::isRunning)
                .allMatch(node -> node.view().owner(slot).id().equals(target)));
    }

    @Simulated
    @Tag("soak")
    void eachEntryIsAcknowledgedOnceOrDeliveredAgain() throws InterruptedException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1, "--cluster-node-timeout", "3000"); producers) {
            try (ClusterConnection<Integer> admin = ClusterConnection.to(cluster)) {
                for (int i = 0; i < STREAMS; i++) {
                    assertThat(admin.callUntilServed(stream(i), "XGROUP", "CREATE", stream(i), "group", "0", "MKSTREAM")).isNotNull();
                }
            }
            for (int i = 0; i < PRODUCERS; i++) {
                producers.start(ClusterConnection.to(cluster));
            }
            start(cluster, this::die);
            for (int i = 1; i < CONSUMERS; i++) {
                int consumer = i;
                start(cluster, client -> consume(client, consumer));
            }
            moveSlot(cluster);
            moveSlot(cluster);
            awaitAcknowledged(ENTRIES);

            EmbeddedNode victim = running(cluster, cluster.node(5).view().owner(slot(stream(0))).id(), false);
            NodeId victimId = victim.id();
            List<String> ofVictim = IntStream.range(0, STREAMS).mapToObj(GroupsThroughFailoverTest::stream)
                    .filter(stream -> victim.view().owner(slot(stream)).id().equals(victimId)).toList();
            long diedNanos = System.nanoTime();
            victim.stop();
            long goneNanos = System.nanoTime();
            EmbeddedNode witness = running(cluster, null, true);
            await().until(() -> witness.view().ok()
                    && ofVictim.stream().noneMatch(stream -> witness.view().owner(slot(stream)).id().equals(victimId)));
            long failedOverNanos = System.nanoTime();
            moveSlot(cluster);
            awaitAcknowledged(acknowledged.size() + ENTRIES);
            producers.stop();

            // an entry must be delivered if a replica has it, or if it was added when no replica was left
            Set<Integer> replicated = Set.copyOf(producers.replicated().acknowledged());
            WriteHistory<Integer> due = producers.history()
                    .requiring(ack -> replicated.contains(ack.write()) || ack.sentNanos() >= failedOverNanos);
            await().untilAsserted(() -> assertThat(due.checkSet(acknowledged.keySet())).isEmpty());
            assertThat(lost).isNotEmpty();
            // the first XACK may have been lost with the primary
            assertThat(due.acknowledged()).filteredOn(entry -> acknowledged.get(entry).size() > 1).allSatisfy(entry -> {
                assertThat(stream(entry)).isIn(ofVictim);
                assertThat(Collections.min(acknowledged.get(entry)))
                        .isStrictlyBetween(diedNanos - UNREPLICATED_NANOS, goneNanos + UNREPLICATED_NANOS);
            });
            clients.forEach(ClusterConnection::close);
            for (Thread thread : threads) {
                assertThat(thread.join(TIMEOUT)).isTrue();
            }
        }
    }

    private void awaitAcknowledged(int entries) {
        await().until(() -> acknowledged.size() >= entries);
    }
}
