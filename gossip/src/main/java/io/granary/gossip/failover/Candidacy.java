package io.granary.gossip.failover;

import io.granary.gossip.BusHeader;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.FailoverOrder;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import io.granary.slots.SlotSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * One election in which this replica stands, from the decision to its end. It contains the times of the requests for votes and
 * the votes received.
 */
final class Candidacy {

    private static final long FIRST_PAUSE_MS = 100;
    private static final long LONGEST_PAUSE_MS = 2000;

    /**
     * An overtaken election can still be won for this time after the request for votes, plus a random time. The limit of the
     * random time is the same, and doubles with each election in a row that was overtaken.
     */
    private static final int OVERTAKEN_MS = 150;

    private static final int OVERTAKEN_DOUBLINGS = 3;

    final Node primary;
    final FailoverOrder order;
    final long begunMs;

    /** The siblings that have not told their offsets yet. */
    final Set<Node> silentSiblings = new HashSet<>();

    private final ClusterState state;
    private final Messages messages;
    private final UnresolvedElections unresolved;
    private final Votes votes;

    /** The voters that have voted, each with its config epoch at that time. */
    private final Map<Node, Long> voters = new HashMap<>();

    /** The epoch of this election; 0 until this replica has asked for votes. */
    private long epoch;

    /**
     * The slots that this replica asks for. If its primary turns out to have more slots, the replica has to ask the voters
     * again.
     */
    private SlotSet slots = SlotSet.EMPTY;

    private long askedMs;

    /** Whether another candidate asks in the same epoch. */
    private boolean rivalled;

    private int overtakenMs;
    private long pauseMs = FIRST_PAUSE_MS;
    private long askAgainMs;
    private boolean ended;

    Candidacy(ClusterState state, Messages messages, UnresolvedElections unresolved, Votes votes, Node primary, FailoverOrder order) {
        this.state = state;
        this.messages = messages;
        this.unresolved = unresolved;
        this.votes = votes;
        this.primary = primary;
        this.order = order;
        this.begunMs = state.nowMs;
    }

    /** Whether an operator has ordered it. */
    boolean isOrdered() {
        return order != FailoverOrder.NONE;
    }

    /** Whether votes have been asked for. */
    boolean isAsking() {
        return epoch != 0;
    }

    long epoch() {
        return epoch;
    }

    SlotSet slots() {
        return slots;
    }

    /** Asks for votes in a new epoch; {@code timesOvertaken} how often in a row elections were overtaken before this one. */
    void ask(int timesOvertaken) {
        epoch = state.beginNextEpoch();
        // the request itself tells the siblings so
        state.failover.standing = true;
        slots = messages.claimsOf(primary);
        askedMs = state.nowMs;
        int spreadMs = OVERTAKEN_MS << Math.min(timesOvertaken, OVERTAKEN_DOUBLINGS);
        overtakenMs = OVERTAKEN_MS + state.random.nextInt(spreadMs);
        askAgainMs = state.nowMs + pauseMs;
        state.notice("Starting a failover election for epoch " + epoch + ".");
        requestVotes(state.nodes());
    }

    boolean isTimeToAskAgain() {
        return state.nowMs >= askAgainMs;
    }

    void askAgain() {
        pauseMs = Math.min(2 * pauseMs, LONGEST_PAUSE_MS);
        askAgainMs = state.nowMs + pauseMs;
        if (!isOvertaken()) {
            requestVotes(state.voters.all().stream().filter(node -> !voters.containsKey(node)).toList());
        }
    }

    /** If another candidate has asked in this epoch while the requests waited for the disk, they would only split the votes. */
    private void requestVotes(Collection<Node> nodes) {
        votes.request(nodes, messages.voteRequest(order, slots), () -> !ended && !rivalled,
                () -> voters.put(state.myself, UnresolvedElections.NO_OWNER));
    }

    /** Another candidate asks for votes: each voter has only one in an epoch. */
    void rivalAsked(BusHeader request) {
        rivalled |= isAsking() && request.currentEpoch() == epoch;
    }

    /** A node has voted; returns whether the vote is of this election. */
    boolean voted(Node voter, BusHeader vote) {
        boolean counts = isAsking() && vote.currentEpoch() == epoch && state.voters.includes(voter);
        if (counts) {
            voters.put(voter, unresolved.epochAsOwner(vote));
        }
        return counts;
    }

    int votes() {
        return voters.size();
    }

    /** The primary's own vote counts if it hands over, because an operator has ordered it or because the primary has lost data. */
    boolean hasMajority() {
        return unresolved.isMajority(voters, isOrdered() || primary.behind ? epoch : 0);
    }

    /**
     * Whether this election can no longer replace the primary completely: the primary has slots that this replica has not asked
     * for, or a config epoch that is not smaller than the epoch of the election.
     */
    boolean primaryHasMore() {
        return primary.configEpoch() >= epoch || !slots.containsAll(messages.claimsOf(primary));
    }

    boolean isOvertaken() {
        return rivalled || state.currentEpoch() > epoch;
    }

    boolean isOver() {
        long waitedMs = state.nowMs - askedMs;
        return waitedMs > state.settings.electionMs() || (isOvertaken() && waitedMs > overtakenMs);
    }

    /** Takes back the requests for votes that still wait for the disk. */
    void end() {
        ended = true;
    }
}
