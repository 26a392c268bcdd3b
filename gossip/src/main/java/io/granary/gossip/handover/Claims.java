package io.granary.gossip.handover;

import io.granary.gossip.HandOvers;
import io.granary.gossip.NodeId;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.gossip.SlotGrant;
import io.granary.gossip.failover.Reelection;
import io.granary.gossip.failover.UnresolvedElections;
import io.granary.gossip.nodesfile.NodesFile.OpenHandOver;
import io.granary.gossip.nodesfile.NodesFile.OpenHandOver.Stage;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import io.granary.gossip.state.RemoteGrants;
import io.granary.slots.SlotSet;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * The claims of this node at the end of hand-overs: as the target it claims what was granted to it, and as the source it takes
 * back what the target has refused. One claim is open at a time ({@link OpenClaim}); others wait.
 */
final class Claims {

    static final String UNDECIDED = "the slots are between two owners";

    private static final int WAITING_LIMIT = 64;

    /** A request to claim slots that came while another claim was open. */
    record Waiting(long number, OperatorRequest.ClaimSlots step) {}

    private final ClusterState state;
    private final Messages messages;
    private final UnresolvedElections unresolved;
    private final RemoteGrants known;
    private final Grants grants;
    private final Imports imports;
    private final HandOverRecovery recovery;
    private final LostClaims lost;
    private final RightToClaim rightToClaim;
    private final GrantRevocation revocation;
    private final Queue<Waiting> waiting = new ArrayDeque<>();
    private @Nullable OpenClaim open;

    /** The requests that wait for the end of the open claim. */
    private final List<Long> questions = new ArrayList<>();

    Claims(
            ClusterState state,
            Messages messages,
            UnresolvedElections unresolved,
            Reelection reelection,
            RemoteGrants known,
            Grants grants,
            Imports imports,
            HandOverRecovery recovery,
            LostClaims lost) {
        this.state = state;
        this.messages = messages;
        this.unresolved = unresolved;
        this.known = known;
        this.grants = grants;
        this.imports = imports;
        this.recovery = recovery;
        this.lost = lost;
        this.rightToClaim = new RightToClaim(state, imports);
        this.revocation = new GrantRevocation(state, grants, reelection);
    }

    /** The claim that is open; null if none is. */
    @Nullable OpenClaim open() {
        return open;
    }

    /** Goes on with a claim, but not for slots that this node has lost while the claim was waiting. */
    private void resume(OpenHandOver claim) {
        lost.note(claim);
        SlotSet left = claim.slots().and(state.myself.slots());
        if (!left.isEmpty()) {
            open(new OpenHandOver(Stage.CLAIM, claim.job(), left, claim.other(), claim.epoch()), false);
        }
    }

    private void open(OpenHandOver taken, boolean back) {
        OpenClaim begun = new OpenClaim(state, messages, unresolved, taken, otherSide(taken.other()), back);
        open = begun;
        begun.begin();
    }

    /** The node with that ID, or a placeholder if it was forgotten. */
    private Node otherSide(NodeId id) {
        Node node = state.node(id);
        return node == null ? new Node(id, NodeId.randomHex(state.random), 0) : node;
    }

    private void done(long number) {
        state.out.afterSave(new Output.Answer(number, "OK", null));
    }

    // -- as the source

    /** Takes back the slots that were granted for a job. Returns the reason for a refusal, or null. */
    @Nullable String revoke(long number, String job) {
        grants.cancel(job);
        OpenHandOver grant = grants.open(job);
        if (grant == null) {
            done(number);
            return null;
        }
        if (open != null && open.isBack()) {
            return await(number);
        }
        if (open != null || !recovery.isEmpty()) {
            return "another hand-over is open";
        }
        String refusal = revocation.refusal(grant);
        if (refusal == null && revocation.mustBeElected(grant)) {
            return revocation.beElected(number, grant, otherSide(grant.other()));
        }
        if (refusal == null) {
            questions.add(number);
            reclaim(grant);
        }
        return refusal;
    }

    private void reclaim(OpenHandOver grant) {
        grants.stage(grant, Stage.RECLAIM);
        state.takeConfigEpoch(grant.epoch() + 1);
        state.beginEpoch(grant.epoch() + 2);
        state.notice("Taking back slots " + grant.slots() + " in epoch " + state.myself.configEpoch());
        takeBack(grant);
    }

    /** Claims the slots of a grant in the config epoch of this node. Also goes on with that after a restart. */
    void takeBack(OpenHandOver grant) {
        open(new OpenHandOver(Stage.RECLAIM, grant.job(), grant.slots(), grant.other(), state.myself.configEpoch()), true);
    }

    private void takenBack(OpenClaim.Outcome outcome) {
        if (outcome == OpenClaim.Outcome.CONFIRMED) {
            grants.close(false);
            questions.forEach(this::done);
            return;
        }
        OpenHandOver grant = grants.open();
        if (grant != null) {
            grants.stage(grant, Stage.GRANT);
        }
        questions.forEach(number ->
                state.out.add(new Output.Answer(number, null, "ERR another node has claimed the slots")));
    }

    // -- as the target

