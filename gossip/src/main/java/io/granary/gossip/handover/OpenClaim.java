package io.granary.gossip.handover;

import io.granary.gossip.BusHeader;
import io.granary.gossip.failover.QuorumConfirmation;
import io.granary.gossip.failover.UnresolvedElections;
import io.granary.gossip.nodesfile.NodesFile.OpenHandOver;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import io.granary.gossip.state.OwnHandOver;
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
 * one it would beat the claim of a replica of the other side that was elected rightfully. Only a {@code Reelection} may change it.
 *
 * <p>A claim that takes the last slots of a voter is confirmed once more. A majority tells this node all decisions, and then most
 * remaining voters store them ({@code KnownOwners}). Otherwise a decision could leave the cluster with the voters that have stored it.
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
    private final String job;
    private final Node rival;
    private final long epoch;
    private final boolean back;
    private SlotSet slots;
    private Stage stage = Stage.STORING;
    private long generation;
    private @Nullable QuorumConfirmation confirmation;
    private boolean failed;

    /** Whether {@link #confirmation} began when a majority had told this node the owners that it knows. */
    private boolean passesOn;

    /**
     * @param rival the other side, which has the slots unless this claim succeeds
     * @param back whether this node is the source, and takes the slots back
     */
    OpenClaim(ClusterState state, Messages messages, UnresolvedElections unresolved, OpenHandOver open, Node rival, boolean back) {
        this.state = state;
        this.messages = messages;
        this.unresolved = unresolved;
        this.job = open.job();
        this.slots = open.slots();
        this.epoch = open.epoch();
        this.rival = rival;
        this.back = back;
        this.generation = state.out.nextGeneration();
    }

    /**
     * Makes this node the owner of the slots. Other nodes are told when that is stored. Slots that this node owns already stay in its
     * messages, because a voter would take a message without them for the end of the claim.
     */
    void begin() {
        state.handOver.untold = slots.minus(state.myself.slots());
        state.assign(slots, state.myself);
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
        return stage == Stage.ENDING ? null : record();
    }

    OpenHandOver record() {
        return new OpenHandOver(OpenHandOver.Stage.CLAIM, job, slots, rival.id, state.myself.configEpoch());
    }

    void answered(Node node, BusHeader pong) {
        if (confirmation != null) {
            confirmation.answered(node, pong);
        }
    }

    void saveFailed() {
        failed = stage == Stage.STORING && !back && !state.handOver.untold.isEmpty();
    }

    void tick() {
        if (confirmation != null) {
            ask(confirmation);
        }
    }

    Outcome step() {
        // A target goes on without a slot that an operator has given to another node: it may have the only copy of the rest.
        slots = back ? slots : slots.and(state.myself.slots());
        if (slots.isEmpty() || !state.myself.slots().containsAll(slots)) {
            return Outcome.LOST;
        }
        if (failed) {
            return Outcome.UNDONE;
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
        if (removesVoter() && !passesOn && (isStoredByMajority(formerOwners()) || isStoredByMajority(activeOwners()))) {
            passesOn = true;
            tell(Stage.TELLING_ALL, false);
        }
        if (stage == Stage.TELLING_ALL && confirmation != null && !mustPassOn() && isSafe(confirmation)) {
            stage = Stage.ENDING;
            confirmation = null;
            generation = state.out.nextGeneration();
            state.changedDurably();
        }
        return stage == Stage.ENDING && state.out.isStored(generation) ? Outcome.CONFIRMED : Outcome.OPEN;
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
            question.ask(state.voters.all(formerOwners()));
        }
    }

    private List<Node> replicas() {
        return state.nodes().stream().filter(node -> node.primary == state.myself && !node.isFailing()).toList();
    }

    /** The primaries that had slots before this claim. If they vote, a majority of them can elect a replica of the other side. */
    private List<Node> formerOwners() {
        List<Node> voters = new ArrayList<>();
        for (Node node : state.nodes()) {
            boolean gotFirst = node == state.myself && node.slotCount() == slots.size();
            boolean gaveLast = node == rival && node.isPrimary() && !back;
            if (gotFirst ? back : node.ownsSlots() || gaveLast) {
                voters.add(node);
            }
        }
        return voters;
    }

    /**
     * See {@link OwnHandOver#abstains}. Two voters may get further ones without this: each majority of up to four nodes includes one of
     * them.
     */
    boolean changesVotersUnheard() {
        return changesVoters() && formerOwners().size() >= (removesVoter() ? 2 : 3)
                && (mustPassOn() || !isStoredByMajority(activeOwners()));
    }

    boolean changesVoters() {
        return stage != Stage.ENDING && state.voters.list().countsOwners()
                && (removesVoter() || (!back && state.myself.slotCount() == slots.size()));
    }

    private boolean removesVoter() {
        return state.voters.list().countsOwners() && !back && rival.isPrimary() && !rival.ownsSlots();
    }

    private boolean mustPassOn() {
        return removesVoter() && !(passesOn && isStoredByMajority(state.owners()));
    }

    /** Other nodes that abstain cannot speak for the former voters. */
    private List<Node> activeOwners() {
        return formerOwners().stream().filter(voter -> !voter.abstains).toList();
    }

    private boolean isStoredByMajority(List<Node> voters) {
        return stage == Stage.TELLING_ALL && confirmation != null && confirmation.isStoredByMajority(voters);
    }

    private boolean isSafe(QuorumConfirmation question) {
        Node me = state.myself;
        // the epoch is a later one if this node was elected anew
        return me.configEpoch() >= epoch
                && state.storedConfigEpoch == me.configEpoch()
                && !UnresolvedElections.bars(me, me.configEpoch())
                && state.data.mayChangeClaim()
                && !unresolved.isOpenOver(rival)
                && !unresolved.mayHideWinner(rival, me.configEpoch())
                // otherwise several new voters could confirm each other, unknown to most former voters
                && !changesVotersUnheard()
                && question.step(formerOwners());
    }

    /** Ends the claim with any outcome. */
    void end(Outcome outcome) {
        state.handOver.untold = SlotSet.EMPTY;
        state.handOver.toldReplicas = false;
        if (outcome == Outcome.UNDONE) {
            state.assign(slots, rival);
        }
        state.changedDurably();
    }
}
