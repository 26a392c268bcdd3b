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
 * Slots that this shard has claimed one by one with CLUSTER SETSLOT, and of which a majority may not know yet.
 *
 * <p>THE DANGER. This node asks no other before it claims a slot in this way. If the slot's source has just failed, voters
 * that have not heard of the claim may elect a replica of the source, which then takes the slot back with a greater epoch.
 * A source that takes another epoch before it hears of the claim does the same. All keys of the slot are here by then, and
 * a node that loses a slot deletes its keys (Redis does, and they are gone).
 *
 * <p>THE RULE. Until a majority has the claim on disk ({@link QuorumConfirmation}), the source or its successor gets the
 * slot back if it claims it in this node's epoch or a later one. But the keys stay, and the slot is open again as it was
 * before: the source is marked as the node from which it is imported. So clients are still sent to the keys, and the move
 * can be finished again. Once a majority knows, the source's shard can get the slot back only by a move.
 *
 * <p>WITH A WRITE QUORUM, the operator's OK waits for the majority, because the source then forgets the move. And a node of the source's
 * shard may have won an epoch just before. So the rule holds until that shard has been heard again, and hides no winner.
 *
 * <p>These slots are stored with the claim, since this process may end before a majority knows, and start again.
 *
 * <p>WHAT IT COSTS. While slots arrive, this node asks the voters one question per second, no matter how many slots there are.
 * With a write quorum, it asks at once. Each voter that answers has to sync its nodes file.
 */
public final class UnconfirmedClaims {

    private static final long ASK_MS = 1000;

    private record Arrival(Node source, long atMs, boolean confirmed) {}

    private final ClusterState state;
    private final Messages messages;
    private final UnresolvedElections elections;
    private final TreeMap<Integer, Arrival> unconfirmed = new TreeMap<>();

    /** The question that the voters are being asked; null if there is none. {@code asked} contains its slots. */
    private @Nullable QuorumConfirmation confirmation;

    private final Set<Integer> asked = new TreeSet<>();

    private long askedMs;

    /** Whether a second question follows, so that a majority stores the owners that the first one has told ({@code KnownOwners}). */
    private boolean passesOn;

    /** The save that has the slots in {@code OpenSlots.unstored}. */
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
    public void restore(Map<NodeId, SlotSet> stored) {
        stored.forEach((source, slots) -> {
            Node node = state.node(source);
            if (node != null) {
                slots.forEach(slot -> unconfirmed.put(slot, new Arrival(node, state.nowMs, false)));
            }
        });
    }

    /** The node has started: the age of the restored claims counts from now on. */
    public void started() {
        unconfirmed.replaceAll((_, each) -> new Arrival(each.source, state.nowMs, false));
        if (state.myself.primary != null) {
            state.myself.primary.claimOnlyAnnounced = !unconfirmed.isEmpty();
        }
    }

    /** The slots to store, by the node from which they came. */
    public Map<NodeId, SlotSet> stored() {
        Map<NodeId, BitSet> slots = new HashMap<>();
        unconfirmed.forEach((slot, arrival) -> slots.computeIfAbsent(arrival.source.id, _ -> new BitSet()).set(slot));
        Map<NodeId, SlotSet> stored = new HashMap<>();
        slots.forEach((source, each) -> stored.put(source, SlotSet.of(each)));
        return stored;
    }

    /** This shard owns a slot now. Ends its import, and returns whether there was one. */
    public boolean arrived(int slot) {
        Node source = state.open.importing.remove(slot);
        if (source != null) {
            unconfirmed.put(slot, new Arrival(source, state.nowMs, false));
            asked.remove(slot);
        }
        return source != null;
    }

    /** If this node forgot a claim that only the source's shard has heard, no node would claim the slot. */
    void tellWhenStored(int slot) {
        state.open.unstored = state.open.unstored.plus(SlotSet.of(slot));
        storedFrom = state.out.nextGeneration();
    }

    /** Whether a majority has yet to confirm this primary's claim of a slot. If so, the voters are asked without delay. */
    boolean awaitMajority(int slot) {
        Arrival arrival = unconfirmed.get(slot);
        boolean waits = arrival != null && !arrival.confirmed;
        if (waits && confirmation == null) {
            ask();
        }
        return waits;
    }

    /** Returns the slots that this shard gives back because their source, or its successor, claims them in this epoch. */
    SlotSet stepDown(SlotSet slots, Node claimer, long epoch) {
        return epoch < state.myConfigEpoch() ? SlotSet.EMPTY : from(slots, claimer);
    }

    /**
     * The claimer owns these slots from now on. Slots that came from its shard are open here again, as slots that are being
     * imported. They are returned.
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

    void answered(Node node, BusHeader pong) {
        if (confirmation != null) {
            confirmation.answered(node, pong);
        }
    }

    public void tick() {
        if (unconfirmed.isEmpty()) {
            endQuestion();
            return;
        }
        Node primary = state.myself.isPrimary() ? state.myself : state.myself.primary;
        unconfirmed.keySet().removeIf(slot -> state.owner(slot) != primary);
        // The primary of a replica asks the voters, and does not tell the replica the result.
        unconfirmed.values().removeIf(each -> (each.confirmed || state.myself.isReplica()) && isSettled(each));
        if (confirmation != null) {
            confirmation.ask();
        } else if (state.myself.isPrimary() && state.nowMs - askedMs >= ASK_MS) {
            ask();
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

    private void ask() {
        asked.clear();
        unconfirmed.forEach((slot, arrival) -> {
            if (!arrival.confirmed) {
                asked.add(slot);
            }
        });
        if (!asked.isEmpty() && state.open.unstored.isEmpty() && state.storedConfigEpoch == state.myself.configEpoch()) {
            askedMs = state.nowMs;
            boolean quorum = state.settings.replicas().writeQuorum();
            passesOn = quorum && unconfirmed.values().stream().anyMatch(each -> !each.confirmed && !each.source.ownsSlots());
            state.open.changesVoters = passesOn || (quorum && state.myself.slotCount() == asked.size());
            beginQuestion();
        }
    }

    private void beginQuestion() {
        confirmation = new QuorumConfirmation(state, messages, 0);
        confirmation.ask();
    }

    private void endQuestion() {
        confirmation = null;
        state.open.changesVoters = false;
    }

    /** To be called after every input. Notes the claims that a majority has confirmed. */
    public void step() {
        if (!state.open.unstored.isEmpty() && state.out.isStored(storedFrom)) {
            state.open.unstored = SlotSet.EMPTY;
            messages.broadcastPong();
            if (confirmation == null && state.myself.isPrimary()) {
                ask();
            }
        }
        if (confirmation == null || !confirmation.step()) {
            return;
        }
        if (passesOn) {
            passesOn = false;
            beginQuestion();
            return;
        }
        endQuestion();
        if (state.settings.replicas().writeQuorum()) {
            asked.forEach(slot -> unconfirmed.computeIfPresent(slot, (_, each) -> new Arrival(each.source, state.nowMs, true)));
        } else {
            unconfirmed.keySet().removeAll(asked);
        }
    }
}
