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
 * Decides whether this source may reclaim granted slots that the target has refused. If this node was elected after the grant, it needs
 * another election for that.
 *
 * <p>The source claims the slots in epoch E + 1, which is reserved for it: a node that replaces the target has a greater one. The source's
 * successor already has a greater epoch X. If it simply claimed the slots in X, it could take them from a successor of the target that was
 * elected earlier and has written to them. It therefore requests votes for its own slots and these. A voter refuses if it knows a node that
 * has acquired one of the slots in an epoch after E. If such a node was elected and no voter knows that yet, at least one voter has voted
 * for it, and reports with its vote that the target's shard is contested. The votes then do not count until that contest is resolved. Redis
 * and Valkey nodes do not vote here. If they are the majority, the slots wait for an operator.
 */
final class GrantRevocation {

    private static final int MAX_PENDING = 64;

    private final ClusterState state;
    private final Grants grants;
    private final Reelection reelection;

    /** The IDs of the requests that wait for the election. */
    private final List<Long> pendingRequests = new ArrayList<>();

    GrantRevocation(ClusterState state, Grants grants, Reelection reelection) {
        this.state = state;
        this.grants = grants;
        this.reelection = reelection;
    }

    /**
     * Returns why the slots cannot be reclaimed, or null. That this node is contested is no reason, because the open grant would block the
     * {@link Reelection} that resolves the contest. Its claim is not confirmed before the contest is resolved ({@link OpenClaim}).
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
            // A grant that was only announced says nothing about the epochs of later migrations to other shards.
            boolean involved = target == null || owner.shard().equals(target.shard()) || owner.shard().equals(state.myself.shard());
            if (owner != state.myself && !owner.isPredecessorOf(state.myself) && (!involved || owner.configEpoch() > open.epoch())) {
                return "slot " + owner.slots().and(claimed).next(0) + " is " + owner + "'s";
            }
        }
        return null;
    }

    private boolean wasElectedAfter(OpenHandOver grant) {
        return state.myself.configEpoch() > grant.epoch() + 1;
    }

    private boolean hasSlots(OpenHandOver grant) {
        return state.myself.slots().containsAll(grant.slots());
    }

    boolean needsElection(OpenHandOver grant) {
        return wasElectedAfter(grant) && !hasSlots(grant);
    }

    /** Begins the election, or waits for the end of the current one. Returns the reason for a refusal, or null. */
    @Nullable String startElection(long requestId, OpenHandOver grant, Node target) {
        if (pendingRequests.size() == MAX_PENDING) {
            return "too many wait for the end of this hand-over";
        }
        pendingRequests.add(requestId);
        if (!reelection.hasExtraSlots()) {
            reelection.campaignFor(grant.slots(), grant.epoch() + 1, target);
        }
        return null;
    }

    /** Whether an election is being held. */
    boolean isOpen() {
        return reelection.hasExtraSlots();
    }

    /** Called after every input. Returns whether this node has won the slots and should reclaim them now. */
    boolean isDue() {
        OpenHandOver open = grants.open();
        if (!reelection.hasExtraSlots()) {
            return open != null && wasElectedAfter(open) && hasSlots(open) && refusal(open) == null;
        }
        String refusal = refusal(open);
        if (refusal != null) {
            fail(refusal);
        }
        return refusal == null && reelection.hasWonExtraSlots();
    }

    /** Ends the election. Returns the requests that have waited for it. */
    List<Long> end() {
        reelection.dropExtraSlots();
        List<Long> waiting = List.copyOf(pendingRequests);
        pendingRequests.clear();
        return waiting;
    }

    /** Aborts the election, and fails all pending requests. */
    void fail(String reason) {
        end().forEach(requestId -> state.out.add(new Output.Answer(requestId, null, "ERR " + reason)));
    }
}
