package io.granary.gossip.failover;

import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Node;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The order of the elections when several shards have lost their primaries at once.
 *
 * <p>A voter has one vote in an epoch, and gives none in an epoch that is over. So elections that begin at the same moment split the
 * votes. But an election need not wait for the result of the one before: it only has to take the next epoch, and reach the voters later.
 *
 * <p>So the shards take turns, in a ring that is ordered by the IDs of the failed primaries. Every node gets every request for votes. When
 * a shard has asked, the next one in the ring asks at once. A turn then takes one write to the disk and one message. A shard that has lost
 * its election, or whose failure became known late, has its turn in the next round. A shard that does not use its turn delays the others by
 * {@link #TURN_MS}. The order affects only the speed: no rule of the voters depends on it.
 */
final class ShardTurns {

    static final long TURN_MS = 50;

    /** If no shard has asked for this time, the ring begins with the smallest ID again. */
    private static final long ROUND_OVER_MS = 2000;

    private final ClusterState state;

    /** The primary of the other shard that has asked last, with the epoch and the time of its request; null before the first. */
    private @Nullable NodeId last;

    private long lastEpoch;
    private long lastMs;

    ShardTurns(ClusterState state) {
        this.state = state;
    }

    /** A replica of another shard asks for votes. Of two requests in one epoch, all nodes regard the same one as the last. */
    void asked(Node itsPrimary, long epoch) {
        if (last == null || epoch > lastEpoch || (epoch == lastEpoch && itsPrimary.id.compareTo(last) > 0)) {
            last = itsPrimary.id;
            lastEpoch = epoch;
            lastMs = state.nowMs;
        }
    }

    /** When another shard has last asked for votes; 0 if none has. */
    long lastAskedMs() {
        return lastMs;
    }

    /** How long the shard of this primary waits for the shards between the last one that has asked and itself. */
    long delayMs(Node primary) {
        return delayMs(lastMs > primary.failedMs - ROUND_OVER_MS ? last : null, primary);
    }

    /** How long the shard of this primary waits for the shards with smaller IDs, whichever shard has asked last. */
    long delayFromSmallestMs(Node primary) {
        return delayMs(null, primary);
    }

    private long delayMs(@Nullable NodeId start, Node primary) {
        Set<Node> before = new HashSet<>();
        for (Node replica : state.nodes()) {
            Node other = replica.primary;
            if (other != null && awaitsElection(other) && mayStand(replica) && isBetween(start, other.id, primary.id)) {
                before.add(other);
            }
        }
        return before.size() * TURN_MS;
    }

    private boolean awaitsElection(Node primary) {
        return primary.is(NodeFlag.FAIL) && primary.ownsSlots() && state.nowMs - primary.failedMs < state.settings.electionMs();
    }

    private static boolean mayStand(Node replica) {
        return !replica.isFailing() && !replica.is(NodeFlag.NOFAILOVER);
    }

    /**
     * Whether an ID comes after {@code start} and before {@code end} in the ring. Without a start, the ring begins with the smallest ID.
     */
    private static boolean isBetween(@Nullable NodeId start, NodeId id, NodeId end) {
        boolean afterStart = start == null || id.compareTo(start) > 0;
        boolean beforeEnd = id.compareTo(end) < 0;
        boolean wraps = start != null && start.compareTo(end) > 0;
        return wraps ? afterStart || beforeEnd : afterStart && beforeEnd;
    }
}
