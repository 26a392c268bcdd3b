package io.granary.tools.trial;

import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.trial.Writer.Loss;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Trials of a cluster. Each trial takes a settled cluster, causes one event, measures its effects, and waits until the cluster
 * has settled again.
 */
public final class Trials {

    private static final int TAKEOVER_SECONDS = 90;
    private static final long PROBE_NANOS = 2_000_000;
    private static final int HANDOVER_SECONDS = 6;
    private static final int WARM_WRITES = 200;

    private Trials() {}

    /**
     * The effects of the loss of a primary.
     *
     * @param outageMs from the fault until the shard accepted a write
     * @param othersDown how often a client of another shard got the error CLUSTERDOWN
     * @param otherStallMs the longest time that another shard's client waited between two acknowledgements
     * @param loss the writes of the shard that its new primary does not have
     */
    public record Takeover(double outageMs, int othersDown, double otherStallMs, Loss loss) {}

    /** Kills the primary of a shard as {@code kill -9} does, and starts it again afterwards. */
    public static Takeover kill(TrialCluster cluster) throws IOException {
        return kill(cluster, cluster.primaries().getFirst());
    }

    /** As {@link #kill(TrialCluster)}, for this primary. */
    public static Takeover kill(TrialCluster cluster, TrialNode primary) throws IOException {
        return takeover(cluster, primary, TrialNode::kill, TrialNode::start);
    }

    /** Pauses the primary of a shard as {@code kill -STOP} does, and continues it after its replica has taken over. */
    public static Takeover pause(TrialCluster cluster) throws IOException {
        return takeover(cluster, cluster.primaries().getFirst(), TrialNode::pause, TrialNode::resume);
    }

    /** A fault of a node. */
    private interface Fault {
        void strike(TrialNode node) throws IOException;
    }

    private static Takeover takeover(TrialCluster cluster, TrialNode victim, Fault fault, Fault repair)
            throws IOException {
        TrialNode replica = cluster.replicaOf(victim);
        TrialNode other = cluster.primaries().stream().filter(node -> node != victim).findFirst().orElseThrow();
        String tag = TrialCluster.tagOf(victim);
        try (Writer writer = Writer.start(tag, cluster, victim);
                Writer elsewhere = Writer.start(TrialCluster.tagOf(other), cluster, other)) {
            Deadline deadline = Deadline.inSeconds(TAKEOVER_SECONDS);
            TrialCluster.require(deadline.await(() -> writer.confirmed() > WARM_WRITES && elsewhere.count() > WARM_WRITES),
                    "the writers do not get going");
            long struck = System.nanoTime();
            fault.strike(victim);
            double outageMs = (awaitWrites(replica, tag, deadline) - struck) / 1e6;
            int before = writer.count();
            TrialCluster.require(deadline.await(() -> writer.count() > before + WARM_WRITES), "no writes after the takeover");
            writer.stop();
            elsewhere.stop();
            Loss loss = writer.lost(replica);
            repair.strike(victim);
            cluster.awaitSettled();
            return new Takeover(outageMs, elsewhere.errors("CLUSTERDOWN"), elsewhere.longestStallMs(struck), loss);
        }
    }

    /** Sends writes to a replica until it accepts one. Returns the time of that write by {@link System#nanoTime}. */
    static long awaitWrites(TrialNode replica, String tag, Deadline deadline) throws IOException {
        try (Connection connection = Connection.open(replica.address(), TAKEOVER_SECONDS * 1000)) {
            while (true) {
                try {
                    connection.call("SET", tag + ":probe", "1");
                    return System.nanoTime();
                } catch (ErrorReply _) {
                    TrialCluster.require(!deadline.passed(), replica + " does not take over");
                    LockSupport.parkNanos(PROBE_NANOS);
                }
            }
        }
    }

    /**
     * The writes that an old primary received after it was paused and replaced.
     *
     * @param sent the number of writes that waited in its sockets
     * @param acknowledged how many of them it answered with OK
     * @param lost how many of the acknowledged writes are missing on the new primary
     */
    public record Stale(int sent, int acknowledged, int lost) {}

