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
 * <p>A voter has one vote per epoch, and grants none in a past epoch, so simultaneous elections split the vote. But an election need not
 * wait for the result of the previous one: it only has to take the next epoch and reach the voters later.
 *
 * <p>The shards therefore take turns, round-robin in the order of the IDs of their failed primaries. Every node receives every vote
 * request. When one shard has sent its request, the next one in the ring follows at once, so a turn takes one disk write and one message. A
 * shard that has lost its election, or whose failure was detected late, gets its turn in the next round. A shard that does not use its turn
 * delays the others by {@link #TURN_MS} and a round trip. The order affects only liveness: no rule of the voters depends on it.
 */
final class ElectionSchedule {

    static final long TURN_MS = 50;

    /** After this time without a vote request, the ring restarts at the smallest ID. */
    private static final long ROUND_TIMEOUT_MS = 2000;

    private final ClusterState state;

    /** The primary of the other shard that last requested votes, with the epoch and time of the request; null before the first. */
    private @Nullable NodeId last;

    private long lastEpoch;
    private long lastMs;

    ElectionSchedule(ClusterState state) {
        this.state = state;
    }

    /** Records the vote request of another shard. Of two requests in one epoch, all nodes regard the same one as the last. */
    void onVoteRequest(Node failedPrimary, long epoch) {
        if (last == null || epoch > lastEpoch || (epoch == lastEpoch && failedPrimary.id.compareTo(last) > 0)) {
            last = failedPrimary.id;
            lastEpoch = epoch;
            lastMs = state.nowMs;
        }
    }

    /** When another shard last requested votes; 0 if none has. */
    long lastRequestMs() {
        return lastMs;
    }

    /** How long the shard of this primary waits for the shards between the last requester and itself. */
    long delayMs(Node primary) {
        return delayMs(lastMs > primary.failedMs - ROUND_TIMEOUT_MS ? last : null, primary);
    }

    /** How long the shard of this primary waits for the shards with smaller IDs, regardless of the last requester. */
    long delayFromSmallestMs(Node primary) {
        return delayMs(null, primary);
    }

    private long delayMs(@Nullable NodeId start, Node primary) {
        Set<Node> before = new HashSet<>();
        for (Node replica : state.nodes()) {
            Node other = replica.primary;
            if (other != null && awaitsElection(other) && mayCampaign(replica) && isBetween(start, other.id, primary.id)) {
                before.add(other);
            }
        }
        return before.isEmpty() ? 0 : before.size() * (TURN_MS + state.voters.roundTripMs());
    }

    private boolean awaitsElection(Node primary) {
        return primary.is(NodeFlag.FAIL) && primary.ownsSlots() && state.nowMs - primary.failedMs < state.settings.electionMs();
    }

    private static boolean mayCampaign(Node replica) {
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
