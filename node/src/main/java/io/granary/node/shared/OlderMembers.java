package io.granary.node.shared;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the proof of versions before 0.4.0 still counts. Its key is the hash of the password, which backups and ACL LIST show.
 * So it counts only during the upgrade: while a member says on the bus that it has such a version.
 *
 * <p>Any host can say that. So only the members count that this node knew at its start, and those of shards with slots. Once all of them
 * have a later version or are forgotten, the upgrade is over for good. Any thread may use this.
 */
final class OlderMembers {

    private final Supplier<@Nullable ClusterView> view;
    private final Supplier<Map<NodeId, Boolean>> older;
    /** Guarded by this object. This node is one of them after the first {@link #check}. */
    private final Set<NodeId> counted = new HashSet<>();
    private volatile boolean over;

    /**
     * Creates the state of a node that starts.
     *
     * @param over whether the upgrade was over before
     * @param older for each member that this process has heard: whether it has a version before 0.4.0
     */
    OlderMembers(boolean over, Supplier<@Nullable ClusterView> view, Supplier<Map<NodeId, Boolean>> older) {
        this.over = over;
        this.view = view;
        this.older = older;
    }

    boolean isUpgradeOver() {
        return over;
    }

    /** Whether a node knows only the old proof. */
    boolean isOlder(NodeId node) {
        return older.get().getOrDefault(node, false);
    }

    /** Whether a present member has said that it has a version before 0.4.0. */
    boolean isAnyOlder() {
        ClusterView now = view.get();
        return now != null && now.nodes().stream().anyMatch(node -> isOlder(node.id()));
    }

    synchronized boolean allowOldProof() {
        check();
        return !over && counted.stream().anyMatch(this::isOlder);
    }

    /** Notes the end of the upgrade. A node whose cluster is not complete may still be joining older nodes. */
    synchronized void check() {
        ClusterView now = view.get();
        if (over || now == null) {
            return;
        }
        boolean first = counted.isEmpty();
        for (NodeView node : now.nodes()) {
            if (!counted.contains(node.id()) && !node.is(NodeFlag.HANDSHAKE) && (first || hasSlotsInShard(node, now))) {
                counted.add(node.id());
            }
        }
        NodeId myself = now.myself().id();
        counted.add(myself);
        counted.removeIf(id -> now.node(id) == null);
        over = counted.stream().allMatch(id -> id.equals(myself) || !older.get().getOrDefault(id, true)) && Forming.isComplete(now);
    }

    private static boolean hasSlotsInShard(NodeView node, ClusterView now) {
        NodeId followed = node.primary();
        NodeView primary = followed == null ? node : now.node(followed);
        return primary != null && !now.ownedBy(primary).isEmpty();
    }
}
