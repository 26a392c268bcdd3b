package io.granary.gossip.ownership;

import io.granary.gossip.BusHeader;
import io.granary.gossip.NodeId;
import io.granary.gossip.failover.QuorumConfirmation;
import io.granary.gossip.failover.UnresolvedElections;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import io.granary.slots.SlotSet;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The slots that this shard has claimed one by one with CLUSTER SETSLOT, and that a majority may not know of yet.
 *
 * <p>PROBLEM. This node consults no other node before such a claim. If the slot's source has just failed, voters that have not seen the
 * claim may elect a replica of the source, which then takes the slot back with a greater epoch. So does a source that takes a new epoch
 * before it sees the claim. All keys of the slot are here by then, and a node that loses a slot deletes its keys (in Redis, they are lost).
 *
 * <p>RULE. Until a majority has the claim on disk ({@link QuorumConfirmation}), the source or its successor gets the slot back if it claims
 * it in this node's epoch or a later one. But the keys stay, and the slot is IMPORTING from the source again. Clients are thus still
 * redirected to the keys, and the migration can be completed again. Once a majority knows the claim, the source's shard can get the slot
 * back only by a migration.
 *
 * <p>WITH A WRITE QUORUM, the operator's OK waits for the majority, because the source then forgets the migration. Also, a node of the
 * source's shard may have won an epoch just before. The rule therefore applies until that shard has sent a new message, and can have no
 * unknown winner.
 *
 * <p>These slots are stored with the claim, because this process may restart before a majority knows.
 *
 * <p>COST. While slots arrive, this node requests one confirmation per second, regardless of the number of slots. With a write quorum, it
 * requests one at once. Each voter that confirms must sync its nodes file.
 */
public final class UnconfirmedClaims {

    private static final long CONFIRM_INTERVAL_MS = 1000;

    private record Arrival(Node source, long atMs, boolean confirmed) {}

    private final ClusterState state;
    private final Messages messages;
    private final UnresolvedElections elections;
    private final TreeMap<Integer, Arrival> unconfirmed = new TreeMap<>();

    /** The running confirmation; null if there is none. {@code confirmingSlots} contains its slots. */
    private @Nullable QuorumConfirmation confirmation;

    private final Set<Integer> confirmingSlots = new TreeSet<>();

    private long lastRequestMs;

    /** Whether a second confirmation follows, so that a majority stores the owners learned in the first ({@code KnownOwners}). */
    private boolean needsSecondRound;

    /** The generation of the save that contains the slots in {@code OpenSlots.unstored}. */
    private long storedFrom;

    public UnconfirmedClaims(ClusterState state, Messages messages, UnresolvedElections elections) {
        this.state = state;
        this.messages = messages;
        this.elections = elections;
    }

    /**
     * Restores the unconfirmed claims of an earlier process. The keys of these slots are here, or as many of them as survived
     * the restart.
     */
    public void restore(Node source, SlotSet slots) {
        slots.forEach(slot -> unconfirmed.put(slot, new Arrival(source, state.nowMs, false)));
    }

    /** Called when the node starts. The age of the restored claims counts from now on. */
    public void started() {
        unconfirmed.replaceAll((_, each) -> new Arrival(each.source, state.nowMs, false));
        if (state.myself.primary != null) {
            state.myself.primary.claimOnlyAnnounced = !unconfirmed.isEmpty();
        }
    }

    /** The slots to store, by the node from which they came. */
    public Map<NodeId, SlotSet> stored() {
        Map<NodeId, BitSet> slots = new HashMap<>();
        unconfirmed.forEach((slot, arrival) -> {
            if (state.owner(slot) == state.shardPrimary()) {
                slots.computeIfAbsent(arrival.source.id, _ -> new BitSet()).set(slot);
            }
        });
        Map<NodeId, SlotSet> stored = new HashMap<>();
        slots.forEach((source, each) -> stored.put(source, SlotSet.of(each)));
        return stored;
    }

    /** Called when this shard has become the owner of a slot. Ends its import, and returns whether there was one. */
    public boolean arrived(int slot) {
        Node source = state.open.importing.remove(slot);
        if (source != null) {
            unconfirmed.put(slot, new Arrival(source, state.nowMs, false));
            confirmingSlots.remove(slot);
        }
        return source != null;
    }

    /** If this node lost a claim that only the source's shard has received, no node would claim the slot. */
    void announceWhenStored(int slot) {
        state.open.unstored = state.open.unstored.plus(SlotSet.of(slot));
        storedFrom = state.out.nextGeneration();
    }

    /** Whether a majority has yet to confirm this primary's claim of a slot. If so, the confirmation starts at once. */
    boolean awaitMajority(int slot) {
        Arrival arrival = unconfirmed.get(slot);
        boolean waits = arrival != null && !arrival.confirmed;
        if (waits && confirmation == null) {
            confirmPending();
        }
        return waits;
    }

