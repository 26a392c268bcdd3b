package io.granary.gossip.ownership;

import io.granary.gossip.BusHeader;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.failover.UnresolvedElections;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Node;
import io.granary.slots.SlotSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The slots that this shard has recently given up key by key. It finds those that their targets have abandoned ({@link Reclaims}).
 *
 * <p>A target has abandoned a slot if a successor has replaced it and does not claim the slot, or if an operator has assigned the slot to
 * it here and it never claims it. A target that withdraws a claim by itself has not: an operator has sent DELSLOTS, or has moved the slot
 * on. The slot is then forgotten. So are all slots of a target once it has been healthy for two node timeouts, because each successor will
 * then know its claim.
 *
 * <p>The replicas keep the same record, and the nodes file stores it, so that it survives a failover and a restart of the source.
 */
public final class Departures {

    /** The slots that went to one target. */
    private static final class Departure {
        private final String shard;
        private SlotSet slots = SlotSet.EMPTY;

        /**
         * The slots that the target's own heartbeats have claimed in a greater epoch than this shard's. An UPDATE does not count: older
         * heartbeats may follow it, and would look like a withdrawal.
         */
        private SlotSet claimed = SlotSet.EMPTY;

        /** The slots that an operator has assigned to the target, and that it has not claimed yet. */
        private SlotSet awaited = SlotSet.EMPTY;

        private long addedMs;

        /** When the last slot was added, or when this node last saw a sign of a failure. */
        private long healthySinceMs;

        Departure(String shard) {
            this.shard = shard;
        }

        void remove(SlotSet gone) {
            slots = slots.minus(gone);
            claimed = claimed.minus(gone);
            awaited = awaited.minus(gone);
        }
    }

    private final ClusterState state;
    private final UnresolvedElections elections;
    private final Map<Node, Departure> byTarget = new LinkedHashMap<>();

    public Departures(ClusterState state, UnresolvedElections elections) {
        this.state = state;
        this.elections = elections;
    }

    /** Records slots that a claim has taken, or that an earlier process has stored. */
    public void record(Node target, SlotSet slots) {
        if (!slots.isEmpty()) {
            add(target, slots);
        }
    }

    /** Records a slot that this shard has given up before it has seen the target's claim. */
    void assignedTo(Node target, int slot) {
        Departure departure = add(target, SlotSet.of(slot));
        departure.awaited = departure.awaited.plus(SlotSet.of(slot));
    }

    private Departure add(Node target, SlotSet slots) {
        forget(slots);
        Departure departure = byTarget.computeIfAbsent(target, _ -> new Departure(target.shard()));
        departure.slots = departure.slots.plus(slots);
        departure.addedMs = state.nowMs;
        departure.healthySinceMs = state.nowMs;
        return departure;
    }

    /** Called when these slots are back, or when an operator has decided about them. */
    void forget(SlotSet slots) {
        for (Departure departure : byTarget.values()) {
            if (departure.slots.intersects(slots)) {
                departure.remove(slots);
                state.changedLazySave();
            }
        }
    }

    /** Called for the newest heartbeat of a node. */
    void onHeartbeat(Node sender, BusHeader header) {
        if (byTarget.isEmpty() || !header.isPrimary()) {
            return;
        }
        if (sender == state.myself.primary) {
            // the primary has the slots back, unless the heartbeat is older than the request in its replication stream
            byTarget.values().stream().filter(each -> state.nowMs - each.addedMs > state.settings.nodeTimeoutMs())
                    .forEach(each -> forget(each.slots.and(header.slots())));
        }
        record(sender, header.slots().and(ofPredecessors(sender)));
        Departure departure = byTarget.get(sender);
        if (departure == null) {
            return;
        }
        forget(departure.claimed.minus(header.slots()));
        if (header.configEpoch() > state.myConfigEpoch()) {
            departure.claimed = departure.slots.and(header.slots());
            departure.awaited = departure.awaited.minus(header.slots());
        }
    }

    /** The slots that went to earlier primaries of a node's shard. */
    private SlotSet ofPredecessors(Node node) {
        SlotSet slots = SlotSet.EMPTY;
        for (Map.Entry<Node, Departure> entry : byTarget.entrySet()) {
            Node target = entry.getKey();
            if (target.primary == node || target.isPredecessorOf(node)) {
                slots = slots.plus(entry.getValue().slots);
            }
        }
        return slots;
    }

    /** The slots to store, by their targets. */
    public Map<NodeId, SlotSet> stored() {
        Map<NodeId, SlotSet> stored = new HashMap<>();
        byTarget.forEach((target, departure) -> {
            SlotSet away = departure.slots.minus(state.shardPrimary().slots());
            if (!away.isEmpty() && state.node(target.id) == target) {
                stored.put(target.id, away);
            }
        });
        return stored;
    }

