package io.granary.gossip.failover;

import io.granary.gossip.PingExtension;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Node;
import io.granary.slots.SlotSet;
import java.util.List;
import java.util.function.IntConsumer;

/**
 * This node's own claims that its peers have returned during {@link NodesFileRecovery}.
 *
 * <p>Either the nodes file is outdated, or the peer has missed that the slots have moved on. The epoch of a slot only grows, so the file
 * distinguishes the cases: in the second, it names an owner with a later epoch. In the first, this node restores the claim. Its data may be
 * as old as the file, so it is behind until its replicas have replied ({@link StepDown}).
 */
final class ForgottenClaims {
    private record Claim(long epoch, SlotSet slots) {}

    private final ClusterState state;
    private final OwnRole role;
    private final StepDown stepDown;
    private final IntConsumer arrived;

    /** The claims of other nodes in the nodes file. */
    private List<Claim> peerClaims = List.of();

    private SlotSet ownInFile = SlotSet.EMPTY;

    /** A returned claim with an earlier epoch is older than the nodes file. */
    private long earliestEpoch;

    /** The generation of the save that contains the last restored claim; 0 if there is none. */
    private long generation;

    ForgottenClaims(ClusterState state, OwnRole role, StepDown stepDown, IntConsumer arrived) {
        this.state = state;
        this.role = role;
        this.stepDown = stepDown;
        this.arrived = arrived;
    }

    /** Called while the state still equals the nodes file. */
    void recordFileState() {
        Node me = state.myself;
        peerClaims = state.nodes().stream().filter(node -> node != me && node.ownsSlots())
                .map(node -> new Claim(node.configEpoch(), node.slots())).toList();
        ownInFile = me.slots();
        earliestEpoch = me.isPrimary() ? me.configEpoch() : state.myConfigEpoch() + 1;
    }

    void restore(PingExtension.ReturnedClaim claim) {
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
                + ". Restoring the claim; I neither serve nor vote until most other masters have replied");
        if (epoch > me.configEpoch() || me.isReplica()) {
            // in the later epoch, a claim to slots that this node has given away would override their owner's claim
            state.release(me.slots().minus(slots));
            becomePrimary(claim.shard());
            state.takeConfigEpoch(epoch);
        }
        state.assign(slots, me);
        // the claim may not have reached a majority, so the source of an imported slot can still win it back
        slots.forEach(arrived);
        generation = state.out.nextGeneration();
        state.changedDurably();
        if (state.data.isPresumed()) {
            // the files predate cluster-promise, so any replica with data is ahead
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
        for (Claim stored : peerClaims) {
            slots = stored.epoch >= claim.configEpoch() ? slots.minus(stored.slots) : slots;
        }
        for (Node owner : state.ownersOf(slots)) {
            slots = owner.configEpoch() > claim.configEpoch() ? slots.minus(owner.slots().minus(state.abandoned())) : slots;
        }
        return slots;
    }

    private void becomePrimary(String shard) {
        Node me = state.myself;
        if (me.isReplica()) {
            role.becomePrimary();
        }
        if (me.shard(shard)) {
            // the data in the files belongs to another shard
            state.data.becomeNewcomer();
            state.data.forgetOffset();
        }
    }

    /** Whether the nodes file has turned out to be outdated. */
    boolean isFileOutdated() {
        return generation > 0;
    }

    boolean areStored() {
        return state.out.isStored(generation);
    }

    /** Ends the recovery: no further claim will be returned. */
    void end() {
        Node me = state.myself;
        if (isFileOutdated() && state.data.isBehind()) {
            state.handOver.regained = me.slots().minus(ownInFile);
            SlotSet gone = ownInFile.minus(me.slots());
            state.ownersOf(gone).forEach(owner -> state.dropKeysFor(owner, gone.and(owner.slots())));
            // the peers report this node's replicas only now that they accept its claims
            stepDown.begin();
        }
    }
}
