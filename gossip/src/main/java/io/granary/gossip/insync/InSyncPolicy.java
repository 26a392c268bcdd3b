package io.granary.gossip.insync;

import io.granary.gossip.ClusterView;
import io.granary.gossip.InSyncState;
import io.granary.gossip.Intact;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.gossip.WriteQuorum.Surroundings;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One decision of a primary on the replicas that it wants in its in-sync set. Safety does not depend on this choice: {@link StoredQuorum}
 * makes the change to any set safe. The choice decides which failures the shard survives.
 *
 * <ol>
 * <li>A replica joins when it has caught up and is intact. With {@code cluster-write-quorum zones}, only replicas of other zones join.
 * <li>A new member replaces an absent one. So a shard has as many members as it has had nodes at one time.
 * <li>A silent replica leaves. Among three or more members the set keeps two nodes, as with Kafka's {@code min.insync.replicas=2}: if all
 *     replicas fall silent together, the fault is probably on the primary's machine.
 * <li>A replica with {@code cluster-replica-no-failover} counts only while no other replica keeps up. Otherwise it could be the only
 *     survivor with an acknowledged write, and no replica could be elected.
 * </ol>
 */
final class InSyncPolicy {

    /** Both sets include the primary. */
    record Choice(Set<NodeId> members, Set<NodeId> set) {}

    private final Surroundings around;
    private final ClusterView view;
    private final InSyncState state;
    private final boolean active;
    private final Set<NodeId> online;

    /** @param active whether the primary has a stored record of its term, or needs none */
    InSyncPolicy(Surroundings around, ClusterView view, InSyncState state, boolean active) {
        this.around = around;
        this.view = view;
        this.state = state;
        this.active = active;
        online = around.followers();
    }

    /**
     * @param counted the replicas that count now
     * @param predecessor the primary that this node has replaced, or null
     */
    Choice choose(Set<NodeId> formerMembers, Set<NodeId> counted, @Nullable NodeId predecessor) {
        Set<NodeId> set = new HashSet<>(counted);
        online.stream().filter(node -> around.isCaughtUp(node) && !recovers(node)).forEach(set::add);
        set.removeIf(node -> !mayCount(node));
        Set<NodeId> members = members(formerMembers, set);
        int fewest = members.size() > 1 || around.countsOtherZones() ? 1 : 0;
        if (set.size() < fewest) {
            members.stream().filter(this::mayCount).forEach(set::add);
        }
        // the first writes wait for a predecessor only if that has kept running
        remove(set, node -> !active && node.equals(predecessor) && around.acknowledged(node) == 0
                && (has(node, NodeFlag.FAIL) || state.copies().get(node) != Intact.YES), fewest);
        if (set.size() == 1) {
            // a restarted replica may need long to load a snapshot
            remove(set, node -> recovers(node) && online.contains(node) && around.acknowledged(node) == 0, fewest);
        }
        // if writes would be refused without these replicas, too, they had better remain able to take over
        remove(set, around::isSilent, Math.max(fewest, around.fewestCounted()));
        if (set.stream().anyMatch(node -> !has(node, NodeFlag.NOFAILOVER) && confirms(node))) {
            set.removeIf(node -> has(node, NodeFlag.NOFAILOVER));
        }
        set.add(view.myself().id());
        members.addAll(set);
        return new Choice(members, set);
    }

    /** The members other than the primary. */
    private Set<NodeId> members(Set<NodeId> former, Set<NodeId> set) {
        List<NodeId> joining = set.stream().filter(node -> !former.contains(node) && online.contains(node)).toList();
        Set<NodeId> members = new HashSet<>(joining);
        former.stream().filter(this::belongs).forEach(members::add);
        members.stream().filter(node -> !online.contains(node) && (!set.contains(node) || around.isSilent(node))).sorted()
                .limit(joining.size()).toList().forEach(members::remove);
        return members;
    }

    /** Whether another node may be a member. Redis and Valkey nodes never are. */
    private boolean belongs(NodeId node) {
        return view.node(node) != null && !node.equals(view.myself().id()) && (online.contains(node) || state.copies().containsKey(node))
                && !(state.mandate().forced() && (has(node, NodeFlag.PFAIL) || has(node, NodeFlag.FAIL)));
    }

    private boolean mayCount(NodeId node) {
        return belongs(node) && (!around.countsOtherZones() || view.isInOtherZone(node));
    }

    /** No replica can recover before this primary is active. */
    private boolean recovers(NodeId node) {
        return active && state.copies().get(node) != Intact.YES;
    }

    /** A lag may be the result of this primary's own isolation. So it only decides if no replica ever becomes silent by it. */
    private boolean confirms(NodeId node) {
        return around.acknowledged(node) > 0 && !recovers(node) && (around.excludes() ? !around.isSilent(node) : around.isCaughtUp(node));
    }

    private boolean has(NodeId id, NodeFlag flag) {
        NodeView node = view.node(id);
        return node != null && node.is(flag);
    }

    /** Removes all unwanted replicas, unless too few would remain. */
    private static void remove(Set<NodeId> replicas, Predicate<NodeId> unwanted, long fewest) {
        if (replicas.stream().filter(unwanted.negate()).count() >= fewest) {
            replicas.removeIf(unwanted);
        }
    }
}
