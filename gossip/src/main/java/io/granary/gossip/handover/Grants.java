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
 * The slots that this primary has granted to another, one grant at a time.
 *
 * <p>Before it grants, it asks a majority ({@link QuorumConfirmation}) whether they have voted for a replica of this node.
 * The question carries a current epoch that is two greater than the one in which the target will claim. So a node that is
 * elected later gets an epoch greater than that of the claim. It is also greater than the one in between, in which this
 * node takes the slots back if it must. So a replica of either side that was elected meanwhile always wins, and has all
 * data. The question takes a round trip and a sync. If the grant is announced, this is done before writes have to wait.
 *
 * <p>A request gets an error if the majority is late, but the question stays open for a while. The next request for the same grant
 * continues it with the answers so far. So slow voters only delay a grant.
 */
public final class Grants {

    private static final long TIMEOUT_MS = 1000;

    /** The question ends when no request has waited for it for this time. */
    static final long ANNOUNCED_MS = 2000;

    /**
     * The question to the voters before a grant. {@code grants} says whether the grant follows at once, and {@code number} is
     * the operator's request that waits for it, or -1.
     */
    private record Asking(OperatorRequest.GrantSlots step, QuorumConfirmation confirmation, boolean grants, long number, long untilMs) {}

    private final ClusterState state;
    private final Messages messages;
    private @Nullable Asking asking;
    private @Nullable OpenHandOver open;

    /** A successor may inherit several grants, because a voter may not know that one is over. They become the open one in turn. */
    private final Deque<OpenHandOver> inherited = new ArrayDeque<>();

    /** The save that holds the grant, and the operator's request that waits for it, or -1. */
    private long generation;

    private long waiting = -1;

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

    /** All slots of a grant change their owner together. If a successor has only some, they have come back, and the grant is over. */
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

    /** The grants that other nodes are told about: the undecided ones, or the one about which this node has asked the voters. */
    List<SlotGrant> told() {
        NodeId me = state.myself.id;
        if (open == null) {
            return asking == null ? List.of()
                    : List.of(new SlotGrant(me, asking.step.job(), asking.step.target(), asking.step.epoch(), asking.step.slots()));
        }
        List<SlotGrant> told = new ArrayList<>();
        for (OpenHandOver grant : inherited) {
            told.add(new SlotGrant(me, grant.job(), grant.other(), grant.epoch(), grant.slots()));
        }
        if (open.stage() != Stage.ENDED) {
            told.add(new SlotGrant(me, open.job(), open.other(), open.epoch(), open.slots()));
        }
        return told;
    }

    /** Asks the voters in advance about a grant that will follow in a moment. Returns the reason for a refusal, or null. */
    @Nullable String announce(long number, OperatorRequest.GrantSlots step) {
        return ask(number, step, false);
    }

    /** Begins to grant slots. Returns the reason for a refusal, or null. */
    @Nullable String grant(long number, OperatorRequest.GrantSlots step) {
        return ask(number, step, true);
    }

    /**
     * Whether this is the announced grant. It compares only two fields: writes wait meanwhile, and the first comparison of
     * whole records takes milliseconds.
     */
    private static boolean isAnnounced(Asking asking, OperatorRequest.GrantSlots step) {
        return asking.step.epoch() == step.epoch() && asking.step.job().equals(step.job());
    }

    private @Nullable String ask(long number, OperatorRequest.GrantSlots step, boolean grants) {
        if (asking != null && asking.number < 0) {
            if (isAnnounced(asking, step)) {
                asking = new Asking(step, asking.confirmation, grants, number, state.nowMs + TIMEOUT_MS);
                return null;
            }
            asking = null;
        }
        String refusal = asking != null || open != null ? HandOvers.OTHER_IS_OPEN : refusal(step);
        if (refusal != null) {
            return refusal;
        }
        state.learnCurrentEpoch(step.epoch() + 2);
        state.changed();
        QuorumConfirmation confirmation = new QuorumConfirmation(state, messages, step.epoch() + 2);
        asking = new Asking(step, confirmation, grants, number, state.nowMs + TIMEOUT_MS);
        state.handOver.granting = told();
        confirmation.ask();
        // A replica that knows of the grant stays with this node, even if all slots go.
        confirmation.ask(state.nodes().stream().filter(node -> node.primary == state.myself).toList());
        return null;
    }

    private @Nullable String refusal(OperatorRequest.GrantSlots step) {
        Node me = state.myself;
        Node target = state.node(step.target());
        if (target == null || target == me || !target.isPrimary()) {
            return "no such master to give slots to: " + step.target();
        }
        if (UnresolvedElections.bars(target, target.configEpoch())) {
            return "the target may have been replaced";
        }
        if (!me.isPrimary() || step.slots().isEmpty() || !me.slots().containsAll(step.slots())) {
            return "these slots are not mine";
        }
        if (!state.data.mayChangeClaim() || state.failover.pausedOffset >= 0 || UnresolvedElections.bars(me, me.configEpoch())) {
            return "this master may have been replaced";
        }
        return step.epoch() <= me.configEpoch() ? HandOvers.EPOCH_TOO_LOW : null;
    }

