package io.granary.gossip.handover;

import io.granary.gossip.OperatorRequest;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Node;
import io.granary.slots.SlotSet;
import org.jspecify.annotations.Nullable;

/** Checks who currently owns the slots that a target is asked to claim. */
final class ClaimPrecondition {

    private final ClusterState state;
    private final Imports imports;

    ClaimPrecondition(ClusterState state, Imports imports) {
        this.state = state;
        this.imports = imports;
    }

    /**
     * Whether a slot still counts as the source's. Its owner is the source, or a node of the source's shard that has not acquired the slot
     * in a later epoch than that of the grant or the source.
     */
    private boolean belongsToSource(Node owner, OperatorRequest.ClaimSlots step) {
        Node source = state.node(step.source());
        return owner == source || (source != null && owner.shard().equals(source.shard())
                && owner.configEpoch() < Math.max(step.epoch(), step.sourceEpoch()));
    }

    /** Whether the owner is the target that this node has replaced without the slots. Its claim can reach no majority in that epoch. */
    private boolean isReplacedTarget(Node owner, OperatorRequest.ClaimSlots step) {
        return owner.isPredecessorOf(state.myself) && owner.configEpoch() <= step.epoch();
    }

    /**
     * Describes a slot that belongs to a node other than the source or the replaced target; null if there is none. This node may neither
     * claim nor refuse such a slot.
     */
    @Nullable String ownershipConflict(OperatorRequest.ClaimSlots step) {
        SlotSet claimed = step.slots().minus(state.abandoned());
        for (Node owner : state.ownersOf(claimed)) {
            if (!belongsToSource(owner, step) && !isReplacedTarget(owner, step)) {
                int slot = owner.slots().and(claimed).next(0);
                return "slot " + slot + " is " + (owner == state.myself ? "mine" : owner + "'s");
            }
        }
        return null;
    }

    /**
     * Whether the slots have already moved on: the source has none of them any more, and this node imports none for this job. A majority
     * has then confirmed the claim earlier, because the slots could not have moved on otherwise. The result is false if another node of
     * this shard has a slot, because that may be the claim itself, which may not be confirmed yet. It is also false for a successor of the
     * source, because the source must keep its keys while it may be re-elected.
     */
    boolean haveMovedOn(OperatorRequest.ClaimSlots step) {
        if (imports.knows(step.job()) || step.slots().intersects(state.abandoned())) {
            return false;
        }
        Node source = state.node(step.source());
        SlotSet unowned = step.slots();
        for (Node owner : state.ownersOf(step.slots())) {
            boolean undecided = owner != state.myself && owner.shard().equals(state.myself.shard());
            if (undecided || (source != null && owner.shard().equals(source.shard()))) {
                return false;
            }
            unowned = unowned.minus(owner.slots());
        }
        return unowned.isEmpty();
    }
}
