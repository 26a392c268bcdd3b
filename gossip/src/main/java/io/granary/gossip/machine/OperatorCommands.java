package io.granary.gossip.machine;

import io.granary.gossip.NodeId;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.gossip.failover.Epochs;
import io.granary.gossip.failover.FailoverCommands;
import io.granary.gossip.failover.QuorumConfirmation;
import io.granary.gossip.insync.InSyncSets;
import io.granary.gossip.members.FailureDetector;
import io.granary.gossip.members.Links;
import io.granary.gossip.members.Membership;
import io.granary.gossip.ownership.IgnoredClaims;
import io.granary.gossip.ownership.SlotMoves;
import io.granary.gossip.state.Blacklist;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import io.granary.gossip.voters.VoterChange;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Executes the CLUSTER commands of operators, with the replies and errors of Redis. */
final class OperatorCommands {

    /** The result of a request: the reply or the error, and whether the reply waits until the change is on disk. */
    private record Outcome(@Nullable String text, @Nullable String error, boolean waits) {

        Outcome(@Nullable String text, @Nullable String error) {
            this(text, error, error == null);
        }
    }

    /** A SETSLOT NODE, or its dry run, that waits for the voters. */
    private record Claim(long requestId, OperatorRequest request, OperatorRequest.SetSlot set, long deadlineMs) {}

    private static final long MAJORITY_TIMEOUT_MS = 5000;
    private static final String HAND_OVER_OPEN = "Slots of this node are changing hands, please " + Output.Answer.TRY_AGAIN;
    private static final String NO_MAJORITY = "No majority of masters has answered, please " + Output.Answer.TRY_AGAIN;
    private static final Outcome OK = new Outcome("OK", null);
    private static final Outcome KNOWN = new Outcome("OK", null, false);

    private final ClusterState state;
    private final Links links;
    private final Messages messages;
    private final Membership membership;
    private final FailureDetector failures;
    private final Epochs epochs;
    private final FailoverCommands failovers;
    private final Blacklist blacklist;
    private final IgnoredClaims ignoredClaims;
    private final SlotMoves moves;
    private final VoterChange voters;
    private final InSyncSets inSync;
    private final List<Claim> claims = new ArrayList<>();

    OperatorCommands(
            ClusterState state,
            Links links,
            Messages messages,
            Membership membership,
            FailureDetector failures,
            Epochs epochs,
            FailoverCommands failovers,
            Blacklist blacklist,
            IgnoredClaims ignoredClaims,
            SlotMoves moves,
            VoterChange voters,
            InSyncSets inSync) {
        this.state = state;
        this.links = links;
        this.messages = messages;
        this.membership = membership;
        this.failures = failures;
        this.epochs = epochs;
        this.failovers = failovers;
        this.blacklist = blacklist;
        this.ignoredClaims = ignoredClaims;
        this.moves = moves;
        this.voters = voters;
        this.inSync = inSync;
    }

    void onRequest(long requestId, OperatorRequest request) {
        OperatorRequest effective = request instanceof OperatorRequest.Rehearse dryRun ? dryRun.request() : request;
        if (effective instanceof OperatorRequest.SetSlot set && moves.needsMajority(set)) {
            claims.add(new Claim(requestId, request, set, state.nowMs + MAJORITY_TIMEOUT_MS + QuorumConfirmation.distanceMs(state)));
        } else {
            answer(requestId, request, attempt(request));
        }
    }

    /** Called after every input. */
    void step() {
        claims.removeIf(claim -> {
            Outcome outcome = state.nowMs > claim.deadlineMs ? error(NO_MAJORITY) : proceed(claim);
            if (outcome != null) {
                answer(claim.requestId, claim.request, outcome);
            }
            return outcome != null;
        });
    }

    /** Returns null while the claim waits. If the source's shard wins the slot back meanwhile, this node claims it again. */
    private @Nullable Outcome proceed(Claim claim) {
        if (moves.needsMajority(claim.set) && moves.awaitEpoch(claim.set.slot())) {
            return null;
        }
        Outcome outcome = attempt(claim.request);
        if (outcome.error != null || claim.request instanceof OperatorRequest.Rehearse) {
            return outcome;
        }
        return moves.awaitMajority(claim.set.slot()) ? null : OK;
    }

    /** Refuses a change at once while the nodes file cannot be saved. */
    private Outcome attempt(OperatorRequest request) {
        if (isStored(request) && state.out.failure() != null && !(request instanceof OperatorRequest.FromPrimary)) {
            return new Outcome(null, state.out.saveError());
        }
        return state.handOver.epochPinned && changesOwnSlots(request) ? error(HAND_OVER_OPEN) : outcome(request);
    }

