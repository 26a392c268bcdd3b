package io.granary.gossip.handover;

import io.granary.gossip.BusHeader;
import io.granary.gossip.HandOvers;
import io.granary.gossip.NodeId;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.gossip.SlotGrant;
import io.granary.gossip.failover.QuorumConfirmation;
import io.granary.gossip.failover.UnresolvedElections;
import io.granary.gossip.nodesfile.NodesFile.OpenHandOver;
import io.granary.gossip.nodesfile.NodesFile.OpenHandOver.Stage;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import io.granary.slots.SlotSet;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The source's side of a hand-over: the slots that this primary has granted to another, one grant at a time.
 *
 * <p>Before it grants, it has a majority confirm ({@link QuorumConfirmation}) that they have not voted for one of its replicas. The request
 * carries a current epoch that is two greater than the one in which the target will claim. A node that is elected later therefore gets a
 * greater epoch than the claim, and than the epoch in between, in which this node reclaims the slots if necessary. A replica of either side
 * that is elected meanwhile thus always wins, and has all data. The confirmation takes a round trip and an fsync. If the grant is announced
 * in advance, this happens before writes are paused.
 *
 * <p>A request fails if the majority is late, but the confirmation keeps running for a while. The next request for the same grant continues
 * it with the replies so far, so slow voters only delay a grant.
 */
public final class Grants {

    private static final long TIMEOUT_MS = 1000;

    /** The confirmation is dropped when no request has waited for it for this time. */
    static final long ANNOUNCED_MS = 2000;

    /**
     * The confirmation that precedes a grant. {@code grants} says whether the grant follows at once, and {@code requestId} is the
     * operator's request that waits for it, or -1.
     */
    private record Preparation(OperatorRequest.GrantSlots step, QuorumConfirmation confirmation, boolean grants, long requestId,
            long deadlineMs) {}

    private final ClusterState state;
    private final Messages messages;
    private @Nullable Preparation preparation;
    private @Nullable OpenHandOver open;

    /** A successor may inherit several grants, because a voter may not know that one is finished. They become the open one in turn. */
    private final Deque<OpenHandOver> inherited = new ArrayDeque<>();

    /** The generation of the save that contains the grant, and the operator's request that waits for it, or -1. */
    private long generation;

    private long pendingRequest = -1;

    public Grants(ClusterState state, Messages messages) {
        this.state = state;
        this.messages = messages;
    }

    void restore(OpenHandOver stored) {
        if (open == null) {
            open = stored;
        } else {
            inherited.add(stored);
        }
    }

    List<OpenHandOver> inherited() {
        return List.copyOf(inherited);
    }

    /** All slots of a grant change their owner together. If a successor has only some, they have come back, and the grant is finished. */
    boolean haveComeBack(SlotSet granted) {
        return state.myself.slots().intersects(granted) && !state.myself.slots().containsAll(granted);
    }

    /** The slots of all grants. */
    SlotSet slots() {
        SlotSet slots = open == null ? SlotSet.EMPTY : open.slots();
        for (OpenHandOver grant : inherited) {
            slots = slots.plus(grant.slots());
        }
        return slots;
    }

    /** The open grant; null if there is none. */
    @Nullable OpenHandOver open() {
        return open;
    }

    /** The open grant if it belongs to this job, otherwise null. */
    @Nullable OpenHandOver open(String job) {
        return open != null && open.job().equals(job) ? open : null;
    }

    /**
     * The open grant if this node does not know its outcome, otherwise null. An ended grant stays open until the target's claim arrives,
     * but cannot be revoked.
     */
    @Nullable OpenHandOver undecided() {
        return open == null || open.stage() == Stage.ENDED ? null : open;
    }

    /** The grants that this node advertises: the undecided ones, or the one that the voters are confirming. */
    List<SlotGrant> advertised() {
        NodeId me = state.myself.id;
        if (open == null) {
            return preparation == null ? List.of()
                    : List.of(new SlotGrant(me, preparation.step.job(), preparation.step.target(), preparation.step.epoch(),
                            preparation.step.slots()));
        }
        List<SlotGrant> advertised = new ArrayList<>();
        for (OpenHandOver grant : inherited) {
            advertised.add(new SlotGrant(me, grant.job(), grant.other(), grant.epoch(), grant.slots()));
        }
        if (open.stage() != Stage.ENDED) {
            advertised.add(new SlotGrant(me, open.job(), open.other(), open.epoch(), open.slots()));
        }
        return advertised;
    }

