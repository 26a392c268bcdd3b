package io.granary.tools.trial;

import io.granary.node.kit.WriteHistory.Ack;
import io.granary.node.kit.Writer;
import io.granary.tools.cluster.Deadline;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;

/** Trials in which the network separates a primary from all other nodes, including its replica, but not from its client. */
public final class Partitions {

    private static final int TIMEOUT_SECONDS = 90;
    private static final int WARM_WRITES = 200;
    /** So long that the client stays with the primary until it is redirected. */
    private static final int REPLY_TIMEOUT_MS = 60_000;

    private Partitions() {}

    /** The effect of a cut on the traffic between the primary and all other nodes. */
    public enum Cut {
        /** Neither side receives anything from the other. */
        BOTH_WAYS,
        /** The primary receives messages of the others, but they receive nothing from it. */
        UNHEARD,
        /** The others receive messages of the primary, but it receives nothing from them. */
        DEAF,
        /** All bytes are delayed until the cut heals. */
        LATE
    }

    /**
     * The events during a cut.
     *
     * @param tookOver whether the replica became primary while the network was cut
     * @param tookOverMs from the cut until the replica accepted a write
     * @param acknowledged writes that were sent after the cut, and that the cut-off primary acknowledged
     * @param lastSentMs from the cut until the last of these writes was sent
     * @param stale how many of them were sent after the replica had accepted a write
     * @param refused how often the cut-off primary answered CLUSTERDOWN or MOVED
     * @param loss the writes that were acknowledged on either side of the cut, but are missing on the final primary of the
     *     shard
     */
    public record Story(
            boolean tookOver, double tookOverMs, int acknowledged, double lastSentMs, int stale, int refused, Loss loss) {}

    /**
     * Separates a primary from the other nodes while a client writes to it. Waits until the primary refuses the client and, if
     * the other nodes can notice the cut, until the replica accepts writes. Then heals the network, and waits until the cluster
     * has settled.
     *
     * @param cluster with a {@link TrialCluster#network}
     */
    public static Story tell(TrialCluster cluster, Cut cut) throws IOException {
        return tell(cluster, Objects.requireNonNull(cluster.network()), cut);
    }

    /** As the other method, for any cluster. */
    static Story tell(TrialCluster cluster, Cables network, Cut cut) throws IOException {
        TrialNode victim = cluster.primaries().getFirst();
        TrialNode replica = cluster.replicaOf(victim);
        String tag = TrialCluster.tagOf(victim);
        Deadline deadline = Deadline.inSeconds(TIMEOUT_SECONDS);
        try (Writer writer = Trials.startWriter(tag, List.of(victim.address()), REPLY_TIMEOUT_MS)) {
            TrialCluster.require(deadline.await(() -> writer.confirmed() > WARM_WRITES), "the writer does not get going");
            apply(cut, network, cluster.nodes().size(), cluster.nodes().indexOf(victim));
            long struck = System.nanoTime();
            boolean takesOver = cut != Cut.DEAF;
            long tookOver = takesOver ? Trials.awaitWrites(replica, tag, deadline) : System.nanoTime();
            TrialCluster.require(deadline.await(() -> refused(writer) > 0), victim + " refuses no writes");
            long healed = System.nanoTime();
            int refused = refused(writer);
            network.heal();
            int before = writer.count();
            cluster.awaitSettled();
            TrialCluster.require(deadline.await(() -> writer.count() > before + WARM_WRITES), "no writes after healing");
            writer.stop();
            TrialNode owner = cluster.ownerOf(victim);
            // a write must also be sent during the cut, so that a stall of the client cannot make an earlier write count
            List<Long> sent = writer.history().acks().stream()
                    .filter(ack -> victim.address().equals(ack.server()) && ack.sentNanos() - struck >= 0 && ack.nanos() - healed < 0)
                    .map(Ack::sentNanos).toList();
            return new Story(owner == replica, (tookOver - struck) / 1e6, sent.size(),
                    sent.isEmpty() ? 0 : (sent.getLast() - struck) / 1e6,
                    takesOver ? (int) sent.stream().filter(nanos -> nanos - tookOver >= 0).count() : 0, refused, Loss.of(writer, owner));
        } finally {
            network.heal();
        }
    }

    /** The number of refused writes. A primary that still receives messages learns that it was replaced, and redirects its clients. */
    private static int refused(Writer writer) {
        return writer.errors("CLUSTERDOWN") + writer.errors("MOVED");
    }

    private static void apply(Cut cut, Cables network, int nodes, int victim) {
        List<Integer> one = List.of(victim);
        List<Integer> others = IntStream.range(0, nodes).filter(node -> node != victim).boxed().toList();
        switch (cut) {
            case BOTH_WAYS -> {
                network.cut(one, others);
                network.cut(others, one);
            }
            case UNHEARD -> network.cut(one, others);
            case DEAF -> network.cut(others, one);
            case LATE -> {
                network.hold(one, others);
                network.hold(others, one);
            }
        }
    }
}
