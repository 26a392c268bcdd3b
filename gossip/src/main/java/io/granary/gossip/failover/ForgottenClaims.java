package io.granary.gossip.failover;

import io.granary.gossip.PingExtension;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Node;
import io.granary.slots.SlotSet;
import java.util.List;
import java.util.function.IntConsumer;

/**
 * The claims of this node that others have returned during its {@link Recall}.
 *
 * <p>Either the nodes file is old, or the other node has missed that the slots have gone on. The epoch of a slot only grows, so the file
 * tells which: in the second case it names an owner with a later epoch. In the first case this node takes the claim up again. Its data
 * may be as old as the file, so it is behind until its replicas have answered ({@link StepDown}).
 */
final class ForgottenClaims {
    private record Claim(long epoch, SlotSet slots) {}

    private final ClusterState state;
    private final OwnRole role;
    private final StepDown stepDown;
    private final IntConsumer arrived;

    /** The claims of other nodes in the nodes file. */
    private List<Claim> ofOthers = List.of();

    private SlotSet ownInFile = SlotSet.EMPTY;

    /** A returned claim with an earlier epoch is older than the nodes file. */
    private long earliestEpoch;

    /** The save that has the last claim that this node has taken up; 0 if there is none. */
    private long generation;

    ForgottenClaims(ClusterState state, OwnRole role, StepDown stepDown, IntConsumer arrived) {
        this.state = state;
        this.role = role;
        this.stepDown = stepDown;
        this.arrived = arrived;
    }

    /** To be called while the state is that of the nodes file. */
    void noteFile() {
        Node me = state.myself;
        ofOthers = state.nodes().stream().filter(node -> node != me && node.ownsSlots())
                .map(node -> new Claim(node.configEpoch(), node.slots())).toList();
        ownInFile = me.slots();
        earliestEpoch = me.isPrimary() ? me.configEpoch() : state.myConfigEpoch() + 1;
    }

    void returned(PingExtension.ReturnedClaim claim) {
        Node me = state.myself;
        long epoch = claim.configEpoch();
        if (epoch < Math.max(earliestEpoch, me.configEpoch()) || hasSuccessor(claim)) {
            return;
        }
        SlotSet slots = withoutLaterOwners(claim);
        if (slots.isEmpty() || (epoch == me.configEpoch() && me.slots().containsAll(slots))) {
            return;
        }
        state.warning("The nodes file is older than my claim of slots " + slots + " in epoch " + epoch
                + ". I take the claim up again, and neither serve nor vote before most other masters have answered");
        if (epoch > me.configEpoch() || me.isReplica()) {
            // in the later epoch, a claim of slots that this node has given away would beat that of their owner
            state.release(me.slots().minus(slots));
            lead(claim.shard());
            state.takeConfigEpoch(epoch);
        }
        state.assign(slots, me);
        // perhaps no majority knows the claim, so that the source of an imported slot can still win it back
        slots.forEach(arrived);
        generation = state.out.nextGeneration();
        state.changedDurably();
        if (state.data.isPresumed()) {
            // the files are older than the promise, so any replica with data has more
            state.data.forgetOffset();
        }
        if (!state.data.isBehind()) {
            stepDown.begin();
        }
    }

    private boolean hasSuccessor(PingExtension.ReturnedClaim claim) {
        return state.nodes().stream().anyMatch(node -> node.configEpoch() > claim.configEpoch() && node.shard().equals(claim.shard())
                && node.ownsSlots());
    }

    private SlotSet withoutLaterOwners(PingExtension.ReturnedClaim claim) {
        SlotSet slots = claim.slots();
        for (Claim stored : ofOthers) {
            slots = stored.epoch >= claim.configEpoch() ? slots.minus(stored.slots) : slots;
        }
        for (Node owner : state.ownersOf(slots)) {
            slots = owner.configEpoch() > claim.configEpoch() ? slots.minus(owner.slots().minus(state.abandoned())) : slots;
        }
        return slots;
    }

    private void lead(String shard) {
        Node me = state.myself;
        if (me.isReplica()) {
            role.lead();
        }
        if (me.shard(shard)) {
            // the data of that time are those of another shard
            state.data.becomeNewcomer();
            state.data.forgetOffset();
        }
    }

    /** Whether the nodes file has proven to be old. */
    boolean any() {
        return generation > 0;
    }

    boolean areStored() {
        return state.out.isStored(generation);
    }

    /** No further claim will be returned. */
    void end() {
        Node me = state.myself;
        if (any() && state.data.isBehind()) {
            state.handOver.regained = me.slots().minus(ownInFile);
            SlotSet gone = ownInFile.minus(me.slots());
            state.ownersOf(gone).forEach(owner -> state.dropKeysFor(owner, gone.and(owner.slots())));
            // the others name the replicas of this node only now that they believe it
            stepDown.begin();
        }
    }
}
