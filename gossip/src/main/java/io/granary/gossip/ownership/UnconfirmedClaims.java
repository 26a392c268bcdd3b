package io.granary.gossip.ownership;

import io.granary.gossip.BusHeader;
import io.granary.gossip.NodeId;
import io.granary.gossip.failover.QuorumConfirmation;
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
 * <p>These slots are stored with the claim, since this process may end before a majority knows, and start again.
 *
 * <p>WHAT IT COSTS. While slots arrive, this node asks the voters one question per second, no matter how many slots there are.
 * Each voter that answers has to sync its nodes file.
 */
public final class UnconfirmedClaims {

    private static final long ASK_MS = 1000;

    private record Arrival(Node source, long atMs) {}

    private final ClusterState state;
    private final Messages messages;
    private final TreeMap<Integer, Arrival> unconfirmed = new TreeMap<>();

    /** The question that the voters are being asked; null if there is none. {@code asked} contains its slots. */
    private @Nullable QuorumConfirmation confirmation;

    private Set<Integer> asked = Set.of();

    private long askedMs;

    public UnconfirmedClaims(ClusterState state, Messages messages) {
        this.state = state;
        this.messages = messages;
    }

    /**
     * Restores the unconfirmed claims of an earlier process. The keys of these slots are here, or as many of them as survived
     * the restart.
     */
    public void restore(Map<NodeId, SlotSet> stored) {
        stored.forEach((source, slots) -> {
            Node node = state.node(source);
            if (node != null) {
                slots.forEach(slot -> unconfirmed.put(slot, new Arrival(node, state.nowMs)));
            }
        });
    }

    /** The node has started: the age of the restored claims counts from now on. */
    public void started() {
        unconfirmed.replaceAll((_, each) -> new Arrival(each.source, state.nowMs));
    }

    /** The slots to store, by the node from which they came. */
    public Map<NodeId, SlotSet> stored() {
        Map<NodeId, BitSet> slots = new HashMap<>();
        unconfirmed.forEach((slot, arrival) -> slots.computeIfAbsent(arrival.source.id, _ -> new BitSet()).set(slot));
        Map<NodeId, SlotSet> stored = new HashMap<>();
        slots.forEach((source, each) -> stored.put(source, SlotSet.of(each)));
        return stored;
    }

    void arrived(int slot, Node source) {
        unconfirmed.put(slot, new Arrival(source, state.nowMs));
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
        return arrival != null && !movedOn && arrival.source.shard().equals(claimer.shard());
    }

    void answered(Node node, BusHeader pong) {
        if (confirmation != null) {
            confirmation.answered(node, pong);
        }
    }

    public void tick() {
        if (unconfirmed.isEmpty()) {
            confirmation = null;
            return;
        }
        Node primary = state.myself.isPrimary() ? state.myself : state.myself.primary;
        unconfirmed.keySet().removeIf(slot -> state.owner(slot) != primary);
        if (state.myself.isReplica()) {
            // The primary of this replica asks the voters, and does not tell the replica the result.
            unconfirmed.values().removeIf(each -> state.nowMs - each.atMs > 2 * state.settings.nodeTimeoutMs());
        } else if (confirmation == null && state.storedConfigEpoch == state.myself.configEpoch
                && state.nowMs - askedMs >= ASK_MS) {
            askedMs = state.nowMs;
            confirmation = new QuorumConfirmation(state, messages, 0);
            asked = new TreeSet<>(unconfirmed.keySet());
        }
        if (confirmation != null) {
            confirmation.ask();
        }
    }

    /** To be called after every input. Removes the claims that a majority has confirmed. */
    public void step() {
        if (confirmation != null && confirmation.step()) {
            unconfirmed.keySet().removeAll(asked);
            confirmation = null;
        }
    }
}
