package io.granary.gossip.handover;

import io.granary.gossip.HandOvers;
import io.granary.gossip.NodeId;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.gossip.failover.EpochBump;
import io.granary.gossip.failover.QuorumConfirmation;
import io.granary.gossip.failover.UnresolvedElections;
import io.granary.gossip.nodesfile.NodesFile.OpenHandOver;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Node;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The target's side of a hand-over: the slots that this primary imports, and the config epoch in which it will claim them. That is its own
 * epoch, once it is greater than the source's.
 *
 * <p>A primary that needs a greater epoch takes it without an election ({@link EpochBump}), because it needs no votes for slots that it
 * owns.
 */
final class Imports {

    private static final int MAX_IMPORTS = 64;
    private static final long EPOCH_TIMEOUT_MS = 5000;

    /** How long a complete import prevents other imports from getting a greater epoch. Its source may have failed. */
    private static final long GRANT_TIMEOUT_MS = 15_000;

    private static final class Import {
        private final SlotSet slots;
        private final NodeId source;
        private final boolean stale;
        private boolean refused;
        /** Whether the source has received an epoch. It requests one again when all data has arrived, and then grants the slots. */
        private boolean epochSent;
        private long awaitsGrantUntilMs;

        Import(SlotSet slots, NodeId source, boolean stale) {
            this.slots = slots;
            this.source = source;
            this.stale = stale;
        }
    }

    private record PendingRequest(long requestId, Import imported, long deadlineMs) {}

    private final ClusterState state;
    private final EpochBump epochBump;
    private final Map<String, Import> imports = new LinkedHashMap<>();
    private final List<PendingRequest> pendingRequests = new ArrayList<>();

    Imports(ClusterState state, EpochBump epochBump) {
        this.state = state;
        this.epochBump = epochBump;
    }

    void restore(OpenHandOver open) {
        imports.put(open.job(), new Import(open.slots(), open.other(), true));
    }

    List<OpenHandOver> stored() {
        List<OpenHandOver> stored = new ArrayList<>();
        imports.forEach((job, each) ->
                stored.add(new OpenHandOver(OpenHandOver.Stage.IMPORT, job, each.slots, each.source, 0)));
        return stored;
    }

    List<HandOvers.Import> view() {
        List<HandOvers.Import> view = new ArrayList<>();
        imports.forEach((job, each) -> view.add(new HandOvers.Import(job, each.slots, each.source, each.stale)));
        return view;
    }

    /**
     * Replies with the config epoch in which this node will claim the slots, at once or when a majority has approved a greater epoch.
     * Returns the reason for a refusal, or null.
     */
    @Nullable String prepare(long requestId, OperatorRequest.PrepareClaim step) {
        if (!state.myself.isPrimary() || !state.data.mayChangeClaim()) {
            return "only a master with all of its data takes slots";
        }
        Node source = state.node(step.source());
        if (source == null || source == state.myself || !source.isPrimary() || step.slots().isEmpty()) {
            return "no such master to take slots from: " + step.source();
        }
        String refusal = refusal(step, source);
        if (refusal != null) {
            return refusal;
        }
        Import imported = imports.get(step.job());
        if (imported == null) {
            imported = new Import(step.slots(), step.source(), false);
            imports.put(step.job(), imported);
            state.changedDurably();
        }
        if (state.myself.configEpoch() > source.configEpoch()) {
            replyWithEpoch(requestId, imported);
        } else {
            imported.awaitsGrantUntilMs = 0;
            long deadlineMs = state.nowMs + EPOCH_TIMEOUT_MS + QuorumConfirmation.distanceMs(state);
            pendingRequests.add(new PendingRequest(requestId, imported, deadlineMs));
            epochBump.requestAfterGrants();
        }
        return null;
    }

