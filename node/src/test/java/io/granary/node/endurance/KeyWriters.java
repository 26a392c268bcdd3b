package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.ClusterClient;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.kit.WriteHistory;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.JvmNode;
import io.granary.resp.Frame;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/** Clients of a {@link DurableCluster} that write new keys, and remember which writes were acknowledged. */
final class KeyWriters {

    /** One slot of each of the three first primaries. The writers use the first two. */
    private static final List<String> TAGS = List.of("{b}", "{c}", "{a}");
    private static final int OLD_KEYS = 20;
    private static final int BURST_MS = 20;
    private static final int REFUSED_MS_MAX = 30_000;
    private static final int STEADY_MS = 20;
    private static final int TRICKLE_MS_MAX = 200;
    private static final long QUIET_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final DurableCluster cluster;
    private final WriteHistory<String> history = new WriteHistory<>();
    private int keys;
    /** Writers of an earlier round end. */
    private int round;

    /** Writes some keys that never change. */
    KeyWriters(DurableCluster cluster) throws IOException {
        this.cluster = cluster;
        for (String tag : TAGS) {
            List<String> old = Stream.generate(() -> tag + "old" + keys++).limit(OLD_KEYS).toList();
            require(tag, Stream.concat(Stream.of("MSET"), old.stream().flatMap(key -> Stream.of(key, key))));
            old.forEach(history::acknowledge);
        }
    }

    /** Replaces the writers by busy ones, and returns while they write. */
    void burst(int writersPerSlot) {
        Simulation.note("new writers begin");
        start(writersPerSlot, KeyWriters::restWhileQuiet);
        Pause.ms(BURST_MS);
    }

    /** Replaces the writers by one for each slot, which writes now and then. */
    void trickle() {
        start(1, () -> Pause.ms(ThreadLocalRandom.current().nextInt(TRICKLE_MS_MAX)));
    }

    /** Replaces the writers by one for each slot, which never pauses for a whole tick. */
    void steady() {
        start(1, () -> Pause.ms(STEADY_MS));
    }

    /** An earlier writer may wait for a machine without power, which drivers give up after a while. */
    private void start(int writersPerSlot, Runnable rest) {
        int own = ++round;
        for (int i = 0; i < 2 * writersPerSlot; i++) {
            String tag = TAGS.get(i % 2);
            Thread.startVirtualThread(() -> write(tag, rest, () -> round != own));
        }
    }

    void stop() {
        round++;
    }

    private void write(String tag, Runnable rest, BooleanSupplier over) {
        try (ClusterClient client = client(over)) {
            while (!over.getAsBoolean()) {
                writeNewKey(client, tag);
                rest.run();
            }
        }
    }

    /** Returns whether the write was acknowledged. */
    private boolean writeNewKey(ClusterClient client, String tag) {
        String key = tag + keys++;
        try {
            boolean acknowledged = client.askFollowingAsk("SET", key, key).text().equals("OK");
            if (acknowledged) {
                history.acknowledge(key);
            }
            return acknowledged;
        } catch (IOException _) {
            return false;
        }
    }

    /** Quiet seconds cost few requests. The next line of the log ends the rest. */
    private static void restWhileQuiet() {
        Pause.ms(1 + ThreadLocalRandom.current().nextInt(3));
        if (System.nanoTime() - Simulation.lines().getLast().nanos() > QUIET_NANOS) {
            Simulation.awaitLine(Simulation.lines().size(), TRICKLE_MS_MAX);
        }
    }

    /** Writes so much to the slot of the first primary that a replica which misses it needs a full sync. */
    void overflowBacklog() throws IOException {
        require("{b}", Stream.of("SET", "{b}large", "x".repeat(200_000)));
        require("{b}", Stream.of("SET", "{b}large", "x"));
    }

    /** Waits until each slot has taken a write. A write may be unconfirmed while the nodes still change their roles. */
    void writeToEachSlot() {
        for (String tag : TAGS) {
            try (ClusterClient client = client(() -> true)) {
                cluster.await("the slot of " + tag + " takes a write", () -> writeNewKey(client, tag));
            }
        }
    }

    /** Reads the acknowledged keys one by one, as in a slot that moves. Returns false after an error, and fails if a key is missing. */
    boolean findsEachKey() {
        try (ClusterClient client = client(() -> false)) {
            for (String key : history.requiring(ack -> ack.write().startsWith(TAGS.getFirst())).acknowledged()) {
                Frame value = client.askFollowingAsk("GET", key);
                if (value.isError()) {
                    return false;
                }
                assertThat(value).withFailMessage("HIDDEN %s", key).isInstanceOf(Frame.Bulk.class);
            }
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    /** Stops the writers. Each slot must take a write, and must have all its acknowledged keys. */
    void check() throws IOException {
        stop();
        writeToEachSlot();
        List<String> lost = new ArrayList<>();
        for (String tag : TAGS) {
            WriteHistory<String> expected = history.requiring(ack -> ack.write().startsWith(tag));
            List<Frame> values = require(tag, Stream.concat(Stream.of("MGET"), expected.acknowledged().stream())).items();
            lost.addAll(expected.checkSet(values.stream().filter(Frame.Bulk.class::isInstance).map(Frame::text).toList()));
        }
        assertThat(lost).withFailMessage("%s", String.join("; ", lost)).isEmpty();
    }

    /** Also requires that the cluster heals, that its replicas equal their primaries, and that no node has logged a fault. */
    void checkWholeCluster() throws IOException {
        cluster.awaitWhole();
        check();
        cluster.awaitEqualReplicas();
        DurableCluster.requireNoLoggedFault();
    }

    private Frame require(String tag, Stream<String> words) throws IOException {
        try (ClusterClient client = client(() -> false)) {
            Frame reply = client.askFor(tag, words.toArray(String[]::new));
            assertThat(reply.isError()).as("%s is an error", reply).isFalse();
            return reply;
        }
    }

    private ClusterClient client(BooleanSupplier over) {
        return new ClusterClient(cluster.running().stream().map(JvmNode::port).toList(), new HashSet<>(), REFUSED_MS_MAX, over);
    }
}