    private static boolean isStored(OperatorRequest request) {
        return !(request instanceof OperatorRequest.CountFailureReports || request instanceof OperatorRequest.Rehearse
                || request instanceof OperatorRequest.StrayKeys);
    }

    /** Replies to a change only when it is on disk. */
    private void answer(long requestId, OperatorRequest request, Outcome outcome) {
        Output.Answer answer = new Output.Answer(requestId, outcome.text, outcome.error);
        if (isStored(request) && outcome.waits) {
            state.out.afterSave(answer);
        } else {
            state.out.add(answer);
        }
    }

    private static boolean changesOwnSlots(OperatorRequest request) {
        return (request instanceof OperatorRequest.Rehearse(OperatorRequest.SetSlot checked) && changesOwnSlots(checked))
                || request instanceof OperatorRequest.DelSlots
                || request instanceof OperatorRequest.FlushSlots
                || request instanceof OperatorRequest.SetSlotNode
                || request instanceof OperatorRequest.Replicate
                || request instanceof OperatorRequest.ReplicateNoOne
                || request instanceof OperatorRequest.Reset;
    }

    private Outcome outcome(OperatorRequest request) {
        return switch (request) {
            case OperatorRequest.Meet meet -> meet(meet);
            case OperatorRequest.AddSlots add -> addSlots(add.slots());
            case OperatorRequest.DelSlots del -> delSlots(del.slots());
            case OperatorRequest.FlushSlots _ -> flushSlots();
            case OperatorRequest.Forget forget -> forget(forget.id());
            case OperatorRequest.SetConfigEpoch set -> setConfigEpoch(set.epoch());
            case OperatorRequest.BumpEpoch _ ->
                new Outcome((epochs.bump() ? "BUMPED " : "STILL ") + state.myself.configEpoch(), null);
            case OperatorRequest.Reset reset -> reset(reset.hard());
            case OperatorRequest.SaveConfig _ -> saved();
            case OperatorRequest.CountFailureReports count -> countFailureReports(count.id());
            case OperatorRequest.Replicate command -> done(failovers.replicate(command));
            case OperatorRequest.ReplicateNoOne _ -> replicateNoOne();
            case OperatorRequest.Failover command -> done(failovers.failover(command.kind()));
            case OperatorRequest.SetSlot set -> setSlot(set);
            case OperatorRequest.Rehearse(OperatorRequest.SetSlot checked) -> done(moves.refusal(checked));
            case OperatorRequest.FromPrimary(OperatorRequest.SetSlot replicated) -> fromPrimary(replicated);
            case OperatorRequest.AnnounceClaim(int slot) -> {
                moves.announceClaim(slot);
                yield saved();
            }
            case OperatorRequest.StrayKeys(SlotSet slots) -> {
                state.open.stray = slots;
                yield OK;
            }
            case OperatorRequest.HandOverStep _, OperatorRequest.SetVoters _ -> throw new IllegalArgumentException(request + " takes time");
        };
    }

    private static Outcome error(String text) {
        return new Outcome(null, "ERR " + text);
    }

    private static Outcome done(@Nullable String refusal) {
        return refusal == null ? OK : error(refusal);
    }

    private Outcome saved() {
        state.changedDurably();
        return OK;
    }

    private Outcome meet(OperatorRequest.Meet meet) {
        return membership.meet(meet.ip(), meet.port(), meet.busPort(), meet.expected())
                ? OK
                : error("Invalid node address specified: " + meet.ip() + ":" + meet.port());
    }

    private Outcome addSlots(int[] slots) {
        if (state.myself.witness) {
            return done(state.myself.refusalOfData());
        }
        if (state.myself.isReplica()) {
            return error("Please use ADDSLOTS only with masters.");
        }
        BitSet seen = new BitSet(Slot.COUNT);
        for (int slot : slots) {
            if (state.owner(slot) != null) {
                return error("Slot " + slot + " is already busy");
            }
            if (seen.get(slot)) {
                return error("Slot " + slot + " specified multiple times");
            }
            seen.set(slot);
        }
        if (ignoredClaims.intersects(seen) && state.handOver.epochPinned) {
            return error(HAND_OVER_OPEN);
        }
        for (int slot : slots) {
            state.open.importing.remove(slot);
        }
        state.assign(SlotSet.of(slots), state.myself);
        if (ignoredClaims.intersects(seen)) {
            epochs.bump();
            ignoredClaims.settled(seen);
        }
        return saved();
    }

