package io.granary.gossip.failover;

import io.granary.gossip.BusHeader;
import io.granary.gossip.Output;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.FailoverMode;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import io.granary.slots.SlotSet;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The election in which a contested primary runs for its own role again.
 *
 * <p>A replica of this primary has received votes, and the result is unknown. No voter gives this primary a pledge, because the replica may
 * have won (see {@link UnresolvedElections}). Waiting for the replica to report the result would not help, because it may never come back.
 * The primary therefore requests votes in a new epoch. Voters that know of a successor refuse. If a majority knows of none, no successor
 * has ever held a lease, so none has acknowledged a write. Once re-elected, the primary has a greater config epoch than any successor,
 * which steps down when it receives the primary's claims.
 *
 * <p>Unless the primary is a named voter, its own vote does not count, because it may have been replaced: it needs a majority from the
 * other voters. If there are too few, it waits for its replicas to reply (see {@link UnresolvedElections}).
 *
 * <p>A primary uses the same election to acquire slots without an owner, if it has their data (see {@code HandOver}), and to get a greater
 * epoch for an open claim, if a node of the other shard may have won these slots unnoticed.
 */
public final class Reelection {

    private static final int RETRY_MS = 1000;

    private final ClusterState state;
    private final Messages messages;
    private final UnresolvedElections unresolved;
    private final Votes votes;
    private final Map<Node, Long> voters = new HashMap<>();

    /** The slots that this primary runs for in addition to its own; null if there are none. */
    private @Nullable ExtraSlots extra;

    private boolean wonExtraSlots;

    /** The epoch of the current election; 0 if there is none. */
    private long epoch;

    /** When this primary next requests votes; -1 if it needs no election. */
    private long nextElectionMs = -1;

    private record ExtraSlots(SlotSet slots, long epoch, Node counterpart) {}

    public Reelection(ClusterState state, Messages messages, UnresolvedElections unresolved, Votes votes) {
        this.state = state;
        this.messages = messages;
        this.unresolved = unresolved;
        this.votes = votes;
    }

    /**
     * Starts to campaign for slots in addition to this primary's own. This primary has their data, and either no node claims them any more,
     * or their owner has refused them.
     *
     * @param epoch a voter refuses if it knows a node that acquired the slots in this epoch or a later one
     * @param counterpart the other primary of the hand-over, whose successor might be elected with these slots
     */
    public void campaignFor(SlotSet slots, long epoch, Node counterpart) {
        extra = new ExtraSlots(slots, epoch, counterpart);
        wonExtraSlots = false;
        this.epoch = 0;
        nextElectionMs = state.nowMs;
    }

    public void dropExtraSlots() {
        extra = null;
        wonExtraSlots = false;
    }

    public boolean hasExtraSlots() {
        return extra != null;
    }

    /** Whether this primary has won the additional slots. */
    public boolean hasWonExtraSlots() {
        return wonExtraSlots;
    }

    /** Records a vote. Returns whether it belongs to this election. */
    public boolean onVote(Node voter, BusHeader vote) {
        if (epoch == 0 || vote.currentEpoch() != epoch) {
            return false;
        }
        voters.put(voter, unresolved.epochAsOwner(vote));
        return true;
    }

    /** Called after every input. */
    void step() {
        Node me = state.myself;
        boolean needed = UnresolvedElections.isContested(me, me.configEpoch()) || (extra != null && !wonExtraSlots) || needsLaterClaim()
                || unresolved.isStillReportedContested();
        if (!me.ownsSlots() || !needed || state.failover.successor != null || !state.data.mayServe()
                || (state.handOver.epochPinned && state.handOver.counterpart == null && extra == null)) {
            epoch = 0;
            nextElectionMs = -1;
        } else if (nextElectionMs < 0) {
            // Give the replica's election time to finish. A replica that wins announces it to all nodes at once.
            long electionMs = 2 * (Pledges.durationMs(state) + state.voters.roundTripMs());
            nextElectionMs = state.nowMs + electionMs + state.random.nextInt(RETRY_MS / 4);
        } else if (epoch != 0 && unresolved.isMajority(voters, 0) && !mayTakeFromSuccessor()) {
            win();
        } else if (state.nowMs >= nextElectionMs) {
            startElection();
        }
    }

    /** Whether the open claim of this primary needs a greater epoch, as protection against an unreachable node of the other shard. */
    private boolean needsLaterClaim() {
        Node counterpart = state.handOver.counterpart;
        return counterpart != null && unresolved.mayHideWinner(counterpart, state.myself.configEpoch())
                && !unresolved.mayHaveUnknownSuccessor(counterpart);
    }

    /**
     * Whether the slots of an open hand-over may belong to a successor of the other primary. One of its replicas may have been elected
     * without this node's knowledge.
     */
    private boolean mayTakeFromSuccessor() {
        Node counterpart = extra == null ? state.handOver.counterpart : extra.counterpart;
        return counterpart != null && unresolved.mayHaveUnknownSuccessor(counterpart);
    }

    private void startElection() {
        int retryMs = RETRY_MS + 2 * (int) state.voters.roundTripMs();
        nextElectionMs = state.nowMs + retryMs + state.random.nextInt(retryMs);
        // a new epoch would abort the election of a replica that may still win
        if (!votes.canPersist() || !unresolved.canBeWon() || !state.voters.isMajority(node -> !node.isFailing())) {
            return;
        }
        voters.clear();
        long electionEpoch = state.beginNextEpoch();
        epoch = electionEpoch;
        // The voters may know a successor that this primary does not. They cannot have elected one if they need its vote for a majority.
        boolean mayBeReplaced = unresolved.isStillReportedContested() && state.voters.isMajority(node -> node != state.myself);
        Runnable ownVote = () -> voters.put(state.myself, mayBeReplaced ? UnresolvedElections.NO_OWNER : state.myself.configEpoch());
        if (!state.voters.names(state.myself)) {
            // A slot owner votes for itself unconditionally. That vote is on disk before any request is sent.
            ownVote.run();
            state.votedIn(epoch);
        }
        String reason = extra != null ? "Slots " + extra.slots + " have no owner"
                : needsLaterClaim() ? "An unreachable node may have won the slots that I claim" : "One of my replicas has received votes";
        state.notice(reason + ": starting a re-election for epoch " + epoch + ".");
        // a voter refuses if another node has acquired one of the slots in the config epoch of the request, or a later one
        BusHeader request = extra == null ? messages.voteRequest(FailoverMode.NONE, state.myself.slots())
                : messages.voteRequest(FailoverMode.NONE, state.myself.slots().plus(extra.slots)).with(extra.epoch);
        votes.request(state.voters.all().stream().filter(node -> node.lastStamp != null).toList(), request, () -> epoch == electionEpoch,
                ownVote);
    }

    /** Restarts the election, because the voter list has a new version. */
    void votersChanged() {
        if (epoch != 0) {
            epoch = 0;
            nextElectionMs = state.nowMs;
        }
    }

    private void win() {
        Node me = state.myself;
        if (UnresolvedElections.isContested(me, me.configEpoch()) || unresolved.isStillReportedContested()) {
            state.out.add(new Output.Reelected(epoch));
            state.failover.wonTerm = epoch;
        }
        state.takeConfigEpoch(epoch);
        unresolved.contestShardOf(me, epoch);
        epoch = 0;
        wonExtraSlots = extra != null;
        state.notice("Re-election won, I remain the master: configEpoch set to " + me.configEpoch());
    }
}
