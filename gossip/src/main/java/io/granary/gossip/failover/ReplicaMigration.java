package io.granary.gossip.failover;

import io.granary.gossip.NodeFlag;
import io.granary.gossip.ReplicaPriority;
import io.granary.gossip.ReplicaSettings;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import java.util.HashMap;
import java.util.Map;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Replica migration: this replica moves from a primary that has other replicas to a primary that has lost its last one
 * (clusterHandleSlaveMigration in Redis's cluster_legacy.c; "Replica migration" in the cluster specification). A few spare replicas thus
 * protect the whole cluster.
 *
 * <p>Each replica decides on its own, from information that all of them share. An orphaned primary owns slots, has had a replica, and has
 * had none for {@link #DELAY_MS}. This delay lets the replicas announce their new primary after a failover. A failed replica counts until
 * it has been silent for a node timeout, because most are only restarting. The replica that moves belongs to a primary with the most
 * healthy replicas, provided that this primary keeps at least cluster-migration-barrier of them. Ties are broken by the fewest shards left
 * in a single availability zone, and then by the smallest node ID. Nodes may briefly disagree, so two replicas may move at once, which is
 * harmless.
 *
 * <p>A replica that is not meant to take over protects no shard. It does not move, and does not make another replica a spare.
 *
 * <p>With a write quorum, a move must not cost an acknowledged write. A replica moves only just after it has heard from its primary, and
 * never if it is the only one on another machine.
 */
public final class ReplicaMigration {

    private static final long DELAY_MS = 5000;
    private static final long CONTACT_MS = 200;

    private final ClusterState state;
    private final Messages messages;
    private final OwnRole role;

    /** The primaries that should have replicas but have none, each with the time when it was orphaned. */
    private final Map<Node, Long> orphanedMs = new WeakHashMap<>();

    public ReplicaMigration(ClusterState state, Messages messages, OwnRole role) {
        this.state = state;
        this.messages = messages;
        this.role = role;
    }

    public void tick() {
        Node ownPrimary = state.myself.primary;
        ReplicaSettings settings = state.settings.replicas();
        if (ownPrimary == null || !settings.allowMigration() || !protects(state.myself)) {
            return;
        }
        Map<Node, Integer> replicas = countReplicas();
        Node orphan = trackOrphans(replicas);
        int siblings = replicas.getOrDefault(ownPrimary, 0);
        boolean spare = siblings > Math.max(settings.migrationBarrier(), 1);
        // a replica that is disconnected from its primary may have the only copy of some writes
        boolean keepsData = settings.writeQuorum() && state.data.replication().silenceMs() > state.settings.nodeTimeoutMs();
        if (orphan != null && state.downReason.isEmpty() && spare && !keepsData && !isOnlyCopyElsewhere(state.myself)
                && isCandidate(replicas, siblings, orphan) && (!settings.writeQuorum() || hasJustHeard(ownPrimary))) {
            state.notice("Migrating to orphaned master " + orphan);
            role.follow(orphan);
        }
    }

    /** Pings the primary if its last message is too old. */
    private boolean hasJustHeard(Node primary) {
        boolean heard = state.nowMs - primary.dataReceivedMs <= CONTACT_MS && !primary.behind;
        Link link = primary.openLink();
        if (!heard && link != null && primary.pingSentMs == 0) {
            state.keepTicking();
            messages.probe(link, false);
        }
        return heard;
    }

    /** Whether all other working replicas of its shard run on the primary's machine. Only clusters with a write quorum know machines. */
    private boolean isOnlyCopyElsewhere(Node replica) {
        Node primary = replica.primary;
        return primary != null && !replica.sharesMachine(primary) && state.nodes().stream()
                .filter(node -> node != replica && node.primary == primary && protects(node)).allMatch(primary::sharesMachine);
    }

    /**
     * The number of working replicas of each primary. A primary without an entry has no replica, not even a failed one that may
     * come back soon.
     */
    private Map<Node, Integer> countReplicas() {
        Map<Node, Integer> replicas = new HashMap<>();
        for (Node node : state.nodes()) {
            Node primary = node.primary;
            if (primary != null && protects(node)) {
                replicas.merge(primary, 1, Integer::sum);
            } else if (primary != null && !isLongFailed(node)) {
                replicas.putIfAbsent(primary, 0);
            }
        }
        return replicas;
    }

    /**
     * Records since when each primary has been an orphan. Returns the first primary that has been one for {@link #DELAY_MS}, or
     * null.
     */
    private @Nullable Node trackOrphans(Map<Node, Integer> replicas) {
        Node first = null;
        for (Node node : state.nodes()) {
            if (!node.ownsSlots() || node.is(NodeFlag.FAIL) || !node.hadReplicas || replicas.containsKey(node)) {
                orphanedMs.remove(node);
                continue;
            }
            long sinceMs = orphanedMs.computeIfAbsent(node, _ -> state.nowMs);
            if (first == null && state.nowMs - sinceMs > DELAY_MS) {
                first = node;
            }
        }
        return first;
    }

    /**
     * Whether this replica is the one that should move. No primary may have more working replicas than its own, and no replica
     * of a primary with equally many may be a better choice or have a smaller node ID.
     */
    private boolean isCandidate(Map<Node, Integer> replicas, int maxReplicas, Node orphan) {
        Map<Node, Integer> inOtherZones = countInOtherZones();
        int own = shardsInOneZone(state.myself, orphan, inOtherZones);
        for (Node node : state.nodes()) {
            Node primary = node.primary;
            if (primary == null || !protects(node) || primary.is(NodeFlag.FAIL)) {
                continue;
            }
            int siblings = replicas.getOrDefault(primary, 0);
            if (siblings >= maxReplicas && isOnlyCopyElsewhere(node)) {
                continue;
            }
            int others = siblings < maxReplicas ? 0 : shardsInOneZone(node, orphan, inOtherZones);
            boolean better = others < own || (others == own && node.id.compareTo(state.myself.id) < 0);
            if (siblings > maxReplicas || (siblings == maxReplicas && better)) {
                return false;
            }
        }
        return true;
    }

    /** The number of healthy replicas of each primary that are in another zone than the primary. */
    private Map<Node, Integer> countInOtherZones() {
        Map<Node, Integer> inOtherZones = new HashMap<>();
        for (Node node : state.nodes()) {
            if (node.primary != null && protects(node) && !node.sharesZone(node.primary)) {
                inOtherZones.merge(node.primary, 1, Integer::sum);
            }
        }
        return inOtherZones;
    }

    /** How many of the two shards are confined to one zone after the replica has moved to the orphan. */
    private static int shardsInOneZone(Node replica, Node orphan, Map<Node, Integer> inOtherZones) {
        Node primary = replica.primary;
        boolean leavesOne = primary != null && !replica.sharesZone(primary) && inOtherZones.getOrDefault(primary, 0) == 1;
        return (leavesOne ? 1 : 0) + (replica.sharesZone(orphan) ? 1 : 0);
    }

    private static boolean protects(Node replica) {
        return !replica.isFailing() && ReplicaPriority.isMeantToTakeOver(replica.priority, replica.flags);
    }

    private boolean isLongFailed(Node node) {
        long silentSinceMs = node.dataReceivedMs == 0 ? node.failedMs : node.dataReceivedMs;
        return node.is(NodeFlag.FAIL) && state.nowMs - silentSinceMs > state.settings.nodeTimeoutMs();
    }
}
