package io.granary.node.cluster;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.gossip.ReplicaPriority;
import io.granary.gossip.WriteQuorum;
import io.granary.node.config.TextSetting;
import io.granary.node.log.NodeLog;
import io.granary.node.network.NodeConnection;
import io.granary.node.network.NodeConnector;
import io.granary.node.replication.replicas.ReplicaLink;
import io.granary.node.replication.replicas.Replicas;
import io.granary.node.system.Clock;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lets the best replica take over from this primary. This node sends CLUSTER FAILOVER to the replica, as an operator would. So no write is
 * lost, and writes wait for a few milliseconds only.
 */
public final class Succession {

    private static final int ANSWER_MS_MAX = 1000;
    /** A replica can take over soon if another one is ahead of it by no more than this. */
    private static final long LAG_BYTES = 1 << 20;
    private static final long TAKEOVER_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long POLL_MS = 5;

    private final Supplier<ClusterView> view;
    private final Replicas replicas;
    private final NodeConnector nodes;
    private final TextSetting preferredZone;
    private final LongSupplier dataBytes;
    private final Clock clock;
    private final NodeLog log;

    public Succession(
            Supplier<ClusterView> view, Replicas replicas, NodeConnector nodes, TextSetting preferredZone, LongSupplier dataBytes,
            Clock clock, NodeLog log) {
        this.view = view;
        this.replicas = replicas;
        this.nodes = nodes;
        this.preferredZone = preferredZone;
        this.dataBytes = dataBytes;
        this.clock = clock;
        this.log = log;
    }

    /**
     * Returns true when a replica has become the primary, and false when no replica will. Not for an event loop.
     *
     * @param occasion completes the line in the log
     */
    boolean handOver(String occasion, Predicate<NodeView> allowed) throws InterruptedException {
        for (ReplicaLink replica : candidates(allowed)) {
            if (!leads()) {
                return false;
            }
            String name = replica.address() + ":" + replica.port();
            try {
                log.notice("Asking replica " + name + " to take over " + occasion);
                order(replica);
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

    boolean hasCandidate(Predicate<NodeView> allowed) {
        return !candidates(allowed).isEmpty();
    }

    /**
     * The replicas that can take over, the best one first. Unless its data are far behind, the priority decides, then the preferred zone,
     * and then the zone with the fewest primaries: if a zone is lost, most primaries have to be elsewhere. A replica with the priority 0,
     * or one that would evict keys or refuse writes, comes last. It still takes over if no other one does, because it would be elected in
     * any case.
     */
    private List<ReplicaLink> candidates(Predicate<NodeView> allowed) {
        List<ReplicaLink> online = replicas.links().stream().filter(ReplicaLink::isOnline)
                .filter(link -> Stream.ofNullable(node(link)).allMatch(allowed)).toList();
        long newest = online.stream().mapToLong(ReplicaLink::ackedOffset).max().orElse(0);
        String preferred = preferredZone.value();
        long needed = dataBytes.getAsLong();
        return online.stream().sorted(Comparator
                .comparing((ReplicaLink link) -> link.maxMemory() > 0 && link.maxMemory() < needed)
                .thenComparing(link -> priority(link) == ReplicaPriority.NEVER)
                .thenComparing(link -> newest - link.ackedOffset() > LAG_BYTES)
                .thenComparingInt(this::priority)
                .thenComparing(link -> preferred.isEmpty() || !zone(link).equals(preferred))
                .thenComparingLong(link -> primariesIn(zone(link)))
                .thenComparing(Comparator.comparingLong(ReplicaLink::ackedOffset).reversed())).toList();
    }

    private @Nullable NodeView node(ReplicaLink link) {
        WriteQuorum.Follower identity = link.identity();
        return identity == null ? null : view.get().node(identity.node());
    }

    private int priority(ReplicaLink link) {
        NodeView node = node(link);
        return node == null ? ReplicaPriority.DEFAULT : node.priority();
    }

    private String zone(ReplicaLink link) {
        NodeView node = node(link);
        return node == null ? "" : node.zone();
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

    private void order(ReplicaLink replica) throws IOException {
        NodeView node = node(replica);
        // Redis and Valkey do not tell their primary who they are
        try (NodeConnection connection =
                node == null ? nodes.open(new InetSocketAddress(replica.address(), replica.port())) : nodes.begin(node)) {
            connection.order(ANSWER_MS_MAX, "CLUSTER", "FAILOVER");
        }
    }
}