    /**
     * Reopens the slots that this primary has regained without their keys. Nodes that have missed the migration may report the earlier
     * claim of this shard, which a restarted or elected node adopts. Called after every input.
     */
    void step() {
        byTarget.forEach((target, departure) -> {
            if (departure.slots.intersects(state.myself.slots())) {
                SlotSet regained = departure.slots.and(state.myself.slots());
                Node successor = successorOf(target, departure);
                // a claim in a greater epoch yields only to another migration
                SlotSet migrated = state.handOver.claimed.plus(successor == null ? departure.claimed : SlotSet.EMPTY);
                regained.minus(migrated).forEach(slot -> state.open.migrating.put(slot, successor == null ? target : successor));
                forget(regained);
                state.changedDurably();
            }
        });
    }

    void tick() {
        if (state.myself.isReplica()) {
            // The primary may fail before its replication stream or the target reports the new owner.
            state.open.migrating.forEach((slot, target) -> {
                if (state.owner(slot) == state.myself.primary && state.isAbandoned(slot) && !contains(slot)) {
                    assignedTo(target, slot);
                }
            });
        }
        byTarget.forEach(this::update);
        byTarget.values().removeIf(departure -> departure.slots.isEmpty());
    }

    private boolean contains(int slot) {
        return byTarget.values().stream().anyMatch(departure -> departure.slots.contains(slot));
    }

    private void update(Node target, Departure departure) {
        if (state.node(target.id) != target || !target.shard().equals(departure.shard) || departure.shard.equals(state.myself.shard())) {
            forget(departure.slots);
            return;
        }
        for (Node owner : state.ownersOf(departure.slots)) {
            if (!owner.shard().equals(departure.shard) && !owner.shard().equals(state.myself.shard())) {
                forget(departure.slots.and(owner.slots()).minus(state.abandoned()));
            }
        }
        if (target.isReplica() || !state.downReason.isEmpty() || isInDoubt(target) || isInDoubt(state.shardPrimary())) {
            departure.healthySinceMs = state.nowMs;
        } else if (isHealthyFor(target, departure, state.myself.isPrimary() ? 2 : 4)) {
            // a replica waits longer than its primary, which may be about to reclaim slots
            forget(departure.slots.minus(state.myself.isPrimary() ? unclaimed(departure.awaited) : SlotSet.EMPTY));
        }
    }

    private boolean isInDoubt(Node primary) {
        return primary.isFailing() || UnresolvedElections.isContested(primary, primary.configEpoch())
                || primary.failureReports.values().stream().anyMatch(atMs -> state.nowMs - atMs < state.settings.nodeTimeoutMs());
    }

    private boolean isHealthyFor(Node target, Departure departure, int nodeTimeouts) {
        long healthyMs = target.answeredPingSentMs - Math.max(departure.healthySinceMs, state.startedMs);
        return healthyMs > nodeTimeouts * state.settings.nodeTimeoutMs();
    }

    /**
     * The node that has replaced a target; null if there is none. A target that has not stepped down counts as replaced only when it has
     * failed. An equal shard ID alone proves no failover, because a replica that was reset may have received other slots.
     */
    private @Nullable Node successorOf(Node target, Departure departure) {
        if (target.isReplica()) {
            return target.primary != null && target.primary.isPrimary() ? target.primary : null;
        }
        boolean hasLostOtherSlots = target.succeededEpoch > target.configEpoch() || departure.slots.containsAll(target.slots());
        return target.is(NodeFlag.FAIL) && hasLostOtherSlots ? state.successorOf(target, target.configEpoch() + 1) : null;
    }

    private SlotSet unclaimed(SlotSet slots) {
        return slots.filter(slot -> state.owner(slot) == null || state.isAbandoned(slot));
    }

    /** The abandoned slots, by the primary that has their keys now. */
    Map<Node, SlotSet> abandoned() {
        Map<Node, SlotSet> abandoned = new LinkedHashMap<>();
        byTarget.forEach((target, departure) -> {
            Node successor = successorOf(target, departure);
            SlotSet slots = successor != null ? unclaimed(departure.slots).plus(departure.slots.and(target.slots()))
                    : isHealthyFor(target, departure, 2) ? unclaimed(departure.awaited) : SlotSet.EMPTY;
            Node holder = successor != null ? successor : target;
            if (!slots.isEmpty() && !elections.mayHaveUnknownSuccessor(holder)) {
                abandoned.merge(holder, slots, SlotSet::plus);
            }
        });
        return abandoned;
    }
}
