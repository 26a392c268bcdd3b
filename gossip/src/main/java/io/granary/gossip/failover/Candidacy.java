package io.granary.gossip.failover;

import io.granary.gossip.Backoff;
import io.granary.gossip.BusHeader;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.FailoverMode;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import io.granary.slots.SlotSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** One election in which this replica is a candidate: its epoch, the timing of its vote requests, and the votes received. */
final class Candidacy {

    private static final Backoff RETRY_MS = new Backoff(100, 2000);

    /**
     * After a competing election has superseded this one, the candidate waits this long and a round trip from its vote request, plus a
     * random jitter. The maximum jitter starts at the same value, and doubles with each consecutive superseded election.
     */
    private static final int SUPERSEDED_TIMEOUT_MS = 150;

    private static final int MAX_JITTER_DOUBLINGS = 3;

    final Node primary;
    final FailoverMode mode;
    final long startedMs;

    /** The other replicas of the shard that have not reported their offsets yet. */
    final Set<Node> pendingSiblings = new HashSet<>();

    private final ClusterState state;
    private final Messages messages;
    private final UnresolvedElections unresolved;
    private final Votes votes;

    /** The voters that have granted their vote, each with its config epoch at that time. */
    private final Map<Node, Long> voters = new HashMap<>();

    /** The epoch of this election; 0 until this replica has requested votes. */
    private long epoch;

    /** The slots in the vote request. If the primary turns out to own more, the replica must start a new election. */
    private SlotSet slots = SlotSet.EMPTY;

    private long requestedMs;

    /** The other candidates that have requested votes in the same epoch. */
    private final Set<Node> competitors = new HashSet<>();

    private int supersededTimeoutMs;
    private long backoffMs = RETRY_MS.first();
    private long nextRetryMs;
    private boolean ended;

    Candidacy(ClusterState state, Messages messages, UnresolvedElections unresolved, Votes votes, Node primary, FailoverMode mode) {
        this.state = state;
        this.messages = messages;
        this.unresolved = unresolved;
        this.votes = votes;
        this.primary = primary;
        this.mode = mode;
        this.startedMs = state.nowMs;
    }

    /** Whether an operator has requested this failover. */
    boolean isManual() {
        return mode != FailoverMode.NONE;
    }

    /** Whether the vote requests have been sent or queued. */
    boolean hasRequestedVotes() {
        return epoch != 0;
    }

    long epoch() {
        return epoch;
    }

    SlotSet slots() {
        return slots;
    }

    /** Requests votes in a new epoch. {@code timesSuperseded} counts the consecutive superseded elections before this one. */
    void start(int timesSuperseded) {
        epoch = state.beginNextEpoch();
        // the vote request itself informs the other replicas
        state.failover.campaigning = true;
        slots = messages.claimsOf(primary);
        requestedMs = state.nowMs;
        int timeoutMs = SUPERSEDED_TIMEOUT_MS + (int) state.voters.roundTripMs();
        supersededTimeoutMs = timeoutMs + state.random.nextInt(timeoutMs << Math.min(timesSuperseded, MAX_JITTER_DOUBLINGS));
        nextRetryMs = state.nowMs + backoffMs;
        state.notice("Starting a failover election for epoch " + epoch + ".");
        requestVotes(state.nodes());
    }

    boolean isRetryDue() {
        return state.nowMs >= nextRetryMs;
    }

    void retry() {
        backoffMs = RETRY_MS.after(backoffMs);
        nextRetryMs = state.nowMs + backoffMs;
        if (!isSuperseded()) {
            requestVotes(state.voters.all().stream().filter(node -> !voters.containsKey(node)).toList());
        }
    }

    /** The requests wait for a save. They are dropped if another candidate appears in this epoch meanwhile, to avoid a split vote. */
    private void requestVotes(Collection<Node> nodes) {
        votes.request(nodes, messages.voteRequest(mode, slots), () -> !ended && competitors.isEmpty(),
                () -> voters.put(state.myself, UnresolvedElections.NO_OWNER));
    }

    /** Handles the vote request of another candidate. Each voter has only one vote per epoch. */
    void onCompetingRequest(Node competitor, BusHeader request) {
        if (hasRequestedVotes() && request.currentEpoch() == epoch) {
            competitors.add(competitor);
        }
    }

    /** Whether the candidate of another shard has won this epoch. */
    boolean isLostToOtherShard() {
        return competitors.stream().anyMatch(each -> each.configEpoch() == epoch && !each.shard().equals(primary.shard()));
    }

    /** Records a vote. Returns whether it belongs to this election. */
    boolean onVote(Node voter, BusHeader vote) {
        boolean counts = hasRequestedVotes() && vote.currentEpoch() == epoch && state.voters.includes(voter);
        if (counts) {
            voters.put(voter, unresolved.epochAsOwner(vote));
        }
        return counts;
    }

    int voteCount() {
        return voters.size();
    }

    /** The primary's own vote counts if it resigns, in a manual failover or because it has lost data. */
    boolean hasMajority() {
        return unresolved.isMajority(voters, isManual() || primary.behind ? epoch : 0);
    }

    /**
     * Whether this election can no longer replace the primary completely: the primary owns slots that are not in the vote request, or its
     * config epoch has reached the epoch of the election.
     */
    boolean isStale() {
        return primary.configEpoch() >= epoch || !slots.containsAll(messages.claimsOf(primary));
    }

    boolean isSuperseded() {
        return !competitors.isEmpty() || state.currentEpoch() > epoch;
    }

    boolean hasExpired() {
        long elapsedMs = state.nowMs - requestedMs;
        return elapsedMs > state.settings.electionMs() || (isSuperseded() && elapsedMs > supersededTimeoutMs);
    }

    /** Cancels the vote requests that still wait for a save. */
    void end() {
        ended = true;
    }
}