    /**
     * Claims slots that the source has granted, at once or when the open claim has ended. Returns the reason for a refusal, or
     * null.
     */
    @Nullable String claim(long number, OperatorRequest.ClaimSlots step) {
        if (!state.myself.isPrimary() || !state.data.mayServe()) {
            return "only a master with all of its data takes slots";
        }
        if (open != null && !open.isBack() && open.job().equals(step.job())) {
            return await(number);
        }
        boolean unsure = (open != null && open.slots().intersects(step.slots()))
                || recovery.slots().intersects(step.slots());
        // The slots are its own by the claim or in a later epoch. The former owner may not know yet that it has lost them.
        boolean mine = state.myself.configEpoch() >= step.epoch() && state.myself.slots().containsAll(step.slots());
        // This node may since have granted to another one what it was sure of.
        OpenHandOver granted = grants.open();
        if (unsure || (!mine && granted != null && granted.epoch() > step.epoch() && granted.slots().intersects(step.slots()))) {
            return UNDECIDED;
        }
        if (mine) {
            done(number);
            return null;
        }
        String otherwise = rightToClaim.ownedOtherwise(step);
        if (otherwise != null && rightToClaim.hasGoneOn(step)) {
            done(number);
            return null;
        }
        if (otherwise != null) {
            return otherwise;
        }
        if (open != null || revocation.isOpen()) {
            return open == null ? "another hand-over is open" : wait(number, step);
        }
        if (!imports.mayAnswer(step)) {
            return "this master may have been replaced by the target";
        }
        String refusal = imports.refusalToClaim(step);
        if (refusal != null) {
            state.out.afterSave(refused(number, refusal));
        } else {
            begin(number, step);
        }
        return null;
    }

    private static Output.Answer refused(long number, String reason) {
        return new Output.Answer(number, null, HandOvers.NO_CLAIM + " " + reason);
    }

    private @Nullable String wait(long number, OperatorRequest.ClaimSlots step) {
        if (waiting.size() == WAITING_LIMIT) {
            return "another hand-over is open";
        }
        waiting.add(new Waiting(number, step));
        return null;
    }

    private void begin(long number, OperatorRequest.ClaimSlots step) {
        state.notice("Claiming slots " + step.slots() + " in epoch " + step.epoch());
        questions.add(number);
        known.note(new SlotGrant(step.source(), step.job(), state.myself.id, step.epoch(), step.slots()));
        open(new OpenHandOver(Stage.CLAIM, step.job(), step.slots(), step.source(), step.epoch()), false);
    }

    /** The request is answered when the open claim ends. Returns the reason for a refusal, or null. */
    private @Nullable String await(long number) {
        if (questions.size() == WAITING_LIMIT) {
            return "too many wait for the end of this hand-over";
        }
        questions.add(number);
        return null;
    }

    private void taken(String job, OpenClaim.Outcome outcome) {
        if (outcome != OpenClaim.Outcome.UNDONE) {
            imports.forget(job);
        }
        for (long number : questions) {
            switch (outcome) {
                // The last save already contains the new owner, so this reply does not wait for another one.
                case CONFIRMED -> state.out.addLast(new Output.Answer(number, "OK", null));
                case LOST -> state.out.afterSave(refused(number, "another node has claimed the slots"));
                default -> state.out.add(new Output.Answer(number, null, state.out.saveError()));
            }
        }
    }

    /** Whether this node is claiming slots for a job, or has a waiting request to do so. */
    boolean isClaiming(String job) {
        return (open != null && open.job().equals(job)) || waiting.stream().anyMatch(each -> each.step.job().equals(job));
    }

    // -- as time goes by

    void saveFailed() {
        if (open != null) {
            open.saveFailed();
        }
    }

    void tick() {
        if (open != null) {
            open.tick();
        }
    }

    /**
     * To be called after every input while this node is a primary. Returns whether a claim has ended, so that the {@link #next}
     * one may begin.
     */
    boolean step() {
        if (open == null) {
            goOn();
        }
        OpenClaim ended = open;
        if (ended != null && !ended.isBack()) {
            lost.note(ended.record());
        }
        OpenClaim.Outcome outcome = ended == null ? OpenClaim.Outcome.OPEN : ended.step();
        if (ended == null || outcome == OpenClaim.Outcome.OPEN) {
            return false;
        }
        open = null;
        ended.end(outcome);
        if (ended.isBack()) {
            takenBack(outcome);
        } else {
            taken(ended.job(), outcome);
        }
        questions.clear();
        return true;
    }

    /** Continues with a claim of this node's predecessor, or takes back slots that this node has won in an election. */
    private void goOn() {
        OpenHandOver next = recovery.next();
        if (next != null) {
            resume(next);
            return;
        }
        OpenHandOver grant = grants.open();
        if (recovery.isEmpty() && revocation.isDue() && grant != null) {
            questions.addAll(revocation.end());
            reclaim(grant);
        }
    }

    /** Returns the next waiting request; null if there is none or another claim is open. */
    @Nullable Waiting next() {
        return open == null ? waiting.poll() : null;
    }

    /** This node is no primary any more. */
    void clear() {
        for (long number : questions) {
            state.out.add(new Output.Answer(number, null, "ERR this node is no master any more"));
        }
        questions.clear();
        waiting.forEach(each ->
                state.out.add(new Output.Answer(each.number, null, "ERR this node is no master any more")));
        waiting.clear();
        revocation.fail("this node is no master any more");
        open = null;
    }
}
