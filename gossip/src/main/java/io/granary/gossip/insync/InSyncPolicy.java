package io.granary.gossip.insync;

import io.granary.gossip.ClusterView;
import io.granary.gossip.InSyncState;
import io.granary.gossip.Intact;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.gossip.VotersView;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A primary's choice of the replicas in its in-sync set. Safety does not depend on this choice, because {@link StoredQuorum} makes the
 * change to any set safe. The choice determines which failures the shard survives.
 * <ol>
 * <li>A replica joins when it has caught up and is intact. With {@code cluster-promise zones}, only replicas in other zones join.
 * <li>A new member replaces an absent one, so a shard has as many members as it has had nodes at one time.
 * <li>An unresponsive replica is removed, down to the primary alone, unless {@code min-replicas-to-write} requires it. A shard of
 *     three that has most of the voters keeps two nodes, because it cannot serve with one anyway.
 * <li>A replica on the primary's machine counts only while no replica elsewhere keeps up. Otherwise that machine would have a majority of
 *     the set, and its loss would stop the shard.
 * <li>A replica with {@code cluster-replica-no-failover} counts only while no other replica keeps up. Otherwise it could be the only
 *     survivor with an acknowledged write, and no replica could be elected. The previous rule takes precedence.
 * </ol>
 */
final class InSyncPolicy {

    /** Both sets include the primary. */
    record Choice(Set<NodeId> members, Set<NodeId> set) {}

    private final QuorumContext context;
    private final ClusterView view;
    private final InSyncState state;
    private final boolean active;
    private final Set<NodeId> online;

    /** @param active whether the primary has a stored record of its term, or needs none */
    InSyncPolicy(QuorumContext context, ClusterView view, InSyncState state, boolean active) {
        this.context = context;
        this.view = view;
        this.state = state;
        this.active = active;
        online = context.followers();
    }

    /**
     * @param counted the replicas that count now
     * @param predecessor the primary that this node has replaced, or null
     */
    Choice choose(Set<NodeId> formerMembers, Set<NodeId> counted, @Nullable NodeId predecessor) {
        Set<NodeId> set = new HashSet<>(counted);
        online.stream().filter(node -> context.isCaughtUp(node) && !isCatchingUp(node)).forEach(set::add);
        set.removeIf(node -> !mayCount(node));
        Set<NodeId> members = members(formerMembers, set);
        int minReplicas = context.minReplicas() > 0 || context.countsOtherZones() || (members.size() > 1 && needsVoteOfReplica()) ? 1 : 0;
        if (set.size() < minReplicas) {
            members.stream().filter(this::mayCount).forEach(set::add);
        }
        // the first writes wait for a predecessor only if it has kept running
        remove(set, node -> !active && node.equals(predecessor) && context.acknowledged(node) == 0
                && (has(node, NodeFlag.FAIL) || state.copies().get(node) != Intact.YES), minReplicas);
        if (set.size() == 1) {
            // a restarted replica may need long to load a snapshot
            remove(set, node -> isCatchingUp(node) && online.contains(node) && context.acknowledged(node) == 0, minReplicas);
        }
        // if writes would be rejected even without these replicas, they stay in the set, so that they remain eligible for election
        remove(set, context::isUnresponsive, Math.max(minReplicas, context.minReplicas()));
        keepInReserve(set, state.colocated()::contains);
        keepInReserve(set, node -> has(node, NodeFlag.NOFAILOVER));
        set.add(view.myself().id());
        members.addAll(set);
        return new Choice(members, set);
    }

    /** Whether the named voters have no majority without a replica of this shard. */
    private boolean needsVoteOfReplica() {
        VotersView voters = view.voters();
        Set<NodeId> replicas = state.copies().keySet();
        return voters.list().isNamed() && !voters.isMajority(node -> node.equals(view.myself().id()) || !replicas.contains(node));
    }

    /** Removes some replicas while another one confirms writes. They remain members. */
    private void keepInReserve(Set<NodeId> replicas, Predicate<NodeId> reserve) {
        if (replicas.stream().filter(reserve.negate()).anyMatch(this::confirms)) {
            replicas.removeIf(reserve);
        }
    }

    /** The members other than the primary. */
    private Set<NodeId> members(Set<NodeId> former, Set<NodeId> set) {
        List<NodeId> joining = set.stream().filter(node -> !former.contains(node) && online.contains(node)).toList();
        Set<NodeId> members = new HashSet<>(joining);
        former.stream().filter(this::mayBeMember).forEach(members::add);
        members.stream().filter(node -> context.isUnresponsive(node) || !(online.contains(node) || set.contains(node))).sorted()
                .limit(joining.size()).toList().forEach(members::remove);
        return members;
    }

    /** Whether another node may be a member. Redis and Valkey nodes never are. */
    private boolean mayBeMember(NodeId node) {
        return view.node(node) != null && !node.equals(view.myself().id()) && (online.contains(node) || state.copies().containsKey(node))
                && !(state.mandate().forced() && (has(node, NodeFlag.PFAIL) || has(node, NodeFlag.FAIL)));
    }

    private boolean mayCount(NodeId node) {
        return mayBeMember(node) && (!context.countsOtherZones() || view.isInOtherZone(node));
    }

    /** No replica can recover before this primary is active. */
    private boolean isCatchingUp(NodeId node) {
        return active && state.copies().get(node) != Intact.YES;
    }

    /** Replication lag may result from this primary's own isolation, so it does not decide. */
    private boolean confirms(NodeId node) {
        return context.acknowledged(node) > 0 && !isCatchingUp(node) && !context.isUnresponsive(node);
    }

    private boolean has(NodeId id, NodeFlag flag) {
        NodeView node = view.node(id);
        return node != null && node.is(flag);
    }

    /** Removes all unwanted replicas, unless too few would remain. */
    private static void remove(Set<NodeId> replicas, Predicate<NodeId> unwanted, long minReplicas) {
        if (replicas.stream().filter(unwanted.negate()).count() >= minReplicas) {
            replicas.removeIf(unwanted);
        }
    }
}
