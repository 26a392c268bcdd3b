package io.granary.gossip.handover;

import io.granary.gossip.BusHeader;
import io.granary.gossip.HandOvers;
import io.granary.gossip.NodeId;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.gossip.failover.EpochBump;
import io.granary.gossip.failover.OwnRole;
import io.granary.gossip.failover.Reelection;
import io.granary.gossip.failover.UnresolvedElections;
import io.granary.gossip.nodesfile.NodesFile.OpenHandOver;
import io.granary.gossip.nodesfile.NodesFile.OpenHandOver.Stage;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import io.granary.gossip.state.OwnHandOver;
import io.granary.gossip.state.RemoteGrants;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The protocol that transfers the ownership of slots, whose data has been copied, from one primary to another. At no time do two owners
 * write to them.
 *
 * <p>PROBLEM. Two nodes must switch their roles for the slots atomically, and either may stall, be partitioned, crash or be replaced at any
 * moment. If the source continues too long, its last writes are missing at the target. If the target starts too early, a replica of the
 * source that knows nothing of the hand-over takes the slots back, without the target's writes.
 *
 * <p>STEPS. (1) The target announces the config epoch E in which it will claim the slots ({@link Imports}); E is greater than the source's.
 * (2) The source ensures that none of its replicas has been elected, and that a later election gets at least epoch E + 2. (3) The source
 * stores its <em>grant</em> and accepts no more writes to these slots ({@link Grants}). (4) The target <em>claims</em> them in E. It writes
 * to them when a majority has the claim on disk and no election in the source's shard is unresolved ({@link OpenClaim}). (5) The source
 * keeps the keys until it learns that.
 *
 * <p>COMMIT POINT. When a majority has confirmed the claim, the slots belong to the target's shard for good. Each later election has a
 * voter that knows the claim. This voter refuses a replica of the source that requests the slots, and assigns them to a replica of the
 * target. No primary of the target's shard refuses the slots after that, whatever data it has. Until the source receives a refusal, it only
 * repeats its request, even after a restart. After a refusal, the claim can no longer reach a majority. The source then reclaims the slots
 * in E + 1, and writes when a majority has confirmed that. A successor of either side has at least epoch E + 2 ({@link HandOverRecovery}).
 *
 * <p>INVARIANT. Until a majority has confirmed the claim, neither side takes another epoch, which could override the claim of a
 * legitimately elected node.
 */
public final class HandOver {

    private final ClusterState state;
    private final OwnRole role;
    private final UnresolvedElections unresolved;
    private final EpochBump epochBump;
    private final RemoteGrants known;
    private final Grants grants;
    private final Imports imports;
    private final HandOverRecovery recovery;
    private final LostClaims lost;
    private final Claims claims;

    public HandOver(
            ClusterState state,
            Messages messages,
            OwnRole role,
            UnresolvedElections unresolved,
            EpochBump epochBump,
            Reelection reelection,
            RemoteGrants known) {
        this.state = state;
        this.unresolved = unresolved;
        this.role = role;
        this.epochBump = epochBump;
        this.known = known;
        this.grants = new Grants(state, messages);
        this.imports = new Imports(state, epochBump);
        this.recovery = new HandOverRecovery(state, known, grants);
        this.lost = new LostClaims(state, known);
        this.claims = new Claims(state, messages, unresolved, reelection, known, grants, imports, recovery, lost);
    }

    /** Restores the hand-overs that an earlier process has left open. Called when the nodes and their slots have been restored. */
    public void restore(List<OpenHandOver> stored) {
        for (OpenHandOver open : stored) {
            if (!state.myself.isPrimary()) {
                continue;
            }
            switch (open.stage()) {
                case IMPORT -> imports.restore(open);
                case GRANT, ENDED -> grants.restore(open);
                case RECLAIM -> {
                    grants.restore(open);
                    claims.openReclaim(open);
                }
                case CLAIM -> recovery.restore(open);
            }
        }
        updateSharedState();
    }