    private @Nullable String refusal(OperatorRequest.PrepareClaim step, Node source) {
        if (state.myself.witness) {
            return state.myself.refusalOfData();
        }
        if (state.handOver.kept.intersects(step.slots())) {
            // An earlier hand-over of these slots is open, and may still need their keys.
            return Claims.UNDECIDED;
        }
        Import known = imports.get(step.job());
        if (known != null && (known.stale || known.refused || !known.source.equals(step.source())
                || !known.slots.equals(step.slots()))) {
            return "another import has this name";
        }
        SlotSet stray = step.slots().and(state.open.stray);
        if (!stray.isEmpty()) {
            return "an interrupted move has left keys of slot " + stray.next(0) + " at the target; run granary fix";
        }
        SlotSet others = step.slots().minus(source.slots()).plus(step.slots().filter(state.open::contains));
        if (!others.isEmpty()) {
            return "slot " + others.next(0) + " is not " + source + "'s to give";
        }
        if (known == null && imports.size() == MAX_IMPORTS) {
            return "too many imports";
        }
        return known == null && imports.values().stream().anyMatch(each -> each.slots.intersects(step.slots()))
                ? "slots are being imported already" : null;
    }

    private void replyWithEpoch(long requestId, Import imported) {
        if (imported.epochSent) {
            imported.awaitsGrantUntilMs = state.nowMs + GRANT_TIMEOUT_MS + QuorumConfirmation.distanceMs(state);
        }
        imported.epochSent = true;
        state.out.afterSave(new Output.Answer(requestId, Long.toString(state.myself.configEpoch()), null));
    }

    void tick() {
        pendingRequests.removeIf(request -> {
            boolean late = state.nowMs > request.deadlineMs;
            if (late) {
                state.out.add(new Output.Answer(request.requestId, null, "ERR " + HandOvers.NO_MAJORITY));
            }
            return late;
        });
        if (!pendingRequests.isEmpty()) {
            epochBump.requestAfterGrants();
        }
    }

    /** Replies to the requests that have waited for a greater epoch. Called after every input. */
    void step() {
        pendingRequests.removeIf(request -> {
            Node source = state.node(request.imported.source);
            boolean greater = source == null || state.myself.configEpoch() > source.configEpoch();
            if (greater) {
                replyWithEpoch(request.requestId, request.imported);
            }
            return greater;
        });
    }

    boolean expectsSlots() {
        return !imports.isEmpty();
    }

    boolean awaitsGrant() {
        return expectsSlots() && imports.values().stream().anyMatch(each -> state.nowMs < each.awaitsGrantUntilMs);
    }

    boolean knows(String job) {
        return imports.containsKey(job);
    }

    /**
     * Whether this node may reply on behalf of the target. A predecessor of the target may still believe that it leads the shard, and would
     * refuse a claim that a majority has confirmed. It has a lower epoch than the claim, and cannot get a greater one. Any other primary
     * gets one here.
     */
    boolean mayAnswer(OperatorRequest.ClaimSlots step) {
        boolean permitted = knows(step.job()) || state.myself.configEpoch() >= step.epoch() || state.myself.id.equals(step.source());
        if (!permitted) {
            epochBump.request();
        }
        return permitted;
    }

    /** Returns why this node will never claim the slots for this job, or null if it may claim them. A refusal is final. */
    @Nullable String refusalToClaim(OperatorRequest.ClaimSlots step) {
        Import known = imports.get(step.job());
        Node me = state.myself;
        if (known == null) {
            return "this import is not known here";
        }
        boolean matches = !known.stale && !known.refused
                && known.slots.equals(step.slots()) && known.source.equals(step.source());
        if (!matches) {
            known.refused = true;
            return "this import is not known here";
        }
        boolean epochValid = me.configEpoch() == step.epoch() && state.storedConfigEpoch == step.epoch() && state.data.mayChangeClaim()
                && !UnresolvedElections.isContested(me, me.configEpoch());
        known.refused = !epochValid;
        return epochValid ? null : "the epoch is " + me.configEpoch() + " now";
    }

    void forget(String job) {
        if (imports.remove(job) != null) {
            state.changedDurably();
        }
    }

    /** Called when this node is no longer a primary, which ends its imports. */
    void clear() {
        pendingRequests.forEach(request ->
                state.out.add(new Output.Answer(request.requestId, null, "ERR this node is no master any more")));
        pendingRequests.clear();
        if (!imports.isEmpty()) {
            imports.clear();
            state.changedDurably();
        }
    }
}
