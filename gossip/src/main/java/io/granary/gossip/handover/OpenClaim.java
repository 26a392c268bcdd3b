package io.granary.gossip.handover;

import io.granary.gossip.BusHeader;
import io.granary.gossip.failover.QuorumConfirmation;
import io.granary.gossip.failover.UnresolvedElections;
import io.granary.gossip.nodesfile.NodesFile.OpenHandOver;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import io.granary.gossip.state.RemoteGrants;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Slots that this node has claimed at the end of a hand-over and may not write to yet: the target takes them, or the source
 * takes them back.
 *
 * <p>The claim is stored first. Then this node's replicas are told, so that none can be elected that does not know of it,
 * and then all nodes. Two conditions make the claim safe: a majority has it on disk ({@link QuorumConfirmation}), and no
 * election is open that another node could have won with these slots. Then no other node can get them without this node's
 * consent. That is stored, too, before the first write. Until then the epoch of the claim must not change: with a greater
 * one it would beat the claim of a replica of the other side that was elected rightfully.
 */
final class OpenClaim {

    private enum Stage { STORING, TELLING_REPLICAS, TELLING_ALL, ENDING }

    /** The state of a claim. */
    enum Outcome {
        OPEN,
        /** The slots are this node's, and writes may begin. */
        CONFIRMED,
        /** Another node has them. */
        LOST,
        /** The claim could not be stored, and no other node has heard of it. */
        UNDONE
    }

    private final ClusterState state;
    private final Messages messages;
    private final UnresolvedElections unresolved;
    private final RemoteGrants known;
    private final String job;
    private final SlotSet slots;
    private final Node rival;
    private final long epoch;
    private final boolean back;
    private final boolean restored;
    private Stage stage = Stage.STORING;
    private long generation;
    private @Nullable QuorumConfirmation confirmation;
    private boolean declined;
    private boolean failed;

    /**
     * @param rival the other side, which has the slots unless this claim succeeds
     * @param back whether this node is the source, and takes the slots back
     * @param restored whether the claim is from before a restart
     */
    OpenClaim(
            ClusterState state,
            Messages messages,
            UnresolvedElections unresolved,
            RemoteGrants known,
            OpenHandOver open,
            Node rival,
            boolean back,
            boolean restored) {
        this.state = state;
        this.messages = messages;
        this.unresolved = unresolved;
        this.known = known;
        this.job = open.job();
        this.slots = open.slots();
        this.epoch = open.epoch();
        this.rival = rival;
        this.back = back;
        this.restored = restored;
        this.generation = restored ? 0 : state.out.nextGeneration();
    }

    /**
     * Makes this node the owner of the slots. Other nodes are told later, except about slots that this node has already claimed
     * in its messages.
     */
    void begin() {
        SlotSet told = restored ? SlotSet.EMPTY : state.myself.slots().minus(state.handOver.untold);
        state.assign(slots, state.myself);
        state.handOver.untold = slots.minus(told);
        state.changedDurably();
    }

    String job() {
        return job;
    }

    SlotSet slots() {
        return slots;
    }

    Node rival() {
        return rival;
    }

    boolean isBack() {
        return back;
    }

    /** The form in which the claim is stored; null once a majority has confirmed it. */
    @Nullable OpenHandOver stored() {
        return stage == Stage.ENDING ? null : new OpenHandOver(OpenHandOver.Stage.CLAIM, job, slots, rival.id, state.myself.configEpoch);
    }

    /**
     * Whether this target wants to leave the slots to another node, because it has restarted without their data. It waits as
     * long as another node has the data and may ask for the slots. Until then it tells no node about its claim, because a
     * replica that knew of the claim would not have the data either.
     *
     * <p>A source without a grant never asks. The successor of a target may have inherited its claim just after the source had got
     * its answer and deleted the keys.
     */
    boolean isUnwanted() {
        boolean sourceMayAsk = state.node(rival.id) == rival && rival.isPrimary() && !known.hasHeard(rival);
        return !back && restored && state.data.hollow && (sourceMayAsk || known.isOpen(job));
    }

