package io.granary.gossip.failover;

import io.granary.gossip.CountedReplicas;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Whether this replica has every write that its failed primary may have acknowledged, where {@code cluster-write-quorum} promises
 * that.
 *
 * <p>The primary counts the acknowledgements of some replicas. It acknowledges a write when enough of them have it ({@link
 * CountedReplicas}). So a candidate has every such write if enough of these replicas have no more data than the candidate. The
 * candidate asks them after it has got its votes. By then the promises of its voters to the primary have ended, so the primary
 * acknowledges no write that is newer than the answers. An answer counts only if the replica has been in sync with this primary
 * since the replica started. Any other replica may have lost writes that it had acknowledged.
 */
final class Completeness {

    private static final long ASK_AGAIN_MS = 100;
    private static final long PATIENCE_MS = 10_000;
    private static final String LOSS = ", so I may lack writes that it has acknowledged. If it is lost for good, CLUSTER FAILOVER FORCE"
            + " makes me the master, and gives up these writes.";

    private final ClusterState state;
    private final Messages messages;
    private final Set<Node> answered = new HashSet<>();
    /** When this replica last asked the others for their offsets; 0 if it has not asked yet. */
    private long askedMs;
    /** Since when the primary is known to have lost data; 0 if it has not. */
    private long behindSinceMs;
    /** Only answers to messages with a greater sequence number count. */
    private long askedFrom;

    Completeness(ClusterState state, Messages messages) {
        this.state = state;
        this.messages = messages;
    }

    /** Why this replica cannot have all acknowledged writes, or cannot know it; null if it may stand for election. */
    @Nullable String obstacle(Node primary) {
        behindSinceMs = !hasLostData(primary) ? 0 : behindSinceMs == 0 ? state.nowMs : behindSinceMs;
        CountedReplicas counted = counted(primary);
        if (hasLostData(primary)) {
            return null;
        }
        if (counted != null) {
            return counted.nodes().contains(state.myself.id) ? null : "My master does not count me for cluster-write-quorum" + LOSS;
        }
        boolean promised = state.settings.replicas().writeQuorum() && !isForeign(primary);
        return !promised ? null
                : state.data.replication.counted() == null ? "I was not in step with my master (cluster-write-quorum)" + LOSS
                : "My master may have excluded me (cluster-write-quorum)" + LOSS;
    }

    /** A primary that has taken another epoch since it said so has served again, perhaps without this replica. */
    private static boolean hasLostData(Node primary) {
        return primary.behind && primary.behindEpoch == primary.configEpoch;
    }

    /**
     * The replicas that the primary counts; null if the primary has not named them to this replica in its present config epoch.
     */
    private @Nullable CountedReplicas counted(Node primary) {
        CountedReplicas told = state.data.replication.counted();
        return told != null && told.configEpoch() >= primary.configEpoch ? told : null;
    }

    /**
     * The replicas with which this one has to compare its data; null if it cannot know them. If this replica may have been excluded, any
     * other may have counted since. That matters only if the primary has lost data, because this replica does not stand otherwise.
     */
    private @Nullable CountedReplicas compared(Node primary) {
        CountedReplicas counted = counted(primary);
        if (counted != null || state.data.replication.counted() == null || !hasLostData(primary)) {
            return counted;
        }
        return new CountedReplicas(primary.configEpoch, state.nodes().stream()
                .filter(node -> node.primary == primary && node != state.myself).map(node -> node.id).collect(Collectors.toSet()), Set.of());
    }

    /** Whether the node is a redis-server or Valkey node. Such a node does not support {@code cluster-write-quorum}. */
    private static boolean isForeign(Node node) {
        return node.newest == null && node.dataReceivedMs > 0;
    }

    /** An election begins. */
    void begin() {
        askedMs = 0;
        answered.clear();
    }

    /** A node has sent a new message. It may answer the question for its offset. */
    void heard(Node node) {
        if (askedMs != 0 && node.newest != null && node.newest.answered() > askedFrom) {
            answered.add(node);
        }
    }

    /**
     * Whether this replica may take over, now that a majority has voted for it. If this depends on the offsets of other
     * replicas, it asks them.
     */
    boolean isProven(Node primary) {
        CountedReplicas counted = compared(primary);
        if (counted == null) {
            // the primary may have a newer config epoch than the one in which it last named its counted replicas to this one
            return obstacle(primary) == null;
        }
        boolean counts = counted.nodes().contains(state.myself.id);
        if (counts && counted.neededToLead() <= 1) {
            return true;
        }
        if (askedMs == 0 || state.nowMs - askedMs >= ASK_AGAIN_MS) {
            askedFrom = askedMs == 0 ? messages.sequence() : askedFrom;
            askedMs = state.nowMs;
            askOthers(counted);
        }
        if (hasLostData(primary) && noReplicaHasMore(primary, counted)) {
            return true;
        }
        long behind = answered.stream().filter(node -> isCounted(node, counted) && isNotAhead(node)).count();
        return counts && 1 + behind >= counted.neededToLead();
    }

    /** A replica that has not told its offset, and may have writes that this one lacks; null if there is none. */
    @Nullable Node silent(Node primary) {
        CountedReplicas counted = compared(primary);
        return counted == null ? null : state.nodes().stream()
                .filter(node -> node != state.myself && counted.nodes().contains(node.id) && !answered.contains(node)).findAny().orElse(null);
    }

    private void askOthers(CountedReplicas counted) {
        for (Node node : state.nodes()) {
            Link link = node.openLink();
            if (link != null && isCounted(node, counted) && !answered.contains(node)) {
                messages.inquire(link);
            }
        }
    }

    /**
     * Whether this replica may replace a primary that has lost data: no replica that counts has more. If none counts, only the primary had
     * more, and that is lost.
     *
     * <p>A replica that does not answer may have acknowledged writes in its memory. It is given up only if its process has ended and has not
     * come back for {@link #PATIENCE_MS}. An operator can end the wait with CLUSTER FAILOVER FORCE.
     */
    private boolean noReplicaHasMore(Node primary, CountedReplicas counted) {
        return counted.nodes().stream().map(state::node)
                .allMatch(node -> node == null || node == state.myself || node.primary != primary || cannotHaveMore(node));
    }

    private boolean cannotHaveMore(Node node) {
        boolean hasEnded = node.refuses && state.nowMs - Math.max(behindSinceMs, node.refusedMs) >= PATIENCE_MS;
        return hasEnded || answered.contains(node) && node.offset <= state.myself.offset;
    }

    private boolean isCounted(Node node, CountedReplicas counted) {
        return node != state.myself && node.primary == state.myself.primary && node.link != null
                && counted.nodes().contains(node.id);
    }

    private boolean isNotAhead(Node node) {
        return node.newest != null && node.newest.counted() && node.offset <= state.myself.offset;
    }
}
