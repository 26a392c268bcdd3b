package io.granary.gossip.failover;

import io.granary.gossip.NodeFlag;
import io.granary.gossip.ReplicaPriority;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Node;

/** The delay before this replica requests votes, which lets the siblings that are ahead of it win first. */
final class ElectionRank {

    static final long RANK_MS = 400;
    static final long FOREIGN_RANK_MS = 1000;

    /** The delay for a sibling that is ahead and campaigning. It is bounded, because that sibling may be unable to win. */
    private static final long CAMPAIGNING_RANK_MS = 2000;

    private static final int MAX_DOUBLINGS = 3;

    /** An election takes this many round trips: three for the pledges to expire, one for the votes, and one for the announcement. */
    private static final int CAMPAIGN_ROUND_TRIPS = 5;

    /**
     * The delay for each sibling that is ahead, if this replica has its data from a file or an earlier primary and has never been linked to
     * the failed primary. It gives the sibling time for several elections. For an unreachable sibling, the delay is
     * {@link #UNREACHABLE_RANK_MS}.
     */
    private static final long STALE_DATA_RANK_MS = 30_000;

    private static final long UNREACHABLE_RANK_MS = 10_000;

    private final ClusterState state;

    ElectionRank(ClusterState state) {
        this.state = state;
    }

    /** Each of this replica's consecutive superseded elections doubles the delay for a campaigning sibling. */
    long delayMs(int timesSuperseded) {
        long delayMs = state.nodes().stream().anyMatch(this::mayBeAhead) ? UNREACHABLE_RANK_MS : 0;
        for (Node node : state.nodes()) {
            if (isAhead(node)) {
                delayMs += rankMs(node, timesSuperseded);
            }
        }
        return delayMs;
    }

    private long rankMs(Node ahead, int timesSuperseded) {
        if (hasStaleData()) {
            return ahead.isFailing() ? UNREACHABLE_RANK_MS : STALE_DATA_RANK_MS;
        }
        if (ahead.lastStamp == null) {
            return FOREIGN_RANK_MS + distanceMs();
        }
        if (ahead.lastStamp.campaigning() && ahead.openLink() != null) {
            return (CAMPAIGNING_RANK_MS << Math.min(timesSuperseded, MAX_DOUBLINGS)) + CAMPAIGN_ROUND_TRIPS * state.voters.roundTripMs();
        }
        return RANK_MS + distanceMs();
    }

    /** How much later the campaign of a distant sibling shows: it learns of the failure, polls its siblings, and replies to a poll. */
    long distanceMs() {
        long siblingMs = 0;
        for (Node node : state.nodes()) {
            siblingMs = Math.max(siblingMs, isCompetitor(node) ? node.roundTrip.ms() : 0);
        }
        return state.voters.roundTripMs() + 2 * siblingMs;
    }

    /** The number of siblings that are ahead. */
    int rank() {
        int rank = 0;
        for (Node node : state.nodes()) {
            rank += isAhead(node) ? 1 : 0;
        }
        return rank;
    }

    /**
     * Whether a sibling may become a candidate, too. A replica with stale data also waits for unreachable siblings, because they may have
     * the only copy of the last hours of writes.
     */
    boolean isCompetitor(Node node) {
        return isSibling(node) && (!node.isFailing() || hasStaleData());
    }

    /** Whether a Redis or Valkey node may become a candidate, too. */
    boolean hasForeignCompetitor() {
        return state.nodes().stream().anyMatch(node -> isCompetitor(node) && node.lastStamp == null);
    }

    private boolean isSibling(Node node) {
        return node != state.myself && node.primary == state.myself.primary && !node.is(NodeFlag.NOFAILOVER);
    }

    /**
     * Whether this node has its data from a file or an earlier primary, and was never in sync with the failed one. A stored in-sync set
     * makes that irrelevant.
     */
    private boolean hasStaleData() {
        return !state.data.replication().linked() && state.records.own() == null;
    }

    /**
     * Whether a sibling that has sent nothing since this node started may have newer data. This matters only if this node's own data is
     * stale. The nodes file proves nothing about the sibling: one that is marked as failed may only have stalled and have all data, and the
     * primary that the file records for it may be outdated.
     */
    private boolean mayBeAhead(Node node) {
        Node me = state.myself;
        boolean ofThisShard = node != me && node != me.primary && node.shard().equals(me.shard());
        return hasStaleData() && ofThisShard && node.dataReceivedMs == 0 && !node.is(NodeFlag.NOFAILOVER);
    }

    boolean isAhead(Node node) {
        Node me = state.myself;
        if (node.isForeign() && state.records.own() != null) {
            // this replica wins only with all acknowledged writes, which Redis and Valkey cannot prove
            return false;
        }
        if (isCompetitor(node) && state.records.havePositions(node, me)) {
            return state.records.hasMore(node, me) || (!state.records.hasMore(me, node) && winsTie(node, me));
        }
        return isCompetitor(node)
                && (node.offset > me.offset || (node.offset == me.offset && winsTie(node, me)));
    }

    /** Breaks a tie between replicas with equal data: by priority, then by the preferred zone, then by the smaller ID. */
    private boolean winsTie(Node node, Node other) {
        if (node.priority != other.priority) {
            return ReplicaPriority.rank(node.priority) < ReplicaPriority.rank(other.priority);
        }
        String preferred = state.settings.replicas().preferredZone();
        boolean differ = !preferred.isEmpty() && node.zone.equals(preferred) != other.zone.equals(preferred);
        return differ ? node.zone.equals(preferred) : node.id.compareTo(other.id) < 0;
    }
}
