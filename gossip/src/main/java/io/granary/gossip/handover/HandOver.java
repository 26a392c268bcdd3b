package io.granary.gossip.handover;

import io.granary.gossip.BusHeader;
import io.granary.gossip.HandOvers;
import io.granary.gossip.NodeId;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.gossip.failover.HigherEpoch;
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
 * How slots whose data has been copied go from one primary to another. At no time do two owners write to them.
 *
 * <p>THE DANGER. Two nodes must change their roles for the slots at the same moment, and either of them may stall, be cut off,
 * die or be replaced at any moment before. If the source continues too long, its last writes are missing at the target. If the
 * target begins too early, a replica of the source that knows nothing of the hand-over takes the slots back, without the
 * target's writes.
 *
 * <p>THE STEPS. (1) The target says in which config epoch E it will claim the slots ({@link Imports}); E is greater than
 * the source's. (2) The source makes sure that no replica of it has been elected, and that a later election gets at least
 * the epoch E + 2. (3) The source stores its grant and takes no more writes to these slots ({@link Grants}). (4) The target
 * claims them in E. It writes to them when a majority has the claim on disk and no election of a replica of the source is
 * open ({@link OpenClaim}). (5) The source keeps the keys until it hears that.
 *
 * <p>THE DECISION. When a majority has confirmed the claim, the slots belong to the target's shard for good. Each later election has a
 * voter that knows the claim. This voter refuses a replica of the source that asks for the slots, and gives them to a replica of the
 * target. So no primary of the target's shard says no after that, whatever data it has. Until the source hears a no, it only asks, also
 * after a restart. After a no, the claim can reach no majority. The source then claims the slots itself in E + 1, and writes when a
 * majority knows. A successor of either side has at least the epoch E + 2 ({@link HandOverRecovery}).
 *
 * <p>WHAT MUST NOT CHANGE. Until a majority knows, neither side takes another epoch: it could beat the claim of a node that
 * was elected rightfully.
 */
public final class HandOver {

