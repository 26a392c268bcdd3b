package io.granary.gossip.ownership;

import io.granary.gossip.NodeFlag;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.failover.EpochBump;
import io.granary.gossip.failover.UnresolvedElections;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import io.granary.gossip.state.RemoteGrants;
import io.granary.slots.SlotSet;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Finds an owner for the slots that a key-by-key migration has left without one.
 *
 * <p>PROBLEM. A source yields to the first claim of its target. If the target is replaced by a replica that has not seen that claim, no
 * node claims the slot any more. The source cannot prevent this, because the claim may arrive before the failover begins.
 *
 * <p>RULE. The source reclaims a slot that its target has abandoned ({@link Departures}). The keys are in the target's shard, so the slot
 * is MIGRATING again, and clients are redirected to them. A source that has given away its last slot may have joined the target's shard.
 * The primary of that shard then has all keys, and claims the slot instead.
 *
 * <p>SAFETY. A claim in a new epoch would make a legitimate owner delete its keys, and this node may have missed that the slot has moved
 * on. Each other primary must therefore reply to a new ping first. A majority then approves the epoch, which also proves that this node has
 * not been replaced. Other nodes see an ordinary claim, whichever server they run.
 *
 * <p>A successor of the source must not inherit the claim without the open slot. The source therefore only reopens the slot here, and
 * claims it when its replicas know of that ({@link OperatorRequest.Reclaim}).
 */
public final class Reclaims {

    private static final long NO_EPOCH = -1;

    private final ClusterState state;
    private final Messages messages;
    private final EpochBump epochBump;
    private final RemoteGrants grants;
    private final Departures departures;
    private final UnconfirmedClaims unconfirmed;

    /** The slots that appear to have no owner, by the primary that has their keys. {@code suspectedMs} is since when. */
    private Map<Node, SlotSet> suspected = Map.of();

    private long suspectedMs;

    /** The current epoch when all primaries had replied. */
    private long epochToExceed = NO_EPOCH;

    public Reclaims(
            ClusterState state, Messages messages, EpochBump epochBump, RemoteGrants grants, Departures departures,
            UnconfirmedClaims unconfirmed) {
        this.state = state;
        this.messages = messages;
        this.epochBump = epochBump;
        this.grants = grants;
        this.departures = departures;
        this.unconfirmed = unconfirmed;
    }

    /** Called after every input. */
    public void step() {
        departures.step();
    }

    public void tick() {
        departures.tick();
        Map<Node, SlotSet> found = withoutOwner();
        if (!found.entrySet().stream().allMatch(each -> isSuspected(each.getKey(), each.getValue()))) {
            suspectedMs = state.nowMs;
            epochToExceed = NO_EPOCH;
        }
        suspected = found;
        if (found.isEmpty()) {
            return;
        }
        state.keepTicking();
        if (epochToExceed == NO_EPOCH) {
            if (!queryPrimaries()) {
                return;
            }
            epochToExceed = Math.max(state.currentEpoch(), state.greatestConfigEpoch());
        }
        if (state.myself.configEpoch() <= epochToExceed) {
            epochBump.request();
        } else if (mayClaim()) {
            found.forEach((holder, slots) -> slots.forEach(slot -> recover(slot, holder)));
        }
    }

    private boolean isSuspected(Node holder, SlotSet slots) {
        return suspected.getOrDefault(holder, SlotSet.EMPTY).containsAll(slots);
    }

    private Map<Node, SlotSet> withoutOwner() {
        if (!state.myself.isPrimary()) {
            return Map.of();
        }
        Map<Node, SlotSet> found = new LinkedHashMap<>(departures.abandoned());
        state.open.importing.forEach((slot, source) -> {
            Node owner = state.owner(slot);
            if (state.hasJoined(source) && (owner == null || state.isAbandoned(slot) || owner.isPredecessorOf(state.myself))) {
                found.merge(state.myself, SlotSet.of(slot), SlotSet::plus);
            }
        });
        found.replaceAll((_, slots) -> slots.minus(grants.reservedAgainst(state.myself)));
        found.values().removeIf(SlotSet::isEmpty);
        return Collections.unmodifiableMap(found);
    }

    /** Pings the primaries that may claim a suspected slot, and returns whether all have replied. */
    private boolean queryPrimaries() {
        boolean replied = true;
        for (Node node : state.nodes()) {
            if (node != state.myself && mayOwnSlots(node) && node.answeredPingSentMs <= suspectedMs) {
                replied = false;
                Link link = node.openLink();
                if (link != null && node.pingSentMs == 0) {
                    messages.probe(link);
                }
            }
        }
        return replied;
    }

    private boolean mayOwnSlots(Node node) {
        if (node.is(NodeFlag.FAIL)) {
            return node.ownsSlots() && state.successorOf(node, node.configEpoch() + 1) == null;
        }
        return node.isPrimary() && !node.is(NodeFlag.HANDSHAKE) && !node.is(NodeFlag.NOADDR);
    }

    private boolean mayClaim() {
        return epochToExceed != NO_EPOCH && state.storedConfigEpoch > epochToExceed && state.data.mayServe()
                && !state.handOver.epochPinned && !UnresolvedElections.isContested(state.myself, state.myself.configEpoch());
    }

    private void recover(int slot, Node holder) {
        if (holder == state.myself) {
            state.notice("Slot " + slot + " has no owner, and its source has joined this shard: claiming it");
            unconfirmed.arrived(slot);
            claim(slot);
        } else if (state.open.migrating.put(slot, holder) != holder) {
            state.changedDurably();
        }
    }

    /** Whether this node may claim a slot that it has reopened. */
    boolean isDue(OperatorRequest.Reclaim request) {
        Node holder = state.open.migrating.get(request.slot());
        return holder != null && holder == state.node(request.holder()) && isSuspected(holder, SlotSet.of(request.slot())) && mayClaim()
                && withoutOwner().getOrDefault(holder, SlotSet.EMPTY).contains(request.slot());
    }

    /** Executes a request that {@linkplain #isDue is due}. */
    void reclaim(OperatorRequest.Reclaim request) {
        state.warning("Slot " + request.slot() + " was abandoned by the target of its migration: reclaiming it. It is migrating to "
                + request.holder() + " again, which has its keys. Run 'granary fix' to complete the migration");
        departures.forget(SlotSet.of(request.slot()));
        claim(request.slot());
    }

    private void claim(int slot) {
        state.assign(SlotSet.of(slot), state.myself);
        state.changedDurably();
        unconfirmed.announceWhenStored(slot);
    }
}
