package io.granary.gossip.failover;

import io.granary.gossip.NodeFlag;
import io.granary.gossip.ReplicaPriority;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Node;

/** How long this replica waits before it asks for votes, so that siblings that are ahead of it can win first. */
final class ElectionRank {

    static final long RANK_MS = 400;
    static final long FOREIGN_RANK_MS = 1000;

    /** The delay for a sibling that is ahead and says that it stands. It has a limit, because that sibling may be unable to win. */
    private static final long STANDING_RANK_MS = 2000;

    private static final int DOUBLINGS_MOST = 3;

    /**
     * The delay for each sibling that is ahead, if this replica has its data from a file or an earlier primary and has had no
     * link to the failed primary. The sibling then has time for several elections. If the sibling cannot be reached, the delay
     * is {@link #UNREACHED_RANK_MS}.
     */
    private static final long FORMER_RANK_MS = 30_000;

    private static final long UNREACHED_RANK_MS = 10_000;

    private final ClusterState state;

    ElectionRank(ClusterState state) {
        this.state = state;
    }

    /** {@code timesOvertaken}: how many own elections in a row were overtaken. Each doubles the time for a standing sibling. */
    long delayMs(int timesOvertaken) {
        long delayMs = state.nodes().stream().anyMatch(this::mayBeAhead) ? UNREACHED_RANK_MS : 0;
        for (Node node : state.nodes()) {
            if (isAhead(node)) {
                delayMs += rankMs(node, timesOvertaken);
            }
        }
        return delayMs;
    }

    private long rankMs(Node ahead, int timesOvertaken) {
        if (isFromBefore()) {
            return ahead.isFailing() ? UNREACHED_RANK_MS : FORMER_RANK_MS;
        }
        if (ahead.newest == null) {
            return FOREIGN_RANK_MS;
        }
        return ahead.newest.standing() && ahead.openLink() != null ? STANDING_RANK_MS << Math.min(timesOvertaken, DOUBLINGS_MOST) : RANK_MS;
    }

    /** How many siblings are ahead. */
    int rank() {
        int rank = 0;
        for (Node node : state.nodes()) {
            rank += isAhead(node) ? 1 : 0;
        }
        return rank;
    }

    /**
     * Whether a sibling may stand, too. A replica with old data also waits for siblings that it cannot reach just now: only they
     * may have the changes of the last hours.
     */
    boolean isRival(Node node) {
        return isSibling(node) && (!node.isFailing() || isFromBefore());
    }

    /** Whether a redis-server or Valkey node may stand, too. */
    boolean hasForeignRival() {
        return state.nodes().stream().anyMatch(node -> isRival(node) && node.newest == null);
    }

    private boolean isSibling(Node node) {
        return node != state.myself && node.primary == state.myself.primary && !node.is(NodeFlag.NOFAILOVER);
    }

    /**
     * Whether this node's data is from a file or an earlier primary, and it was never in step with the one that failed. That does not
     * matter with a stored in-sync set.
     */
    private boolean isFromBefore() {
        return !state.data.replication().linked() && state.records.own() == null;
    }

    /**
     * Whether a sibling that this node has not heard since its start may have newer data. This matters only if this node's own
     * data is from a file or an earlier primary. The nodes file proves nothing about the sibling. If the file marks it as
     * failed, the sibling may only have stalled, and may have all data. The primary that the file names for it may be out of
     * date.
     */
    private boolean mayBeAhead(Node node) {
        Node me = state.myself;
        boolean ofThisShard = node != me && node != me.primary && node.shard().equals(me.shard());
        return isFromBefore() && ofThisShard && node.dataReceivedMs == 0 && !node.is(NodeFlag.NOFAILOVER);
    }

    boolean isAhead(Node node) {
        Node me = state.myself;
        if (isRival(node) && state.records.ranks(node, me)) {
            return state.records.hasMore(node, me) || (!state.records.hasMore(me, node) && comesFirst(node, me));
        }
        return isRival(node)
                && (node.offset > me.offset || (node.offset == me.offset && comesFirst(node, me)));
    }

    /** Of two replicas with equal data, the priority decides which is first, then the preferred zone, then the smaller ID. */
    private boolean comesFirst(Node node, Node other) {
        if (node.priority != other.priority) {
            return ReplicaPriority.rank(node.priority) < ReplicaPriority.rank(other.priority);
        }
        String preferred = state.settings.replicas().preferredZone();
        boolean differ = !preferred.isEmpty() && node.zone.equals(preferred) != other.zone.equals(preferred);
        return differ ? node.zone.equals(preferred) : node.id.compareTo(other.id) < 0;
    }
}
