package io.granary.gossip.failover;

import io.granary.gossip.NodeFlag;
import io.granary.gossip.ReplicaPriority;
import io.granary.gossip.ReplicaSettings;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Node;
import java.util.HashMap;
import java.util.Map;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Replica migration: this replica leaves a primary that has other replicas for a primary that has lost its last one
 * (clusterHandleSlaveMigration in Redis's cluster_legacy.c; "Replica migration" in the cluster specification). So a few spare
 * replicas anywhere protect the whole cluster.
 *
 * <p>Each replica decides for itself, by what all of them see. An orphaned primary owns slots, has had a replica, and has
 * had none for {@link #DELAY_MS}. That leaves the replicas of a failover time to say which primary they follow now. A
 * failed replica counts until it has been silent for a node timeout, since most come back from a restart. The replica that
 * moves is one of those whose primary has the most working replicas, if that primary keeps at least cluster-migration-barrier
 * of them. Among these, it is the one after whose move the fewest shards lie in one availability zone, then the one with the
 * smallest name. Nodes may disagree for a moment, so two replicas may move at once. That does no
 * harm.
 *
 * <p>A replica that is not meant to take over protects no shard. So it does not move, and makes no other replica a spare one.
 */
public final class ReplicaMigration {

    private static final long DELAY_MS = 5000;

    private final ClusterState state;
    private final OwnRole role;

    /** The primaries that should have replicas and have none, each with the time since when. */
    private final Map<Node, Long> orphanedMs = new WeakHashMap<>();

    public ReplicaMigration(ClusterState state, OwnRole role) {
        this.state = state;
        this.role = role;
    }

    public void tick() {
        Node mine = state.myself.primary;
        ReplicaSettings settings = state.settings.replicas();
        if (mine == null || !settings.allowMigration() || !protects(state.myself)) {
            return;
        }
        Map<Node, Integer> replicas = countReplicas();
        Node orphan = noticeOrphans(replicas);
        int siblings = replicas.getOrDefault(mine, 0);
        boolean spare = siblings > Math.max(settings.migrationBarrier(), 1);
        // a replica that its primary does not serve may have the only copy of some writes
        boolean keepsData = settings.writeQuorum() && state.data.replication().silenceMs() > state.settings.nodeTimeoutMs();
        if (orphan != null && state.downReason.isEmpty() && spare && !keepsData && isCandidate(replicas, siblings, orphan)) {
            state.notice("Migrating to orphaned master " + orphan);
            role.follow(orphan);
        }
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
            } else if (primary != null && !isGone(node)) {
                replicas.putIfAbsent(primary, 0);
            }
        }
        return replicas;
    }

    /**
     * Records since when each primary has been an orphan. Returns the first primary that has been one for {@link #DELAY_MS}, or
     * null.
     */
    private @Nullable Node noticeOrphans(Map<Node, Integer> replicas) {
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
    private boolean isCandidate(Map<Node, Integer> replicas, int most, Node orphan) {
        Map<Node, Integer> elsewhere = countElsewhere();
        int own = shardsInOneZone(state.myself, orphan, elsewhere);
        for (Node node : state.nodes()) {
            Node primary = node.primary;
            if (primary == null || !protects(node) || primary.is(NodeFlag.FAIL)) {
                continue;
            }
            int siblings = replicas.getOrDefault(primary, 0);
            int others = siblings < most ? 0 : shardsInOneZone(node, orphan, elsewhere);
            boolean better = others < own || (others == own && node.id.compareTo(state.myself.id) < 0);
            if (siblings > most || (siblings == most && better)) {
                return false;
            }
        }
        return true;
    }

    /** The number of working replicas of each primary that are in another zone than the primary. */
    private Map<Node, Integer> countElsewhere() {
        Map<Node, Integer> elsewhere = new HashMap<>();
        for (Node node : state.nodes()) {
            if (node.primary != null && protects(node) && !node.sharesZone(node.primary)) {
                elsewhere.merge(node.primary, 1, Integer::sum);
            }
        }
        return elsewhere;
    }

    /** How many of the two shards lie in one zone if the replica moves to the orphan. */
    private static int shardsInOneZone(Node replica, Node orphan, Map<Node, Integer> elsewhere) {
        Node primary = replica.primary;
        boolean leavesOne = primary != null && !replica.sharesZone(primary) && elsewhere.getOrDefault(primary, 0) == 1;
        return (leavesOne ? 1 : 0) + (replica.sharesZone(orphan) ? 1 : 0);
    }

    private static boolean protects(Node replica) {
        return !replica.isFailing() && ReplicaPriority.isMeantToTakeOver(replica.priority, replica.flags);
    }

    private boolean isGone(Node node) {
        long silentSinceMs = node.dataReceivedMs == 0 ? node.failedMs : node.dataReceivedMs;
        return node.is(NodeFlag.FAIL) && state.nowMs - silentSinceMs > state.settings.nodeTimeoutMs();
    }
}