    private Outcome delSlots(int[] slots) {
        BitSet seen = new BitSet(Slot.COUNT);
        for (int slot : slots) {
            if (state.owner(slot) == null) {
                return error("Slot " + slot + " is already unassigned");
            }
            if (seen.get(slot)) {
                return error("Slot " + slot + " specified multiple times");
            }
            seen.set(slot);
        }
        moves.unassigned(SlotSet.of(slots));
        ignoredClaims.deleted(seen);
        state.release(SlotSet.of(slots));
        return saved();
    }

    private Outcome flushSlots() {
        state.release(state.myself.slots());
        return saved();
    }

    private Outcome forget(String id) {
        Node node = state.node(id);
        if (node == null) {
            // Gossip may have removed the node a moment ago.
            return NodeId.isValid(id) && blacklist.contains(new NodeId(id)) ? OK : error("Unknown node " + id);
        }
        if (node == state.myself) {
            return error("I tried hard but I can't forget myself...");
        }
        if (node == state.myself.primary) {
            return error("Can't forget my master!");
        }
        if (state.settings.replicas().writeQuorum() && (node.ownsSlots() || state.data.isBehind())) {
            state.warning("CLUSTER FORGET discards the acknowledged writes that only node " + node + " has");
        }
        blacklist.add(node.id);
        membership.remove(node);
        return saved();
    }

    private Outcome setConfigEpoch(long epoch) {
        if (state.nodes().size() > 1) {
            return error("The user can assign a config epoch only when the node does not know any other node.");
        }
        if (state.myself.configEpoch() != 0) {
            return error("Node config epoch is already non-zero");
        }
        state.takeConfigEpoch(epoch);
        state.notice("configEpoch set to " + epoch + " via CLUSTER SET-CONFIG-EPOCH");
        return saved();
    }

    private Outcome reset(boolean hard) {
        boolean replica = failovers.leaveShard();
        for (Node node : state.copyOfNodes()) {
            if (node != state.myself) {
                membership.remove(node);
            }
        }
        SlotSet all = SlotSet.ALL;
        state.release(all);
        if (replica) {
            state.dropKeys(all);
        }
        state.open.clear();
        blacklist.clear();
        ignoredClaims.clear();
        // under its old ID, this node would vote without a record of its decisions
        boolean named = state.voters.names(state.myself);
        voters.reset();
        inSync.reset();
        if (hard || named) {
            state.resetEpochs();
            state.notice("configEpoch set to 0 via CLUSTER RESET HARD");
            state.rename(state.myself, NodeId.random(state.random));
            state.myself.shard(NodeId.randomHex(state.random));
            state.notice("Node hard reset, now I'm " + state.myself.id);
            // Peers associate their inbound connections with the old ID.
            links.closeInbound();
        }
        return saved();
    }

    private Outcome replicateNoOne() {
        if (!failovers.leaveShard()) {
            return KNOWN;
        }
        state.notice("Stop replication and turning myself into empty primary.");
        state.dropKeys(SlotSet.ALL);
        state.open.clear();
        messages.broadcastPong();
        state.changedDurably();
        return new Outcome(OperatorRequest.ReplicateNoOne.LEFT, null);
    }

    private Outcome countFailureReports(String id) {
        Node node = state.node(id);
        return node == null ? error("Unknown node " + id) : new Outcome(Integer.toString(failures.reports(node)), null);
    }

    private Outcome setSlot(OperatorRequest.SetSlot request) {
        String refusal = moves.refusal(request);
        if (refusal != null) {
            return error(refusal);
        }
        if (moves.isKnown(request)) {
            // The first request may still wait for its save. Only the claim of another node does not depend on this disk.
            return request instanceof OperatorRequest.SetSlotNode set && state.node(set.owner()) != state.myself ? KNOWN : OK;
        }
        moves.apply(request);
        if (!(request instanceof OperatorRequest.Reopen)) {
            ignoredClaims.settled(request.slot());
        }
        return OK;
    }

    private Outcome fromPrimary(OperatorRequest.SetSlot request) {
        if (state.myself.isReplica()) {
            if (request instanceof OperatorRequest.SetSlotMigrating(_, String target) && NodeId.isValid(target)) {
                membership.addMigrationTarget(new NodeId(target));
            }
            moves.fromPrimary(request);
        }
        return OK;
    }
}