    public List<OpenHandOver> stored() {
        List<OpenHandOver> stored = new ArrayList<>(imports.stored());
        stored.addAll(recovery.stored());
        stored.addAll(lost.stored());
        OpenClaim claim = claims.open();
        OpenHandOver taken = claim == null ? null : claim.stored();
        boolean reclaiming = claim != null && claim.isReclaim();
        if (grants.open() != null && !(reclaiming && taken == null)) {
            stored.add(grants.open());
        }
        stored.addAll(grants.inherited());
        if (taken != null && !reclaiming) {
            stored.add(taken);
        }
        return stored;
    }

    public HandOvers view() {
        OpenHandOver granted = grants.undecided();
        List<HandOvers.Import> importing = imports.view();
        SlotSet unsettled = unsettled();
        if (unsettled.isEmpty() && importing.isEmpty()) {
            return HandOvers.NONE;
        }
        List<HandOvers.Grant> given = granted == null
                ? List.of()
                : List.of(new HandOvers.Grant(granted.job(), granted.slots(), granted.other(), granted.epoch()));
        return new HandOvers(given, importing, frozen(), grants.slots().plus(unsettled.minus(state.myself.slots())));
    }

    /** The slots of this primary's hand-overs that may still go to either side. */
    private SlotSet unsettled() {
        SlotSet open = claims.open() == null ? grants.slots() : grants.slots().plus(claims.open().slots());
        return open.plus(recovery.slots()).plus(lost.slots());
    }

    /** The slots whose hand-over prevents this primary from taking other slots, or would if this replica took over. */
    public SlotSet undecided() {
        return state.myself.isReplica() ? known.grantedByMyShard() : frozen().plus(grants.slots());
    }

    private SlotSet frozen() {
        return unsettled().and(state.myself.slots());
    }

    /** Whether a hand-over of this node's slots is open, so that no other one may begin. */
    private boolean isOpen() {
        return grants.open() != null || claims.open() != null || !recovery.isEmpty();
    }

    public void onRequest(long requestId, OperatorRequest.HandOverStep step) {
        String refusal = !NodeId.isValid(step.job()) ? "not the name of a job: " + step.job() : null;
        // An import may end without a save: a node that finds it after a restart only removes its keys again.
        if (refusal == null && state.out.failure() != null && !(step instanceof OperatorRequest.ForgetImport)) {
            state.out.add(new Output.Answer(requestId, null, state.out.saveError()));
            return;
        }
        if (refusal == null) {
            refusal = switch (step) {
                case OperatorRequest.PrepareClaim prepare -> imports.prepare(requestId, prepare);
                case OperatorRequest.AnnounceGrant announced when frozen().intersects(announced.grant().slots()) -> Claims.UNDECIDED;
                case OperatorRequest.GrantSlots grant when frozen().intersects(grant.slots()) -> Claims.UNDECIDED;
                case OperatorRequest.AnnounceGrant announced -> grants.announce(requestId, announced.grant());
                case OperatorRequest.GrantSlots grant -> grants.grant(requestId, grant);
                case OperatorRequest.RevokeGrant revoke -> claims.revoke(requestId, revoke.job());
                case OperatorRequest.EndGrant end -> end(requestId, end.job());
                case OperatorRequest.ClaimSlots taken -> claims.claim(requestId, taken);
                case OperatorRequest.ForgetImport forget -> forget(requestId, forget.job());
            };
        }
        if (refusal != null) {
            state.out.add(new Output.Answer(requestId, null, "ERR " + refusal));
        }
    }

    private @Nullable String end(long requestId, String job) {
        OpenHandOver grant = grants.open(job);
        if (grant != null && grant.stage() == Stage.RECLAIM) {
            return "the slots are being taken back";
        }
        if (grant != null) {
            grants.end(grant);
        }
        state.out.afterSave(new Output.Answer(requestId, "OK", null));
        return null;
    }

    private @Nullable String forget(long requestId, String job) {
        if (claims.isClaiming(job)) {
            return "the slots are being claimed";
        }
        imports.forget(job);
        Output.Answer ok = new Output.Answer(requestId, "OK", null);
        if (state.out.failure() == null) {
            state.out.afterSave(ok);
        } else {
            state.out.addLast(ok);
        }
        return null;
    }

