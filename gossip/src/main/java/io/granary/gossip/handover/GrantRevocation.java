package io.granary.gossip.handover;

import io.granary.gossip.Output;
import io.granary.gossip.failover.Reelection;
import io.granary.gossip.nodesfile.NodesFile.OpenHandOver;
import io.granary.gossip.nodesfile.NodesFile.OpenHandOver.Stage;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Node;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether this source may take back slots that it has granted, after the target has refused them. If this node was
 * elected after the grant, it needs another election for that.
 *
 * <p>The source claims the slots in the epoch E + 1, which is kept free for it: a node that is elected in the target's
 * place has a greater one. The source's successor has a greater epoch X already. If it just claimed the slots in X, it
 * could take them from a successor of the target that was elected earlier and has written to them. So it asks for votes,
 * for its own slots and these. A voter refuses if it knows of a node that has got one of the slots in an epoch after E. If
 * such a node was elected and no voter has heard of it yet, at least one voter has voted for it, and says with its vote
 * that the target's shard is contested. Then the votes do not count before that is settled. Redis and Valkey nodes do not
 * vote here. If they are the majority, the slots wait for an operator.
 */
final class GrantRevocation {

    private static final int WAITING_LIMIT = 64;

    private final ClusterState state;
    private final Grants grants;
    private final Reelection reelection;

    /** The requests that wait for the election. */
    private final List<Long> questions = new ArrayList<>();

    GrantRevocation(ClusterState state, Grants grants, Reelection reelection) {
        this.state = state;
        this.grants = grants;
        this.reelection = reelection;
    }

    /**
     * Returns why the slots cannot be taken back, or null. A contest of this node is no reason, because the open grant would keep it
     * from the {@link Reelection} that ends the contest. Its claim is not sure before the contest has ended ({@link OpenClaim}).
     */
    @Nullable String refusal(@Nullable OpenHandOver open) {
        if (open == null || open.stage() != Stage.GRANT) {
            return open == null ? "the grant is over" : "the target has claimed the slots";
        }
        if (!state.data.mayChangeClaim()) {
            return "this master may have been replaced";
        }
        SlotSet claimed = open.slots().minus(state.abandoned());
        Node target = state.node(open.other());
        for (Node owner : state.ownersOf(claimed)) {
            // A grant that was only announced says nothing about the epochs of later moves to other shards.
            boolean involved = target == null || owner.shard().equals(target.shard()) || owner.shard().equals(state.myself.shard());
            if (owner != state.myself && !owner.isPredecessorOf(state.myself) && (!involved || owner.configEpoch() > open.epoch())) {
                return "slot " + owner.slots().and(claimed).next(0) + " is " + owner + "'s";
            }
        }
        return null;
    }

    private boolean electedBehind(OpenHandOver grant) {
        return state.myself.configEpoch() > grant.epoch() + 1;
    }

    private boolean hasSlots(OpenHandOver grant) {
        return state.myself.slots().containsAll(grant.slots());
    }

    boolean mustBeElected(OpenHandOver grant) {
        return electedBehind(grant) && !hasSlots(grant);
    }

    /** Begins the election, or waits for the end of the current one. Returns the reason for a refusal, or null. */
    @Nullable String beElected(long number, OpenHandOver grant, Node target) {
        if (questions.size() == WAITING_LIMIT) {
            return "too many wait for the end of this hand-over";
        }
        questions.add(number);
        if (!reelection.wants()) {
            reelection.want(grant.slots(), grant.epoch() + 1, target);
        }
        return null;
    }

    /** Whether an election is being held. */
    boolean isOpen() {
        return reelection.wants();
    }

    /** To be called after every input. Returns whether this node has won the slots and should take them back now. */
    boolean isDue() {
        OpenHandOver open = grants.open();
        if (!reelection.wants()) {
            return open != null && electedBehind(open) && hasSlots(open) && refusal(open) == null;
        }
        String refusal = refusal(open);
        if (refusal != null) {
            fail(refusal);
        }
        return refusal == null && reelection.hasWonWanted();
    }

    /** The election was won. Returns the requests that have waited for it. */
    List<Long> end() {
        reelection.wantNoMore();
        List<Long> waiting = List.copyOf(questions);
        questions.clear();
        return waiting;
    }

    /** Gives the election up and answers all waiting requests with an error. */
    void fail(String reason) {
        end().forEach(number -> state.out.add(new Output.Answer(number, null, "ERR " + reason)));
    }
}