    /** Pauses a primary, sends it {@code writes} that it cannot read yet, waits until its replica has taken over, and continues it. */
    public static Stale stale(TrialCluster cluster, int writes) throws IOException {
        TrialNode victim = cluster.primaries().getFirst();
        TrialNode replica = cluster.replicaOf(victim);
        String tag = TrialCluster.tagOf(victim);
        List<Connection> connections = new ArrayList<>();
        try {
            for (int i = 0; i < writes; i++) {
                connections.add(Connection.open(victim.address(), TAKEOVER_SECONDS * 1000));
                connections.get(i).call("PING");
            }
            victim.pause();
            for (int i = 0; i < writes; i++) {
                connections.get(i).send("SET", tag + ":stale:" + i, i);
            }
            try {
                awaitWrites(replica, tag, Deadline.inSeconds(TAKEOVER_SECONDS));
            } finally {
                victim.resume();
            }
            List<Integer> acknowledged = acknowledged(connections);
            cluster.awaitSettled();
            int lost = 0;
            for (int i : acknowledged) {
                lost += replica.ask("EXISTS", tag + ":stale:" + i).equals("1") ? 0 : 1;
            }
            return new Stale(writes, acknowledged.size(), lost);
        } finally {
            for (Connection connection : connections) {
                connection.close();
            }
        }
    }

    private static List<Integer> acknowledged(List<Connection> connections) {
        List<Integer> acknowledged = new ArrayList<>();
        for (int i = 0; i < connections.size(); i++) {
            try {
                if (connections.get(i).receive().text().equals("OK")) {
                    acknowledged.add(i);
                }
            } catch (IOException _) {
                // an error reply or a closed connection is no acknowledgement
            }
        }
        return acknowledged;
    }

    /** Makes a replica take over with CLUSTER FAILOVER. Repeats the request if the hand-over fails. */
    static void handOver(TrialNode replica) throws IOException {
        TrialCluster.require(Deadline.inSeconds(TAKEOVER_SECONDS).await(() -> takesOver(replica)),
                replica + " does not take over by hand");
    }

    /**
     * Sends CLUSTER FAILOVER and waits for a while. Returns false if the hand-over has failed, after which the replica forgets
     * the request.
     */
    private static boolean takesOver(TrialNode replica) throws IOException {
        replica.ask("CLUSTER", "FAILOVER");
        return Deadline.inSeconds(HANDOVER_SECONDS)
                .await(() -> replica.info("replication").text("role").equals("master"));
    }

    /**
     * What a hand-over cost.
     *
     * @param stallMs the longest time that it took to get a write of the shard acknowledged
     * @param loss the writes that the new primary does not have
     */
    public record Handover(double stallMs, Loss loss) {}

    /** Makes the replica of a shard take over with CLUSTER FAILOVER while a client writes. */
    public static Handover handover(TrialCluster cluster) throws IOException {
        return handover(cluster, cluster.primaries().getFirst());
    }

    /**
     * As {@link #handover(TrialCluster)}, for the shard of this primary. The client was redirected once before, so that its
     * first redirect is not part of the measurement.
     */
    public static Handover handover(TrialCluster cluster, TrialNode primary) throws IOException {
        TrialNode replica = cluster.replicaOf(primary);
        String tag = TrialCluster.tagOf(primary);
        Deadline deadline = Deadline.inSeconds(TAKEOVER_SECONDS);
        try (Writer writer = Writer.start(tag, cluster, replica)) {
            TrialCluster.require(deadline.await(() -> writer.count() > WARM_WRITES), "the writer does not get going");
            long orderedNanos = System.nanoTime();
            handOver(replica);
            int before = writer.count();
            TrialCluster.require(deadline.await(() -> writer.count() > before + WARM_WRITES), "no writes after the hand-over");
            writer.stop();
            double stallMs = writer.longestStallMs(orderedNanos);
            Loss loss = writer.lost(replica);
            cluster.awaitSettled();
            return new Handover(stallMs, loss);
        }
    }
}