    /** Has the voters confirm a grant that will follow in a moment. Returns the reason for a refusal, or null. */
    @Nullable String announce(long requestId, OperatorRequest.GrantSlots step) {
        return prepare(requestId, step, false);
    }

    /** Begins to grant slots. Returns the reason for a refusal, or null. */
    @Nullable String grant(long requestId, OperatorRequest.GrantSlots step) {
        return prepare(requestId, step, true);
    }

    /**
     * Whether this is the announced grant. It compares only two fields: writes wait meanwhile, and the first comparison of
     * whole records takes milliseconds.
     */
    private static boolean isAnnounced(Preparation preparation, OperatorRequest.GrantSlots step) {
        return preparation.step.epoch() == step.epoch() && preparation.step.job().equals(step.job());
    }

    private @Nullable String prepare(long requestId, OperatorRequest.GrantSlots step, boolean grants) {
        if (preparation != null && preparation.requestId < 0) {
            if (isAnnounced(preparation, step)) {
                preparation = new Preparation(step, preparation.confirmation, grants, requestId, state.nowMs + TIMEOUT_MS);
                return null;
            }
            preparation = null;
        }
        String refusal = preparation != null || open != null ? HandOvers.OTHER_IS_OPEN : refusal(step);
        if (refusal != null) {
            return refusal;
        }
        state.learnCurrentEpoch(step.epoch() + 2);
        state.changed();
        QuorumConfirmation confirmation = new QuorumConfirmation(state, messages, step.epoch() + 2);
        preparation = new Preparation(step, confirmation, grants, requestId, state.nowMs + TIMEOUT_MS);
        state.handOver.granting = advertised();
        confirmation.request();
        // A replica that knows of the grant stays with this node, even if all slots move away.
        confirmation.request(state.nodes().stream().filter(node -> node.primary == state.myself).toList());
        return null;
    }

    private @Nullable String refusal(OperatorRequest.GrantSlots step) {
        Node me = state.myself;
        Node target = state.node(step.target());
        if (target == null || target == me || !target.isPrimary()) {
            return "no such master to give slots to: " + step.target();
        }
        if (UnresolvedElections.isContested(target, target.configEpoch())) {
            return "the target may have been replaced";
        }
        if (!me.isPrimary() || step.slots().isEmpty() || !me.slots().containsAll(step.slots())) {
            return "these slots are not mine";
        }
        if (!state.data.mayChangeClaim() || state.failover.pausedOffset >= 0 || UnresolvedElections.isContested(me, me.configEpoch())) {
            return "this master may have been replaced";
        }
        return step.epoch() <= me.configEpoch() ? HandOvers.EPOCH_TOO_LOW : null;
    }

    void onPong(Node node, BusHeader pong) {
        if (preparation != null) {
            preparation.confirmation.onPong(node, pong);
        }
    }

    void tick() {
        if (preparation == null) {
            return;
        }
        if (state.nowMs <= preparation.deadlineMs) {
            preparation.confirmation.retry();
        } else if (preparation.requestId >= 0) {
            replyAndKeep(preparation, new Output.Answer(preparation.requestId, null, "ERR " + HandOvers.NO_MAJORITY));
        } else {
            preparation = null;
        }
    }

    private void replyAndKeep(Preparation kept, Output.Answer answer) {
        state.out.add(answer);
        // between the announcement and the grant, the source opens a connection to the target and awaits its replies
        Node target = state.node(kept.step.target());
        long distanceMs = target == null ? 0 : 4 * target.roundTrip.ms();
        preparation = new Preparation(kept.step, kept.confirmation, false, -1, state.nowMs + ANNOUNCED_MS + distanceMs);
    }

    private void refuse(Preparation refused, String reason) {
        if (refused.requestId >= 0) {
            state.out.add(new Output.Answer(refused.requestId, null, "ERR " + reason));
        }
        preparation = null;
    }