    /** Handles the reply to {@link Messages#requestConfirmation}. */
    public void onPong(Node node, BusHeader pong) {
        grants.onPong(node, pong);
        epochBump.onPong(node, pong);
        if (claims.open() != null) {
            claims.open().onPong(node, pong);
        }
    }

    /**
     * Whether this node agrees with all claims in a ping: the sender is a primary, is not contested, and owns exactly these
     * slots.
     */
    public boolean agrees(Node sender, BusHeader ping) {
        boolean same = ping.isPrimary()
                && sender.configEpoch() == ping.configEpoch()
                && sender.slots().minus(state.abandoned()).equals(ping.slots())
                && state.out.failure() == null;
        return same && (confirmsAsReplica(sender)
                || (!ping.requireStamp().behind() && !UnresolvedElections.isContested(sender, ping.configEpoch())
                        && unresolved.mayVoteOrPledge()
                        && state.data.mayVote()));
    }

    /** Whether the reply only informs the sender that its replica knows a claim. That of a named voter also counts for a majority. */
    public boolean confirmsAsReplica(Node sender) {
        return sender == state.myself.primary && !state.voters.names(state.myself);
    }

    /** Handles a new version of the voter list. If the slot owners start to vote, a target may have to abstain before its next reply. */
    public void votersChanged() {
        updateSharedState();
    }

    public void saveFailed() {
        grants.saveFailed();
        claims.saveFailed();
    }

    public void tick() {
        grants.tick();
        imports.tick();
        epochBump.tick();
        claims.tick();
    }

    /** Advances the hand-overs. Called after every input. */
    public void step() {
        if (state.myself.isReplica()) {
            clear();
        } else {
            recovery.step();
            grants.step();
            // The same replies may permit a grant and a new config epoch. The grant comes first, and then the epoch must not change.
            updateSharedState();
            epochBump.step();
            imports.step();
            if (claims.step()) {
                claimNext();
            }
            SlotSet ended = lost.takeEnded();
            updateSharedState();
            state.dropKeys(ended);
            followSuccessor();
        }
        updateSharedState();
    }

    private void claimNext() {
        for (Claims.Queued next = claims.next(); next != null; next = claims.next()) {
            onRequest(next.requestId(), next.step());
        }
    }

    /** A primary that has given its last slot away remains a primary until its migrations have ended. Then it follows the new owner. */
    private void followSuccessor() {
        boolean needed = !state.handOver.kept.isEmpty() || imports.expectsSlots() || state.open.mayHaveKeys() || state.data.isRecovering();
        Node successor = needed ? null : state.handOver.emptiedBy;
        if (successor != null) {
            state.handOver.emptiedBy = null;
            if (state.myself.slotCount() == 0 && successor.isPrimary() && state.node(successor.id) == successor) {
                role.followSuccessor(successor);
            }
        }
    }

    private void clear() {
        if (state.voters.names(state.myself)) {
            // this node has counted itself for its grants, and still votes
            grants.advertised().forEach(known::add);
        }
        grants.clear();
        imports.clear();
        epochBump.cancel();
        claims.clear();
        recovery.clear();
        lost.clear();
        state.handOver.emptiedBy = null;
        state.handOver.unannounced = SlotSet.EMPTY;
        state.handOver.announcedToReplicas = false;
    }

    /** Updates the state that other components read ({@link OwnHandOver}). */
    private void updateSharedState() {
        OpenClaim claim = claims.open();
        SlotSet arriving = known.grantedToMyShard();
        state.handOver.epochPinned = isOpen();
        state.handOver.imports = imports.expectsSlots();
        state.handOver.awaitsGrant = imports.awaitsGrant();
        state.handOver.granting = grants.advertised();
        state.handOver.claimed = claim == null ? arriving : claim.slots().plus(arriving);
        state.handOver.counterpart = claim == null ? null : claim.counterpart();
        state.handOver.changesVoters = claim != null && claim.changesVoters();
        state.handOver.abstains = claim != null && claim.hasUnconfirmedVoterChange();
        // A replica also keeps the keys of slots that its primary has granted, because it may be elected and continue the
        // grant.
        state.handOver.kept = state.myself.isReplica() ? known.grantedByMyShard() : unsettled();
    }
}