    /** Gives the claim up: the source has the data, and takes the slots back. */
    void decline() {
        declined = true;
        state.changedDurably();
    }

    void answered(Node node, BusHeader pong) {
        if (confirmation != null) {
            confirmation.answered(node, pong);
        }
    }

    void saveFailed() {
        failed = stage == Stage.STORING && !back;
    }

    void tick() {
        if (confirmation != null) {
            ask(confirmation);
        }
    }

    Outcome step() {
        if (!state.myself.slots().containsAll(slots)) {
            return Outcome.LOST;
        }
        if (failed) {
            return Outcome.UNDONE;
        }
        if (declined) {
            return Outcome.LOST;
        }
        if (isUnwanted()) {
            hide();
            return Outcome.OPEN;
        }
        if (stage == Stage.STORING && state.out.isStored(generation)) {
            tell(Stage.TELLING_REPLICAS, true);
        }
        if (stage == Stage.TELLING_REPLICAS && confirmation != null
                && replicas().stream().allMatch(confirmation::isGivenBy)) {
            QuorumConfirmation asked = tell(Stage.TELLING_ALL, false);
            messages.broadcastClaims();
            ask(asked);
        }
        if (stage == Stage.TELLING_ALL && confirmation != null && isSafe(confirmation)) {
            stage = Stage.ENDING;
            confirmation = null;
            generation = state.out.nextGeneration();
            state.changedDurably();
        }
        return stage == Stage.ENDING && state.out.isStored(generation) ? Outcome.CONFIRMED : Outcome.OPEN;
    }

    private void hide() {
        stage = Stage.STORING;
        confirmation = null;
        state.handOver.toldReplicas = false;
        state.handOver.untold = slots;
    }

    private QuorumConfirmation tell(Stage next, boolean onlyReplicas) {
        stage = next;
        state.handOver.toldReplicas = onlyReplicas;
        state.handOver.untold = onlyReplicas ? state.handOver.untold : SlotSet.EMPTY;
        QuorumConfirmation question = new QuorumConfirmation(state, messages, 0);
        confirmation = question;
        ask(question);
        return question;
    }

    private void ask(QuorumConfirmation question) {
        question.ask(replicas());
        if (stage == Stage.TELLING_ALL) {
            question.ask(voters());
        }
    }

    private List<Node> replicas() {
        return state.nodes().stream().filter(node -> node.primary == state.myself && !node.isFailing()).toList();
    }

    /** The primaries that had a vote before this claim: a majority of them can elect a replica of the other side. */
    private List<Node> voters() {
        List<Node> voters = new ArrayList<>();
        for (Node node : state.nodes()) {
            boolean gotFirst = node == state.myself && node.slotCount() == slots.size();
            boolean gaveLast = node == rival && node.isPrimary() && !back;
            if (gotFirst ? back : node.isVoter() || gaveLast) {
                voters.add(node);
            }
        }
        return voters;
    }

    private boolean isSafe(QuorumConfirmation question) {
        Node me = state.myself;
        // the epoch is a later one if this node was elected anew
        return me.configEpoch >= epoch
                && state.storedConfigEpoch == me.configEpoch
                && !UnresolvedElections.bars(me, me.configEpoch)
                && !state.data.behind
                && !unresolved.isOpenOver(rival)
                && question.isGivenByMajority(voters());
    }

    /** Ends the claim with any outcome. If the claim has failed, the target gives up the remaining slots. */
    void end(Outcome outcome) {
        state.handOver.untold = SlotSet.EMPTY;
        state.handOver.toldReplicas = false;
        if (!back && outcome == Outcome.UNDONE) {
            state.assign(slots, rival);
        } else if (!back && outcome == Outcome.LOST) {
            SlotSet left = slots.and(state.myself.slots());
            state.release(left);
            state.dropKeys(left);
        }
        state.changedDurably();
    }
}