    /** Returns the slots that this shard gives back because their source, or its successor, claims them in this epoch. */
    SlotSet toReturn(SlotSet slots, Node claimer, long epoch) {
        return epoch < state.myConfigEpoch() ? SlotSet.EMPTY : from(slots, claimer);
    }

    /**
     * Called when the claimer has become the owner of these slots. Reopens those that came from its shard as IMPORTING, and returns them.
     */
    SlotSet reopen(SlotSet slots, Node claimer) {
        SlotSet back = from(slots, claimer);
        if (!unconfirmed.isEmpty()) {
            slots.forEach(unconfirmed::remove);
        }
        back.forEach(slot -> state.open.importing.put(slot, claimer));
        return back;
    }

    private SlotSet from(SlotSet slots, Node claimer) {
        return unconfirmed.isEmpty() ? SlotSet.EMPTY : slots.filter(slot -> isFrom(slot, claimer));
    }

    /** Whether the slot came from the claimer's shard. This does not count if the slot is already being moved on. */
    private boolean isFrom(int slot, Node claimer) {
        Arrival arrival = unconfirmed.get(slot);
        boolean movedOn = state.open.migrating.containsKey(slot) || state.handOver.kept.contains(slot);
        // a source that has given away its last slot joins this shard
        return arrival != null && !movedOn && arrival.source.shard().equals(claimer.shard())
                && !claimer.shard().equals(state.myself.shard());
    }

    void onPong(Node node, BusHeader pong) {
        if (confirmation != null) {
            confirmation.onPong(node, pong);
        }
    }

    public void tick() {
        if (unconfirmed.isEmpty()) {
            endConfirmation();
            return;
        }
        Node primary = state.myself.isPrimary() ? state.myself : state.myself.primary;
        unconfirmed.keySet().removeIf(slot -> state.owner(slot) != primary);
        // The primary of a replica runs the confirmation, and does not send the result to the replica. It cannot succeed in a minority.
        if (state.myself.isReplica() && !state.downReason.isEmpty()) {
            unconfirmed.replaceAll((_, each) -> new Arrival(each.source, state.nowMs, each.confirmed));
        }
        unconfirmed.values().removeIf(each -> (each.confirmed || state.myself.isReplica()) && isSettled(each));
        if (confirmation != null) {
            confirmation.request();
        } else if (state.myself.isPrimary() && state.nowMs - lastRequestMs >= CONFIRM_INTERVAL_MS) {
            confirmPending();
        }
    }

    private boolean isSettled(Arrival arrival) {
        long endMs = arrival.atMs + 2 * state.settings.nodeTimeoutMs();
        if (state.nowMs <= endMs || !state.settings.replicas().writeQuorum()) {
            return state.nowMs > endMs;
        }
        return !elections.mayHideWinner(arrival.source, state.myConfigEpoch()) && state.nodes().stream()
                .filter(node -> node == state.myself.primary || (node.ownsSlots() && node.shard().equals(arrival.source.shard())))
                .allMatch(node -> node == state.myself || node.dataReceivedMs > endMs);
    }

    private void confirmPending() {
        confirmingSlots.clear();
        unconfirmed.forEach((slot, arrival) -> {
            if (!arrival.confirmed) {
                confirmingSlots.add(slot);
            }
        });
        if (!confirmingSlots.isEmpty() && state.open.unstored.isEmpty() && state.storedConfigEpoch == state.myself.configEpoch()) {
            lastRequestMs = state.nowMs;
            boolean quorum = state.settings.replicas().writeQuorum();
            needsSecondRound = quorum && unconfirmed.values().stream().anyMatch(each -> !each.confirmed && !each.source.ownsSlots());
            state.open.changesVoters = needsSecondRound || (quorum && state.myself.slotCount() == confirmingSlots.size());
            startConfirmation();
        }
    }

    private void startConfirmation() {
        confirmation = new QuorumConfirmation(state, messages, 0);
        confirmation.request();
    }

    private void endConfirmation() {
        confirmation = null;
        state.open.changesVoters = false;
    }

    /** Records the claims that a majority has confirmed. Called after every input. */
    public void step() {
        if (!state.open.unstored.isEmpty() && state.out.isStored(storedFrom)) {
            state.open.unstored = SlotSet.EMPTY;
            messages.broadcastPong();
            if (confirmation == null && state.myself.isPrimary() && state.settings.replicas().writeQuorum()) {
                confirmPending();
            }
        }
        if (confirmation == null || !confirmation.step()) {
            return;
        }
        if (needsSecondRound) {
            needsSecondRound = false;
            startConfirmation();
            return;
        }
        endConfirmation();
        if (state.settings.replicas().writeQuorum()) {
            confirmingSlots.forEach(slot -> unconfirmed.computeIfPresent(slot, (_, each) -> new Arrival(each.source, state.nowMs, true)));
        } else {
            unconfirmed.keySet().removeAll(confirmingSlots);
        }
    }
}
