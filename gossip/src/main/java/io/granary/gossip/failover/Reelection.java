package io.granary.gossip.failover;

import io.granary.gossip.BusHeader;
import io.granary.gossip.Output;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.FailoverOrder;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import io.granary.slots.SlotSet;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * How a primary whose place is contested becomes sure of it again: it stands for election itself.
 *
 * <p>A replica of this primary got votes, and no result is known. Then no node gives this primary a pledge, since the
 * replica may have won (see {@link UnresolvedElections}). It would not help to wait until the replica says that it has not
 * won, as the replica may never come back. So the primary asks for votes in a new epoch. Voters that have heard of a
 * successor refuse. If a majority has not heard of one, no successor has ever got a lease, so none has acknowledged a
 * write. Once elected, the primary has claims of a greater epoch than the successor's, and the successor steps down when it
 * hears them.
 *
 * <p>Unless the primary is a named voter, its own vote does not count then, since it may have lost its place: it needs a majority from the
 * other voters. If there are too few, it waits for its replicas to answer (see {@link UnresolvedElections}).
 *
 * <p>In the same way a primary gets slots that no node owns, if it has their data (see {@code HandOver}). It also gets a greater
 * epoch for an open claim, if a node of the other side may have won these slots unheard.
 */
public final class Reelection {

    private static final int RETRY_MS = 1000;

    private final ClusterState state;
    private final Messages messages;
    private final UnresolvedElections unresolved;
    private final Votes votes;
    private final Map<Node, Long> voters = new HashMap<>();

    /** The slots that this primary wants to win in addition to its own; null if there are none. */
    private @Nullable Wanted wanted;

    private boolean wonWanted;

    /** The epoch of the current election; 0 if there is none. */
    private long epoch;

    /** When this primary asks for votes next; -1 if it needs no election. */
    private long askMs = -1;

    private record Wanted(SlotSet slots, long epoch, Node rival) {}

    public Reelection(ClusterState state, Messages messages, UnresolvedElections unresolved, Votes votes) {
        this.state = state;
        this.messages = messages;
        this.unresolved = unresolved;
        this.votes = votes;
    }

    /**
     * Stands for election from now on, to get slots in addition to its own. This primary has the data of these slots. Either no
     * node claims them any more, or their owner has said that it will not take them.
     *
     * @param epoch a voter refuses if it knows a node that got the slots in this epoch or a later one
     * @param rival the node whose successor might be elected with these slots
     */
    public void want(SlotSet slots, long epoch, Node rival) {
        wanted = new Wanted(slots, epoch, rival);
        wonWanted = false;
        this.epoch = 0;
        askMs = state.nowMs;
    }

    public void wantNoMore() {
        wanted = null;
        wonWanted = false;
    }

    public boolean wants() {
        return wanted != null;
    }

    /** Whether this primary has won the slots that it wanted. */
    public boolean hasWonWanted() {
        return wonWanted;
    }

    /** A node has voted; returns whether it was in this election. */
    public boolean voted(Node voter, BusHeader vote) {
        if (epoch == 0 || vote.currentEpoch() != epoch) {
            return false;
        }
        voters.put(voter, unresolved.epochAsOwner(vote));
        return true;
    }

    /** To be called after every input. */
    void step() {
        Node me = state.myself;
        boolean needed = UnresolvedElections.bars(me, me.configEpoch()) || (wanted != null && !wonWanted) || needsLaterClaim()
                || unresolved.isDoubted();
        if (!me.ownsSlots() || !needed || state.failover.successor != null || !state.data.mayServe()
                || (state.handOver.epochBound && state.handOver.rival == null && wanted == null)) {
            epoch = 0;
            askMs = -1;
        } else if (askMs < 0) {
            // Leave the replica's election time to end. A replica that wins tells all nodes at once.
            askMs = state.nowMs + 2 * Pledges.lengthMs(state) + state.random.nextInt(RETRY_MS / 4);
        } else if (epoch != 0 && unresolved.isMajority(voters, 0) && !mayTakeFromSuccessor()) {
            win();
        } else if (state.nowMs >= askMs) {
            ask();
        }
    }

    /** Whether only a greater epoch protects the open claim of this primary against a silent node of the other side. */
    private boolean needsLaterClaim() {
        Node rival = state.handOver.rival;
        return rival != null && unresolved.mayHideWinner(rival, state.myself.configEpoch()) && !unresolved.isOpenOver(rival);
    }

    /**
     * Whether the slots of an open hand-over may belong to a successor of the other primary. One of that primary's replicas may
     * have been elected, and this node may not have heard of it yet.
     */
    private boolean mayTakeFromSuccessor() {
        Node rival = wanted == null ? state.handOver.rival : wanted.rival;
        return rival != null && unresolved.isOpenOver(rival);
    }

    private void ask() {
        askMs = state.nowMs + RETRY_MS + state.random.nextInt(RETRY_MS);
        // a new epoch would end the election of a replica that may still win
        if (!votes.canBeStored() || !unresolved.canBeWon() || !state.voters.isMajority(node -> !node.isFailing())) {
            return;
        }
        voters.clear();
        long inEpoch = state.beginNextEpoch();
        epoch = inEpoch;
        Runnable ownVote = () -> voters.put(state.myself, state.myself.configEpoch());
        if (!state.voters.names(state.myself)) {
            // An owner votes for itself without a condition. That vote is on disk before another node is asked.
            ownVote.run();
            state.votedIn(epoch);
        }
        String reason = wanted != null ? "Slots " + wanted.slots + " have no owner"
                : needsLaterClaim() ? "A silent node may have won the slots that I claim" : "A replica of mine was voted for";
        state.notice(reason + ": asking for votes myself in epoch " + epoch + ".");
        // a voter refuses if another node has got one of the slots in the config epoch of the request, or a later one
        BusHeader request = wanted == null ? messages.voteRequest(FailoverOrder.NONE, state.myself.slots())
                : messages.voteRequest(FailoverOrder.NONE, state.myself.slots().plus(wanted.slots)).with(wanted.epoch);
        votes.request(state.voters.all().stream().filter(node -> node.newest != null).toList(), request, () -> epoch == inEpoch, ownVote);
    }

    /** The list of voters has another version, so the election begins anew. */
    void votersChanged() {
        if (epoch != 0) {
            epoch = 0;
            askMs = state.nowMs;
        }
    }

    private void win() {
        Node me = state.myself;
        if (UnresolvedElections.bars(me, me.configEpoch())) {
            state.out.add(new Output.Reelected(epoch));
            state.failover.wonTerm = epoch;
        }
        state.takeConfigEpoch(epoch);
        unresolved.decided(me, epoch);
        epoch = 0;
        wonWanted = wanted != null;
        state.notice("I stay the master of my slots: configEpoch set to " + me.configEpoch());
    }
}
