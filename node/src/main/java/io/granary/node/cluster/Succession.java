package io.granary.node.cluster;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.gossip.ReplicaPriority;
import io.granary.node.config.TextSetting;
import io.granary.node.log.NodeLog;
import io.granary.node.network.NodeConnection;
import io.granary.node.network.NodeConnector;
import io.granary.node.replication.replicas.ReplicaFitness;
import io.granary.node.replication.replicas.ReplicaFitness.Objection;
import io.granary.node.replication.replicas.ReplicaLink;
import io.granary.node.replication.replicas.Replicas;
import io.granary.node.system.Clock;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Fails this primary over to its best replica. This node sends CLUSTER FAILOVER to the replica, as an operator would, so no write is lost,
 * and writes wait for only a few milliseconds.
 */
public final class Succession {

    private static final int REPLY_TIMEOUT_MS = 1000;
    /** A replica can take over soon if another one is ahead of it by no more than this. */
    private static final long LAG_BYTES = 1 << 20;
    private static final long TAKEOVER_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long POLL_MS = 5;

    private final Supplier<ClusterView> view;
    private final Replicas replicas;
    private final NodeConnector nodes;
    private final TextSetting preferredZone;
    private final Clock clock;
    private final NodeLog log;

    /** A snapshot of the state of a connected replica. */
    record Candidate(ReplicaLink link, ReplicaFitness fitness, Objection objection, long offset) {

        private String zone() {
            NodeView node = fitness.node();
            return node == null ? "" : node.zone();
        }
    }

    public Succession(
            Supplier<ClusterView> view, Replicas replicas, NodeConnector nodes, TextSetting preferredZone, Clock clock, NodeLog log) {
        this.view = view;
        this.replicas = replicas;
        this.nodes = nodes;
        this.preferredZone = preferredZone;
        this.clock = clock;
        this.log = log;
    }

    /**
     * Returns true when a replica has become the primary, and false when none will. Must not be called on an event loop.
     *
     * @param occasion completes the log line
     */
    boolean handOver(String occasion, List<Candidate> candidates) throws InterruptedException {
        for (Candidate candidate : candidates) {
            if (!leads()) {
                return false;
            }
            String name = candidate.link().name();
            try {
                log.notice("Asking replica " + name + " to take over " + occasion);
                requestFailover(candidate);
                if (isTakenOver()) {
                    log.notice("Replica " + name + " has taken over");
                    return true;
                }
                log.warning("Replica " + name + " has not taken over in time");
            } catch (IOException reason) {
                log.warning("Replica " + name + " does not take over: " + reason.getMessage());
            }
        }
        return false;
    }

    /**
     * The connected replicas, the best one first, and those with an objection last. Among replicas that do not lag far, the priority
     * decides, then the preferred zone, and then the zone with the fewest primaries: if a zone is lost, most primaries must be elsewhere.
     *
     * @param diskWaitMs how long this node has been waiting for its disk
     */
    List<Candidate> candidates(long diskWaitMs) {
        List<Candidate> online = replicas.links().stream().filter(ReplicaLink::isOnline)
                .map(link -> new Candidate(link, replicas.fitness(link), replicas.objection(link, diskWaitMs), link.ackedOffset()))
                .toList();
        long newest = online.stream().mapToLong(Candidate::offset).max().orElse(0);
        String preferred = preferredZone.value();
        return online.stream().sorted(Comparator.comparing(Candidate::objection)
                .thenComparing(each -> newest - each.offset() > LAG_BYTES)
                .thenComparingLong(each -> ReplicaPriority.rank(each.fitness().priority()))
                .thenComparing(each -> preferred.isEmpty() || !each.zone().equals(preferred))
                .thenComparingLong(each -> primariesIn(each.zone()))
                .thenComparing(Comparator.comparingLong(Candidate::offset).reversed())).toList();
    }

    private long primariesIn(String zone) {
        ClusterView now = view.get();
        return zone.isEmpty() ? 0 : now.nodes().stream()
                .filter(node -> node != now.myself() && node.zone().equals(zone) && node.isPrimary() && !now.ownedBy(node).isEmpty())
                .count();
    }

    /** Whether this node is a primary with slots. The cluster needs it until a replica has taken over. */
    public boolean leads() {
        ClusterView now = view.get();
        return now != null && now.myself().isPrimary() && !now.ownedBy(now.myself()).isEmpty();
    }

    private boolean isTakenOver() throws InterruptedException {
        long end = clock.nanos() + TAKEOVER_NANOS;
        while (leads() && clock.nanos() - end < 0) {
            Thread.sleep(POLL_MS);
        }
        return !leads();
    }

    private void requestFailover(Candidate candidate) throws IOException {
        ReplicaLink replica = candidate.link();
        NodeView node = candidate.fitness().node();
        // Redis and Valkey do not send their ID to their primary
        try (NodeConnection connection =
                node == null ? nodes.open(new InetSocketAddress(replica.address(), replica.port())) : nodes.begin(node)) {
            connection.order(REPLY_TIMEOUT_MS, "CLUSTER", "FAILOVER");
        }
    }
}
