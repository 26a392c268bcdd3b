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
 * A claim at the end of a hand-over, to whose slots this node may not write yet: the target takes them, or the source reclaims them.
 *
 * <p>The claim is stored first. It is then announced to this node's replicas, so that none can be elected without knowing it, and then to
 * all nodes. Two conditions make the claim safe: a majority has it on disk ({@link QuorumConfirmation}), and no election is unresolved that
 * another node could have won with these slots. No other node can then get them without this node's consent. That is stored, too, before
 * the first write. Until then, the epoch of the claim must not change: a greater one would override the claim of a legitimately elected
 * replica of the other side. Only a {@code Reelection} may change it.
 *
 * <p>A claim that takes the last slots of a voter is confirmed twice. First a majority sends this node all decisions, and then a majority
 * of the remaining voters stores them ({@code KnownOwners}). Otherwise a decision could be lost with the voters that have stored it.
 */
final class OpenClaim {

    private enum Stage { STORING, ANNOUNCING_TO_REPLICAS, ANNOUNCING_TO_ALL, ENDING }

    /** The state of a claim. */
    enum Outcome {
        OPEN,
        /** This node owns the slots, and writes may start. */
        CONFIRMED,
        /** Another node has them. */
        LOST,
        /** The claim could not be stored, and no other node knows of it. */
        UNDONE
    }

    private final ClusterState state;
    private final Messages messages;
    private final UnresolvedElections unresolved;
    private final String job;
    private final Node counterpart;
    private final long epoch;
    private final boolean reclaiming;
    private SlotSet slots;
    private Stage stage = Stage.STORING;
    private long generation;
    private @Nullable QuorumConfirmation confirmation;
    private boolean failed;

    /** Whether {@link #confirmation} is the second one, which started after a majority had sent this node its known owners. */
    private boolean secondRound;

    /**
     * @param open has the stage RECLAIM if this node is the source, and reclaims the slots
     * @param counterpart the other side, which has the slots unless this claim succeeds
     */
    OpenClaim(ClusterState state, Messages messages, UnresolvedElections unresolved, OpenHandOver open, Node counterpart) {
        this.state = state;
        this.messages = messages;
        this.unresolved = unresolved;
        this.job = open.job();
        this.slots = open.slots();
        this.epoch = open.epoch();
        this.counterpart = counterpart;
        this.reclaiming = open.stage() == OpenHandOver.Stage.RECLAIM;
        this.generation = state.out.nextGeneration();
    }

    /**
     * Makes this node the owner of the slots, which is announced once it is stored. Slots that this node already owns stay in its messages,
     * because a voter would interpret a message without them as a withdrawal of the claim.
     */
    void begin() {
        state.handOver.unannounced = slots.minus(state.myself.slots());
        state.assign(slots, state.myself);
        state.changedDurably();
    }

    String job() {
        return job;
    }

    SlotSet slots() {
        return slots;
    }

    Node counterpart() {
        return counterpart;
    }

    boolean isReclaim() {
        return reclaiming;
    }

    /** The form in which the claim is stored; null once a majority has confirmed it. */
    @Nullable OpenHandOver stored() {
        return stage == Stage.ENDING ? null : record();
    }

    OpenHandOver record() {
        return new OpenHandOver(OpenHandOver.Stage.CLAIM, job, slots, counterpart.id, state.myself.configEpoch());
    }

    void onPong(Node node, BusHeader pong) {
        if (confirmation != null) {
            confirmation.onPong(node, pong);
        }
    }

    void saveFailed() {
        failed = stage == Stage.STORING && !reclaiming && !state.handOver.unannounced.isEmpty();
    }

    void tick() {
        if (confirmation != null) {
            request(confirmation);
        }
    }

