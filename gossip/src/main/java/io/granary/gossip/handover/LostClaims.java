package io.granary.gossip.handover;

import io.granary.gossip.nodesfile.NodesFile.OpenHandOver;
import io.granary.gossip.nodesfile.NodesFile.OpenHandOver.Stage;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.RemoteGrants;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.List;

/**
 * The slots that this target has claimed, and has lost to the source's shard before either claim was confirmed. A replica of the target may
 * still be elected with them, and its claim may win. The target therefore keeps their keys until the source's claim is confirmed and it
 * ends its grant.
 */
final class LostClaims {

    private final ClusterState state;
    private final RemoteGrants known;
    private final List<OpenHandOver> claims = new ArrayList<>();

    LostClaims(ClusterState state, RemoteGrants known) {
        this.state = state;
        this.known = known;
    }

    /** Records the slots of a claim that this node no longer owns. */
    void add(OpenHandOver claim) {
        SlotSet lost = claim.slots().minus(state.myself.slots());
        if (!lost.isEmpty()) {
            claims.add(new OpenHandOver(Stage.CLAIM, claim.job(), lost, claim.other(), claim.epoch()));
            state.changedDurably();
        }
    }

    List<OpenHandOver> stored() {
        return List.copyOf(claims);
    }

    SlotSet slots() {
        SlotSet slots = SlotSet.EMPTY;
        for (OpenHandOver claim : claims) {
            slots = slots.plus(claim.slots());
        }
        return slots;
    }

    /** Drops the claims whose grants are finished. Returns the slots whose keys can be deleted. */
    SlotSet takeEnded() {
        SlotSet before = slots();
        if (claims.removeIf(claim -> !known.isOpen(claim.job()))) {
            state.changedDurably();
        }
        return before.minus(slots()).minus(state.myself.slots());
    }

    void clear() {
        claims.clear();
    }
}
