package io.granary.tools.trial;

import io.granary.node.kit.WriteHistory;
import io.granary.node.kit.Writer;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.Deadline;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * Trials of a cluster. Each trial takes a settled cluster, causes one event, measures its effects, and waits until the cluster
 * has settled again.
 */
public final class Trials {

    private static final int TAKEOVER_SECONDS = 90;
    private static final long PROBE_NANOS = 2_000_000;
    private static final int HANDOVER_SECONDS = 6;
    private static final int WARM_WRITES = 200;
    private static final int REPLY_TIMEOUT_MS = 500;
    private static final long PACE_NANOS = 500_000;
    private static final int WRITES_PER_WAIT = 4;
    private static final int WAIT_MS = 20;

    private Trials() {}

    /** Starts a client that writes new keys with this hash tag, for {@link Loss}. */
    static Writer startWriter(String tag, TrialCluster cluster, TrialNode first) {
        return startWriter(tag, Stream.concat(Stream.of(first.address()), cluster.addresses().stream()).toList(), REPLY_TIMEOUT_MS);
    }

    static Writer startWriter(String tag, List<Address> nodes, int timeoutMs) {
        return new Writer(PACE_NANOS, number -> List.of("SET", tag + ":" + number, number)).waitingForReplica(WRITES_PER_WAIT, WAIT_MS)
                .start(TrialCluster.client(nodes, Access.within(timeoutMs)));
    }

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
        try (Writer writer = startWriter(tag, cluster, victim);
                Writer elsewhere = startWriter(TrialCluster.tagOf(other), cluster, other)) {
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
            Loss loss = Loss.of(writer, replica);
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
            WriteHistory<Integer> acknowledged = acknowledged(connections);
            cluster.awaitSettled();
            List<Integer> lost = acknowledged.lost(i -> replica.ask("EXISTS", tag + ":stale:" + i).equals("1"));
            return new Stale(writes, acknowledged.count(), lost.size());
        } finally {
            for (Connection connection : connections) {
                connection.close();
            }
        }
    }

    private static WriteHistory<Integer> acknowledged(List<Connection> connections) {
        WriteHistory<Integer> acknowledged = new WriteHistory<>();
        for (int i = 0; i < connections.size(); i++) {
            try {
                if (connections.get(i).receive().text().equals("OK")) {
                    acknowledged.acknowledge(i);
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
        try (Writer writer = startWriter(tag, cluster, replica)) {
            TrialCluster.require(deadline.await(() -> writer.count() > WARM_WRITES), "the writer does not get going");
            long orderedNanos = System.nanoTime();
            handOver(replica);
            int before = writer.count();
            TrialCluster.require(deadline.await(() -> writer.count() > before + WARM_WRITES), "no writes after the hand-over");
            writer.stop();
            double stallMs = writer.longestStallMs(orderedNanos);
            Loss loss = Loss.of(writer, replica);
            cluster.awaitSettled();
            return new Handover(stallMs, loss);
        }
    }
}