    Outcome step() {
        // A target continues without a slot that an operator has given to another node: it may have the only copy of the rest.
        slots = reclaiming ? slots : slots.and(state.myself.slots());
        if (slots.isEmpty() || !state.myself.slots().containsAll(slots)) {
            return Outcome.LOST;
        }
        if (failed) {
            return Outcome.UNDONE;
        }
        if (stage == Stage.STORING && state.out.isStored(generation)) {
            announce(Stage.ANNOUNCING_TO_REPLICAS, true);
        }
        if (stage == Stage.ANNOUNCING_TO_REPLICAS && confirmation != null
                && replicas().stream().allMatch(confirmation::isConfirmedBy)) {
            QuorumConfirmation round = announce(Stage.ANNOUNCING_TO_ALL, false);
            messages.broadcastClaims();
            request(round);
        }
        if (removesVoter() && !secondRound && (isStoredByMajority(formerOwners()) || isStoredByMajority(activeOwners()))) {
            secondRound = true;
            announce(Stage.ANNOUNCING_TO_ALL, false);
        }
        if (stage == Stage.ANNOUNCING_TO_ALL && confirmation != null && !needsSecondRound() && isSafe(confirmation)) {
            stage = Stage.ENDING;
            confirmation = null;
            generation = state.out.nextGeneration();
            state.changedDurably();
        }
        return stage == Stage.ENDING && state.out.isStored(generation) ? Outcome.CONFIRMED : Outcome.OPEN;
    }

    private QuorumConfirmation announce(Stage next, boolean onlyReplicas) {
        stage = next;
        state.handOver.announcedToReplicas = onlyReplicas;
        state.handOver.unannounced = onlyReplicas ? state.handOver.unannounced : SlotSet.EMPTY;
        QuorumConfirmation round = new QuorumConfirmation(state, messages, 0);
        confirmation = round;
        request(round);
        return round;
    }

    private void request(QuorumConfirmation round) {
        round.request(replicas());
        if (stage == Stage.ANNOUNCING_TO_ALL) {
            round.request(state.voters.all(formerOwners()));
        }
    }

    private List<Node> replicas() {
        return state.nodes().stream().filter(node -> node.primary == state.myself && !node.isFailing()).toList();
    }

    /** The primaries that had slots before this claim. If they are the voters, a majority of them can elect a replica of the other side. */
    private List<Node> formerOwners() {
        List<Node> voters = new ArrayList<>();
        for (Node node : state.nodes()) {
            boolean gotFirst = node == state.myself && node.slotCount() == slots.size();
            boolean gaveLast = node == counterpart && node.isPrimary() && !reclaiming;
            if (gotFirst ? reclaiming : node.ownsSlots() || gaveLast) {
                voters.add(node);
            }
        }
        return voters;
    }

    /**
     * See {@link OwnHandOver#abstains}. Two voters may gain further ones without abstention: each majority of up to four nodes includes one
     * of them.
     */
    boolean hasUnconfirmedVoterChange() {
        return changesVoters() && formerOwners().size() >= (removesVoter() ? 2 : 3)
                && (needsSecondRound() || !isStoredByMajority(activeOwners()));
    }

    boolean changesVoters() {
        return stage != Stage.ENDING && state.voters.list().countsOwners()
                && (removesVoter() || (!reclaiming && state.myself.slotCount() == slots.size()));
    }

    private boolean removesVoter() {
        return state.voters.list().countsOwners() && !reclaiming && counterpart.isPrimary() && !counterpart.ownsSlots();
    }

    private boolean needsSecondRound() {
        return removesVoter() && !(secondRound && isStoredByMajority(state.owners()));
    }

    /** Other nodes that abstain cannot confirm on behalf of the previous voters. */
    private List<Node> activeOwners() {
        return formerOwners().stream().filter(voter -> !voter.abstains).toList();
    }

    private boolean isStoredByMajority(List<Node> voters) {
        return stage == Stage.ANNOUNCING_TO_ALL && confirmation != null && confirmation.isStoredByMajority(voters);
    }

    private boolean isSafe(QuorumConfirmation round) {
        Node me = state.myself;
        // the epoch is a later one if this node was re-elected
        return me.configEpoch() >= epoch
                && state.storedConfigEpoch == me.configEpoch()
                && !UnresolvedElections.isContested(me, me.configEpoch())
                && state.data.mayChangeClaim()
                && !unresolved.mayHaveUnknownSuccessor(counterpart)
                && !unresolved.mayHideWinner(counterpart, me.configEpoch())
                // otherwise several new voters could confirm each other, unknown to most of the previous voters
                && !hasUnconfirmedVoterChange()
                && round.step(formerOwners());
    }

    /** Ends the claim with any outcome. */
    void end(Outcome outcome) {
        state.handOver.unannounced = SlotSet.EMPTY;
        state.handOver.announcedToReplicas = false;
        if (outcome == Outcome.UNDONE) {
            state.assign(slots, counterpart);
        }
        state.changedDurably();
    }
}
