package io.granary.gossip.ownership;

import io.granary.gossip.OperatorRequest;
import io.granary.gossip.failover.EpochBump;
import io.granary.gossip.failover.Epochs;
import io.granary.gossip.failover.UnresolvedElections;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Node;
import io.granary.slots.SlotSet;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * CLUSTER SETSLOT, with which an operator migrates one slot from one primary to another, key by key.
 *
 * <p>If only the primary knew its open slots, they would be lost when it fails. It therefore replicates each request before it changes
 * anything ({@link OperatorRequest.FromPrimary}). Its replicas store the open slots as their own, and an elected replica continues with
 * them. When the slot gets its new owner, the replicas of that owner are informed first. Otherwise the new owner could crash after only
 * some nodes have received its claim, and no other node could claim the slot. The other shards accept only the claim of the primary itself,
 * in a greater epoch.
 *
 * <p>With a write quorum, a majority must approve that epoch. Otherwise a replaced primary could win all its slots back.
 */
public final class SlotMoves {

    private final ClusterState state;
    private final Epochs epochs;
    private final EpochBump epochBump;
    private final UnconfirmedClaims unconfirmed;
    private final Departures departures;
    private final Reclaims reclaims;

    public SlotMoves(
            ClusterState state, Epochs epochs, EpochBump epochBump, UnconfirmedClaims unconfirmed, Departures departures,
            Reclaims reclaims) {
        this.state = state;
        this.epochs = epochs;
        this.epochBump = epochBump;
        this.unconfirmed = unconfirmed;
        this.departures = departures;
        this.reclaims = reclaims;
    }

    /** Returns the reason why this node refuses the request of an operator, or null. */
    public @Nullable String refusal(OperatorRequest.SetSlot request) {
        if (state.myself.witness && request instanceof OperatorRequest.SetSlotImporting) {
            return state.myself.refusalOfData();
        }
        return state.myself.isReplica() ? "Please use SETSLOT only with masters." : refusalOfPrimary(request);
    }

    /**
     * Applies a request that the primary has replicated. The replica ignores a request that it would refuse: the primary may know more, and
     * its next messages will show the result. But no message shows that keys leave the shard, so MIGRATING and its end are always applied.
     */
    public void fromPrimary(OperatorRequest.SetSlot request) {
        boolean counts = request instanceof OperatorRequest.SetSlotMigrating(_, String target)
                ? state.node(target) != null : refusalOfPrimary(request) == null;
        if (counts && !isKnown(request)) {
            apply(request);
        } else if (request instanceof OperatorRequest.SetSlotNode set && !set.keysLeft() && state.open.migrating.containsKey(set.slot())) {
            recordDeparture(set);
            state.open.migrating.remove(set.slot());
            state.changedWithoutFsync();
        }
    }

    private void recordDeparture(OperatorRequest.SetSlotNode set) {
        Node target = state.node(set.owner());
        Node source = state.shardPrimary();
        if (target != null && target != source && state.owner(set.slot()) == source && state.open.migrating.containsKey(set.slot())) {
            departures.assignedTo(target, set.slot());
        } else if (target == source) {
            departures.forget(SlotSet.of(set.slot()));
        }
    }

    /** Called for DELSLOTS. This node must not reclaim the slots. */
    public void unassigned(SlotSet slots) {
        slots.forEach(state.open.importing::remove);
        departures.forget(slots);
    }

    /** See {@link OperatorRequest.AnnounceClaim}. */
    public void announceClaim(int slot) {
        state.open.withheld = state.open.withheld.minus(SlotSet.of(slot));
        unconfirmed.announceWhenStored(slot);
    }

    /** Whether the request gives a slot to this primary, and needs a majority for that. */
    public boolean needsMajority(OperatorRequest.SetSlot request) {
        return state.settings.replicas().writeQuorum() && state.myself.isPrimary()
                && request instanceof OperatorRequest.SetSlotNode set && state.node(set.owner()) == state.myself;
    }

    /**
     * Whether this primary's epoch does not exceed that of the owner of an imported slot yet. If so, it requests a greater epoch from the
     * voters. It also waits while a replica may replace it, because that replica would not claim the slot.
     */
    public boolean awaitEpoch(int slot) {
        Node owner = state.owner(slot);
        if (owner == null || owner == state.myself || !state.open.importing.containsKey(slot)) {
            return false;
        }
        if (state.myself.configEpoch() <= owner.configEpoch()) {
            epochBump.request();
        }
        return state.storedConfigEpoch <= owner.configEpoch() || !state.data.mayServe()
                || UnresolvedElections.isContested(state.myself, state.myself.configEpoch());
    }

    /** See {@link UnconfirmedClaims#awaitMajority}. */
    public boolean awaitMajority(int slot) {
        return unconfirmed.awaitMajority(slot);
    }