    void step() {
        if (preparation != null && preparation.requestId >= 0 && preparation.confirmation.step()) {
            onConfirmed(preparation);
        }
        if (pendingRequest >= 0 && state.out.isStored(generation)) {
            state.out.add(new Output.Answer(pendingRequest, "OK", null));
            pendingRequest = -1;
        }
        if (open != null) {
            closeIfOver(open);
        }
    }

    private void closeIfOver(OpenHandOver grant) {
        if (grant.stage() == Stage.ENDED && !state.myself.slots().intersects(grant.slots())) {
            close(true);
        } else if (grant.stage() == Stage.GRANT && isSuperseded(grant)) {
            state.notice("The grant of slots " + grant.slots() + " is over: they have a later owner");
            close(true);
        }
    }

    private void onConfirmed(Preparation confirmed) {
        OperatorRequest.GrantSlots step = confirmed.step;
        String refusal = refusal(step);
        if (refusal != null) {
            refuse(confirmed, refusal);
        } else if (confirmed.grants) {
            open = new OpenHandOver(Stage.GRANT, step.job(), step.slots(), step.target(), step.epoch());
            pendingRequest = confirmed.requestId;
            generation = state.out.nextGeneration();
            preparation = null;
            state.changedDurably();
        } else {
            replyAndKeep(confirmed, new Output.Answer(confirmed.requestId, "OK", null));
        }
    }

    /**
     * Whether every slot has an owner that was elected after this grant, or got the slot from such a node. That owner then has the data,
     * and neither this node nor the target can decide about the slots any more. A successor of the target does not count: its claim may not
     * be confirmed yet, and it will reply for itself. Neither does a predecessor of this node, which will discard its data. A slot also
     * does not count if its owner has stopped claiming it.
     */
    private boolean isSuperseded(OpenHandOver grant) {
        Node target = state.node(grant.other());
        for (int slot = grant.slots().next(0); slot >= 0; slot = grant.slots().next(slot + 1)) {
            Node owner = state.owner(slot);
            if (owner == null || state.isAbandoned(slot) || owner == state.myself || owner.configEpoch() < grant.epoch() + 2
                    || owner.isPredecessorOf(state.myself) || (target != null && owner.shard().equals(target.shard()))) {
                return false;
            }
        }
        return true;
    }

    /** A grant that could not be stored has not been sent to any other node. */
    void saveFailed() {
        if (pendingRequest >= 0) {
            state.out.add(new Output.Answer(pendingRequest, null, state.out.saveError()));
            pendingRequest = -1;
            close(false);
        }
    }

    /** Ends a grant whose slots the target has. This is announced at once, so that all nodes drop the grant. */
    void end(OpenHandOver grant) {
        stage(grant, Stage.ENDED);
        state.handOver.granting = advertised();
        messages.broadcastPong();
    }

    void stage(OpenHandOver grant, Stage stage) {
        open = new OpenHandOver(stage, grant.job(), grant.slots(), grant.other(), grant.epoch());
        state.changedDurably();
    }

    /** Drops the grant. {@code moved} says that another node owns the slots, so their keys are deleted here. */
    void close(boolean moved) {
        OpenHandOver closed = open;
        inherited.removeIf(grant -> haveComeBack(grant.slots()));
        open = inherited.poll();
        state.handOver.kept = slots();
        if (moved && closed != null) {
            state.dropKeys(closed.slots().minus(state.myself.slots()));
        }
        state.changedDurably();
    }

    /** Cancels the confirmation if it is about a grant for this job. */
    void cancel(String job) {
        if (preparation != null && preparation.step.job().equals(job)) {
            refuse(preparation, "revoked");
        }
    }

    /** Called when this node is no longer a primary. Its successor has the slots, or knows their owner. */
    void clear() {
        if (preparation != null) {
            refuse(preparation, "this node is no master any more");
        }
        if (pendingRequest >= 0) {
            state.out.add(new Output.Answer(pendingRequest, null, "ERR this node is no master any more"));
            pendingRequest = -1;
        }
        inherited.clear();
        if (open != null) {
            close(false);
        }
    }
}
