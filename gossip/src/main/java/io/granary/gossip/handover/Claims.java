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
 * This node's claims at the end of hand-overs. As the target, it claims the slots that were granted to it. As the source, it reclaims the
 * slots that the target has refused. One claim is open at a time ({@link OpenClaim}), and the others are queued.
 */
final class Claims {

    static final String UNDECIDED = "the slots are between two owners";

    private static final int MAX_PENDING = 64;

    /** A request to claim slots that arrived while another claim was open. */
    record Queued(long requestId, OperatorRequest.ClaimSlots step) {}

    private final ClusterState state;
    private final Messages messages;
    private final UnresolvedElections unresolved;
    private final RemoteGrants known;
    private final Grants grants;
    private final Imports imports;
    private final HandOverRecovery recovery;
    private final LostClaims lost;
    private final ClaimPrecondition precondition;
    private final GrantRevocation revocation;
    private final Queue<Queued> queued = new ArrayDeque<>();
    private @Nullable OpenClaim open;

    /** The IDs of the requests that wait for the end of the open claim. */
    private final List<Long> pendingRequests = new ArrayList<>();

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
        this.precondition = new ClaimPrecondition(state, imports);
        this.revocation = new GrantRevocation(state, grants, reelection);
    }

    /** The claim that is open; null if none is. */
    @Nullable OpenClaim open() {
        return open;
    }

    /** Resumes a claim, except for the slots that this node has lost while the claim was queued. */
    private void resume(OpenHandOver claim) {
        lost.add(claim);
        SlotSet left = claim.slots().and(state.myself.slots());
        if (!left.isEmpty()) {
            open(new OpenHandOver(Stage.CLAIM, claim.job(), left, claim.other(), claim.epoch()));
        }
    }

    private void open(OpenHandOver taken) {
        OpenClaim claim = new OpenClaim(state, messages, unresolved, taken, otherSide(taken.other()));
        open = claim;
        claim.begin();
    }

    /** The node with that ID, or a placeholder if it was forgotten. */
    private Node otherSide(NodeId id) {
        Node node = state.node(id);
        return node == null ? new Node(id, NodeId.randomHex(state.random), 0) : node;
    }

    private void done(long requestId) {
        state.out.afterSave(new Output.Answer(requestId, "OK", null));
    }

    // -- as the source

    /** Reclaims the slots that were granted for a job. Returns the reason for a refusal, or null. */
    @Nullable String revoke(long requestId, String job) {
        grants.cancel(job);
        OpenHandOver grant = grants.open(job);
        if (grant == null) {
            done(requestId);
            return null;
        }
        if (open != null && open.isReclaim()) {
            return await(requestId);
        }
        if (open != null || !recovery.isEmpty()) {
            return "another hand-over is open";
        }
        String refusal = revocation.refusal(grant);
        if (refusal == null && revocation.needsElection(grant)) {
            return revocation.startElection(requestId, grant, otherSide(grant.other()));
        }
        if (refusal == null) {
            pendingRequests.add(requestId);
            reclaim(grant);
        }
        return refusal;
    }

    private void reclaim(OpenHandOver grant) {
        grants.stage(grant, Stage.RECLAIM);
        state.takeConfigEpoch(grant.epoch() + 1);
        state.beginEpoch(grant.epoch() + 2);
        state.notice("Taking back slots " + grant.slots() + " in epoch " + state.myself.configEpoch());
        openReclaim(grant);
    }

    /** Claims the slots of a grant in the config epoch of this node. Also resumes that after a restart. */
    void openReclaim(OpenHandOver grant) {
        open(new OpenHandOver(Stage.RECLAIM, grant.job(), grant.slots(), grant.other(), state.myself.configEpoch()));
    }

    private void onReclaimEnded(OpenClaim.Outcome outcome) {
        if (outcome == OpenClaim.Outcome.CONFIRMED) {
            grants.close(false);
            pendingRequests.forEach(this::done);
            return;
        }
        OpenHandOver grant = grants.open();
        if (grant != null) {
            grants.stage(grant, Stage.GRANT);
        }
        pendingRequests.forEach(requestId ->
                state.out.add(new Output.Answer(requestId, null, "ERR another node has claimed the slots")));
    }

    // -- as the target

    /**
     * Claims slots that the source has granted, at once or when the open claim has ended. Returns the reason for a refusal, or
     * null.
     */
    @Nullable String claim(long requestId, OperatorRequest.ClaimSlots step) {
        if (!state.myself.isPrimary() || !state.data.mayServe()) {
            return "only a master with all of its data takes slots";
        }
        if (open != null && !open.isReclaim() && open.job().equals(step.job())) {
            return await(requestId);
        }
        boolean undecided = (open != null && open.slots().intersects(step.slots()))
                || recovery.slots().intersects(step.slots());
        // This node owns the slots through the claim or in a later epoch. The previous owner may not know yet that it has lost them.
        boolean mine = state.myself.configEpoch() >= step.epoch() && state.myself.slots().containsAll(step.slots());
        // This node may have granted the confirmed slots to another node since.
        OpenHandOver granted = grants.open();
        if (undecided || (!mine && granted != null && granted.epoch() > step.epoch() && granted.slots().intersects(step.slots()))) {
            return UNDECIDED;
        }
        if (mine) {
            done(requestId);
            return null;
        }
        String conflict = precondition.ownershipConflict(step);
        if (conflict != null && precondition.haveMovedOn(step)) {
            done(requestId);
            return null;
        }
        if (conflict != null) {
            return conflict;
        }
        if (open != null || revocation.isOpen()) {
            return open == null ? "another hand-over is open" : enqueue(requestId, step);
        }
        if (!imports.mayAnswer(step)) {
            return "this master may have been replaced by the target";
        }
        String refusal = imports.refusalToClaim(step);
        if (refusal != null) {
            state.out.afterSave(refused(requestId, refusal));
        } else {
            begin(requestId, step);
        }
        return null;
    }

    private static Output.Answer refused(long requestId, String reason) {
        return new Output.Answer(requestId, null, HandOvers.NO_CLAIM + " " + reason);
    }

    private @Nullable String enqueue(long requestId, OperatorRequest.ClaimSlots step) {
        if (queued.size() == MAX_PENDING) {
            return "another hand-over is open";
        }
        queued.add(new Queued(requestId, step));
        return null;
    }

    private void begin(long requestId, OperatorRequest.ClaimSlots step) {
        state.notice("Claiming slots " + step.slots() + " in epoch " + step.epoch());
        pendingRequests.add(requestId);
        known.add(new SlotGrant(step.source(), step.job(), state.myself.id, step.epoch(), step.slots()));
        open(new OpenHandOver(Stage.CLAIM, step.job(), step.slots(), step.source(), step.epoch()));
    }

    /** Defers the reply until the open claim ends. Returns the reason for a refusal, or null. */
    private @Nullable String await(long requestId) {
        if (pendingRequests.size() == MAX_PENDING) {
            return "too many wait for the end of this hand-over";
        }
        pendingRequests.add(requestId);
        return null;
    }

    private void onClaimEnded(String job, OpenClaim.Outcome outcome) {
        if (outcome != OpenClaim.Outcome.UNDONE) {
            imports.forget(job);
        }
        for (long requestId : pendingRequests) {
            switch (outcome) {
                // The last save already contains the new owner, so this reply does not wait for another one.
                case CONFIRMED -> state.out.addLast(new Output.Answer(requestId, "OK", null));
                case LOST -> state.out.afterSave(refused(requestId, "another node has claimed the slots"));
                default -> state.out.add(new Output.Answer(requestId, null, state.out.saveError()));
            }
        }
    }

    /** Whether this node is claiming slots for a job, or has a queued request to do so. */
    boolean isClaiming(String job) {
        return (open != null && open.job().equals(job)) || queued.stream().anyMatch(each -> each.step.job().equals(job));
    }

    // -- ticks and saves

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
     * Called after every input while this node is a primary. Returns whether a claim has ended, so that the {@link #next} one may start.
     */
    boolean step() {
        if (open == null) {
            resumeNext();
        }
        OpenClaim ended = open;
        if (ended != null && !ended.isReclaim()) {
            lost.add(ended.record());
        }
        OpenClaim.Outcome outcome = ended == null ? OpenClaim.Outcome.OPEN : ended.step();
        if (ended == null || outcome == OpenClaim.Outcome.OPEN) {
            return false;
        }
        open = null;
        ended.end(outcome);
        if (ended.isReclaim()) {
            onReclaimEnded(outcome);
        } else {
            onClaimEnded(ended.job(), outcome);
        }
        pendingRequests.clear();
        return true;
    }

    /** Resumes a claim of this node's predecessor, or reclaims slots that this node has won in an election. */
    private void resumeNext() {
        OpenHandOver next = recovery.next();
        if (next != null) {
            resume(next);
            return;
        }
        OpenHandOver grant = grants.open();
        if (recovery.isEmpty() && revocation.isDue() && grant != null) {
            pendingRequests.addAll(revocation.end());
            reclaim(grant);
        }
    }

    /** Returns the next queued request; null if there is none or another claim is open. */
    @Nullable Queued next() {
        return open == null ? queued.poll() : null;
    }

    /** Called when this node is no longer a primary. */
    void clear() {
        for (long requestId : pendingRequests) {
            state.out.add(new Output.Answer(requestId, null, "ERR this node is no master any more"));
        }
        pendingRequests.clear();
        queued.forEach(each ->
                state.out.add(new Output.Answer(each.requestId, null, "ERR this node is no master any more")));
        queued.clear();
        revocation.fail("this node is no master any more");
        open = null;
    }
}