    private @Nullable String refusalOfPrimary(OperatorRequest.SetSlot request) {
        return switch (request) {
            case OperatorRequest.SetSlotMigrating(int slot, String target) -> state.owner(slot) != state.shardPrimary()
                    ? "I'm not the owner of hash slot " + slot
                    : noPrimary(target, "I don't know about node " + target);
            case OperatorRequest.SetSlotImporting(int slot, String source) -> state.owner(slot) == state.shardPrimary()
                    ? "I'm already the owner of hash slot " + slot
                    : noPrimary(source, "I don't know about node " + source);
            case OperatorRequest.SetSlotStable _ -> null;
            case OperatorRequest.SetSlotNode set -> refusalToAssign(set);
            case OperatorRequest.Reclaim reclaim -> reclaims.isDue(reclaim) ? null : "Slot " + reclaim.slot() + " is not abandoned";
            case OperatorRequest.Reopen(int slot, String holder) -> state.owner(slot) != null
                    ? "Slot " + slot + " is already busy"
                    : noPrimary(holder, "I don't know about node " + holder);
        };
    }

    private @Nullable String refusalToAssign(OperatorRequest.SetSlotNode set) {
        String reason = noPrimary(set.owner(), "Unknown node " + set.owner());
        if (reason == null && state.owner(set.slot()) == state.myself && state.node(set.owner()) != state.myself
                && set.keysLeft()) {
            return "Can't assign hashslot " + set.slot()
                    + " to a different node while I still hold keys for this hash slot.";
        }
        return reason;
    }

    private @Nullable String noPrimary(String id, String unknown) {
        Node node = state.node(id);
        if (node == null) {
            return unknown;
        }
        return node.isReplica() ? "Target node is not a master" : node.refusalOfData();
    }

    /**
     * Whether the request would change nothing. A resharding tool sends it to every primary, and some may already have learned of the
     * change by gossip.
     */
    public boolean isKnown(OperatorRequest.SetSlot request) {
        return switch (request) {
            case OperatorRequest.SetSlotMigrating(int slot, String target) ->
                state.open.migrating.get(slot) == state.node(target);
            case OperatorRequest.SetSlotImporting(int slot, String source) ->
                state.open.importing.get(slot) == state.node(source);
            case OperatorRequest.SetSlotStable(int slot) -> !state.open.contains(slot);
            case OperatorRequest.SetSlotNode set ->
                state.owner(set.slot()) == state.node(set.owner()) && !state.open.contains(set.slot());
            case OperatorRequest.Reclaim _, OperatorRequest.Reopen _ -> false;
        };
    }

    /**
     * Executes a request that was not {@linkplain #refusal refused}, and stores the change.
     *
     * <p>Only IMPORTING and NODE at the target wait for an fsync. After a power failure, no other node would inform the target that it has
     * the slot, so the target would delete the keys. The other three requests do not wait, because a tool migrates thousands of slots. With
     * a write quorum, each node of both shards syncs the opening of a slot, and STABLE, which no message would repeat.
     */
    public void apply(OperatorRequest.SetSlot request) {
        switch (request) {
            case OperatorRequest.SetSlotMigrating(int slot, String target) ->
                state.open.migrating.put(slot, named(target));
            case OperatorRequest.SetSlotImporting(int slot, String source) -> {
                state.open.migrating.remove(slot);
                state.open.importing.put(slot, named(source));
                departures.forget(SlotSet.of(slot));
            }
            case OperatorRequest.SetSlotStable(int slot) -> state.open.close(slot);
            case OperatorRequest.SetSlotNode set -> setOwner(set);
            case OperatorRequest.Reclaim reclaim -> reclaims.reclaim(reclaim);
            case OperatorRequest.Reopen(int slot, String holder) -> {
                state.open.migrating.put(slot, named(holder));
                state.open.withheld = state.open.withheld.plus(SlotSet.of(slot));
            }
        }
        boolean gained = request instanceof OperatorRequest.SetSlotNode set && named(set.owner()) == state.myself;
        boolean opensOrCancels = state.open.contains(request.slot()) || request instanceof OperatorRequest.SetSlotStable;
        if ((state.myself.isPrimary() && (gained || request instanceof OperatorRequest.SetSlotImporting))
                || (state.settings.replicas().writeQuorum() && opensOrCancels)) {
            state.changedDurably();
        } else {
            state.changedWithoutFsync();
        }
    }

    /** The node that a request names. It is known, or the request would have been refused. */
    private Node named(String id) {
        return Objects.requireNonNull(state.node(id));
    }

    /** Ends the migration of a slot. Both sides receive this request with the new owner. */
    private void setOwner(OperatorRequest.SetSlotNode set) {
        int slot = set.slot();
        Node node = named(set.owner());
        recordDeparture(set);
        if (!set.keysLeft()) {
            state.open.migrating.remove(slot);
        }
        boolean wasMine = state.owner(slot) == state.myself;
        node.claimOnlyAnnounced |= node == state.myself.primary && state.owner(slot) != node;
        state.assign(SlotSet.of(slot), node);
        if (wasMine && state.myself.slotCount() == 0 && state.settings.replicas().allowMigration()) {
            state.handOver.emptiedBy = node;
        }
        if (node == state.shardPrimary() && unconfirmed.arrived(slot) && node == state.myself) {
            // The old owner claims the slot until it learns of this, and only a greater epoch makes all nodes accept the new owner. The
            // claim is announced as soon as it is on disk.
            if (!needsMajority(set) && epochs.bump()) {
                state.notice("configEpoch updated after importing slot " + slot);
            }
            unconfirmed.announceWhenStored(slot);
        }
    }
}