    private final ClusterState state;
    private final OwnRole role;
    private final UnresolvedElections unresolved;
    private final HigherEpoch higher;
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
            HigherEpoch higher,
            Reelection reelection,
            RemoteGrants known) {
        this.state = state;
        this.unresolved = unresolved;
        this.role = role;
        this.higher = higher;
        this.known = known;
        this.grants = new Grants(state, messages);
        this.imports = new Imports(state, higher);
        this.recovery = new HandOverRecovery(state, known, grants);
        this.lost = new LostClaims(state, known);
        this.claims = new Claims(state, messages, unresolved, reelection, known, grants, imports, recovery, lost);
    }

    /** Restores the hand-overs that an earlier process has left open. To be called when the nodes and their slots are known. */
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
                    claims.takeBack(open);
                }
                case CLAIM -> recovery.restore(open);
            }
        }
        bind();
    }

    public List<OpenHandOver> stored() {
        List<OpenHandOver> stored = new ArrayList<>(imports.stored());
        stored.addAll(recovery.stored());
        stored.addAll(lost.stored());
        OpenClaim claim = claims.open();
        OpenHandOver taken = claim == null ? null : claim.stored();
        boolean back = claim != null && claim.isBack();
        if (grants.open() != null && !(back && taken == null)) {
            stored.add(grants.open());
        }
        stored.addAll(grants.inherited());
        if (taken != null && !back) {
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

    /** The slots whose hand-over keeps this primary from taking other slots, or would do so if this replica took over. */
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

    public void asked(long number, OperatorRequest.HandOverStep step) {
        String refusal = !NodeId.isValid(step.job()) ? "not the name of a job: " + step.job() : null;
        // An import may end without a save: a node that finds it after a restart only removes its keys again.
        if (refusal == null && state.out.failure() != null && !(step instanceof OperatorRequest.ForgetImport)) {
            state.out.add(new Output.Answer(number, null, state.out.saveError()));
            return;
        }
        if (refusal == null) {
            refusal = switch (step) {
                case OperatorRequest.PrepareClaim prepare -> imports.prepare(number, prepare);
                case OperatorRequest.AnnounceGrant announced when frozen().intersects(announced.grant().slots()) -> Claims.UNDECIDED;
                case OperatorRequest.GrantSlots grant when frozen().intersects(grant.slots()) -> Claims.UNDECIDED;
                case OperatorRequest.AnnounceGrant announced -> grants.announce(number, announced.grant());
                case OperatorRequest.GrantSlots grant -> grants.grant(number, grant);
                case OperatorRequest.RevokeGrant revoke -> claims.revoke(number, revoke.job());
                case OperatorRequest.EndGrant end -> end(number, end.job());
                case OperatorRequest.ClaimSlots taken -> claims.claim(number, taken);
                case OperatorRequest.ForgetImport forget -> forget(number, forget.job());
            };
        }
        if (refusal != null) {
            state.out.add(new Output.Answer(number, null, "ERR " + refusal));
        }
    }

    private @Nullable String end(long number, String job) {
        OpenHandOver grant = grants.open(job);
        if (grant != null && grant.stage() == Stage.RECLAIM) {
            return "the slots are being taken back";
        }
        if (grant != null) {
            grants.end(grant);
        }
        state.out.afterSave(new Output.Answer(number, "OK", null));
        return null;
    }

    private @Nullable String forget(long number, String job) {
        if (claims.isClaiming(job)) {
            return "the slots are being claimed";
        }
        imports.forget(job);
        Output.Answer ok = new Output.Answer(number, "OK", null);
        if (state.out.failure() == null) {
            state.out.afterSave(ok);
        } else {
            state.out.addLast(ok);
        }
        return null;
    }

    /** A node has answered {@link Messages#askForConfirmation}. */
    public void answered(Node node, BusHeader pong) {
        grants.answered(node, pong);
        higher.answered(node, pong);
        if (claims.open() != null) {
            claims.open().answered(node, pong);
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
                || (!ping.requireStamp().behind() && !UnresolvedElections.bars(sender, ping.configEpoch()) && unresolved.mayGiveWord()
                        && state.data.mayVote()));
    }

    /** Whether the answer only tells the sender that its replica knows a claim. That of a named voter counts for a majority, too. */
    public boolean confirmsAsReplica(Node sender) {
        return sender == state.myself.primary && !state.voters.names(state.myself);
    }

    /** The list of voters has another version. If the owners begin to vote, a target may have to abstain before its next answer. */
    public void votersChanged() {
        bind();
    }

    public void saveFailed() {
        grants.saveFailed();
        claims.saveFailed();
    }

    public void tick() {
        grants.tick();
        imports.tick();
        higher.tick();
        claims.tick();
    }

    /** To be called after every input: does what is due. */
    public void step() {
        if (state.myself.isReplica()) {
            clear();
        } else {
            recovery.step();
            grants.step();
            // The same answers may permit a grant and a new config epoch. The grant comes first, and then the epoch must not
            // change.
            bind();
            higher.step();
            imports.step();
            if (claims.step()) {
                claimNext();
            }
            SlotSet ended = lost.takeEnded();
            bind();
            state.dropKeys(ended);
            followSuccessor();
        }
        bind();
    }

    private void claimNext() {
        for (Claims.Waiting next = claims.next(); next != null; next = claims.next()) {
            asked(next.number(), next.step());
        }
    }

    /**
     * A primary that has given its last slot away remains a primary until its moves are over. Then it follows the new owner.
     */
    private void followSuccessor() {
        boolean needed = !state.handOver.kept.isEmpty() || imports.expectsSlots() || state.open.mayHaveKeys() || state.data.recalls();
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
            grants.told().forEach(known::note);
        }
        grants.clear();
        imports.clear();
        higher.forget();
        claims.clear();
        recovery.clear();
        lost.clear();
        state.handOver.emptiedBy = null;
        state.handOver.untold = SlotSet.EMPTY;
        state.handOver.toldReplicas = false;
    }

    /** Updates what the other parts know about hand-overs ({@link OwnHandOver}). */
    private void bind() {
        OpenClaim claim = claims.open();
        SlotSet arriving = known.grantedToMyShard();
        state.handOver.epochBound = isOpen();
        state.handOver.imports = imports.expectsSlots();
        state.handOver.awaitsGrant = imports.awaitsGrant();
        state.handOver.granting = grants.told();
        state.handOver.claimed = claim == null ? arriving : claim.slots().plus(arriving);
        state.handOver.rival = claim == null ? null : claim.rival();
        state.handOver.changesVoters = claim != null && claim.changesVoters();
        state.handOver.abstains = claim != null && claim.changesVotersUnheard();
        // A replica also keeps the keys of slots that its primary has granted, because it may be elected and continue the
        // grant.
        state.handOver.kept = state.myself.isReplica() ? known.grantedByMyShard() : unsettled();
    }
}