    void answered(Node node, BusHeader pong) {
        if (asking != null) {
            asking.confirmation.answered(node, pong);
        }
    }

    void tick() {
        if (asking == null) {
            return;
        }
        if (state.nowMs <= asking.untilMs) {
            asking.confirmation.remind();
        } else if (asking.number >= 0) {
            answerAndKeep(asking, new Output.Answer(asking.number, null, "ERR " + HandOvers.NO_MAJORITY));
        } else {
            asking = null;
        }
    }

    private void answerAndKeep(Asking kept, Output.Answer answer) {
        state.out.add(answer);
        asking = new Asking(kept.step, kept.confirmation, false, -1, state.nowMs + ANNOUNCED_MS);
    }

    private void refuse(Asking refused, String reason) {
        if (refused.number >= 0) {
            state.out.add(new Output.Answer(refused.number, null, "ERR " + reason));
        }
        asking = null;
    }

    void step() {
        if (asking != null && asking.number >= 0 && asking.confirmation.step()) {
            agreed(asking);
        }
        if (waiting >= 0 && state.out.isStored(generation)) {
            state.out.add(new Output.Answer(waiting, "OK", null));
            waiting = -1;
        }
        if (open != null) {
            closeIfOver(open);
        }
    }

    private void closeIfOver(OpenHandOver grant) {
        if (grant.stage() == Stage.ENDED && !state.myself.slots().intersects(grant.slots())) {
            close(true);
        } else if (grant.stage() == Stage.GRANT && hasPassed(grant)) {
            state.notice("The grant of slots " + grant.slots() + " is over: they have a later owner");
            close(true);
        }
    }

    private void agreed(Asking agreed) {
        OperatorRequest.GrantSlots step = agreed.step;
        String refusal = refusal(step);
        if (refusal != null) {
            refuse(agreed, refusal);
        } else if (agreed.grants) {
            open = new OpenHandOver(Stage.GRANT, step.job(), step.slots(), step.target(), step.epoch());
            waiting = agreed.number;
            generation = state.out.nextGeneration();
            asking = null;
            state.changedDurably();
        } else {
            answerAndKeep(agreed, new Output.Answer(agreed.number, "OK", null));
        }
    }

    /**
     * Whether every slot has an owner that was elected after this grant, or got the slot from such a node. Then that owner has
     * the data, and neither this node nor the target can decide about the slots any more. A successor of the target does not
     * count. Its claim may not be confirmed yet, and it will answer for itself. Neither does a predecessor of this node, which
     * will give up its data. A slot also does not count if its owner has stopped claiming it.
     */
    private boolean hasPassed(OpenHandOver grant) {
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

    /** A grant that could not be stored was told to no other node. */
    void saveFailed() {
        if (waiting >= 0) {
            state.out.add(new Output.Answer(waiting, null, state.out.saveError()));
            waiting = -1;
            close(false);
        }
    }

    /** The target has the slots. All nodes are told at once, so that they forget the grant. */
    void end(OpenHandOver grant) {
        stage(grant, Stage.ENDED);
        state.handOver.granting = told();
        messages.broadcastPong();
    }

    void stage(OpenHandOver grant, Stage stage) {
        open = new OpenHandOver(stage, grant.job(), grant.slots(), grant.other(), grant.epoch());
        state.changedDurably();
    }

    /** Forgets the grant. {@code away} says that another node owns the slots, so their keys are deleted here. */
    void close(boolean away) {
        OpenHandOver closed = open;
        inherited.removeIf(grant -> haveComeBack(grant.slots()));
        open = inherited.poll();
        state.handOver.kept = slots();
        if (away && closed != null) {
            state.dropKeys(closed.slots().minus(state.myself.slots()));
        }
        state.changedDurably();
    }

    /** Stops asking the voters if the question is about a grant for this job. */
    void cancel(String job) {
        if (asking != null && asking.step.job().equals(job)) {
            refuse(asking, "revoked");
        }
    }

    /** This node is no longer a primary. Its successor has the slots, or knows their owner. */
    void clear() {
        if (asking != null) {
            refuse(asking, "this node is no master any more");
        }
        if (waiting >= 0) {
            state.out.add(new Output.Answer(waiting, null, "ERR this node is no master any more"));
            waiting = -1;
        }
        inherited.clear();
        if (open != null) {
            close(false);
        }
    }
}
