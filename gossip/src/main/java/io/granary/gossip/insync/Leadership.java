package io.granary.gossip.insync;

import static io.granary.gossip.ReplicationStatus.NO_EPOCH;

import io.granary.gossip.BusHeader;
import io.granary.gossip.InSyncRecord;
import io.granary.gossip.InSyncState;
import io.granary.gossip.LogPosition;
import io.granary.gossip.Output;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.failover.EpochBump;
import io.granary.gossip.failover.QuorumConfirmation;
import io.granary.gossip.failover.UnresolvedElections;
import io.granary.gossip.insync.LeadershipState.Round;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import io.granary.gossip.state.RecoveryState.NodesFileState;
import org.jspecify.annotations.Nullable;

/**
 * The term of this primary, and the protocol by which the voters store its in-sync records. {@link LeadershipState} has the
 * states and their transitions.
 *
 * <p>TERMS. One process writes the log and the records of a term. The term of an elected primary is the epoch of its election. A restarted
 * primary needs a new term, because a replica may have entries of the old term that the primary has lost. So does a primary whose record is
 * void or superseded. It reserves an epoch: a majority confirms that it was not replaced, and that each later election has a greater epoch.
 * Its config epoch follows later, because it must not change during a hand-over of slots.
 *
 * <p>CONFIG EPOCHS AS FENCING TOKENS. Redis and Valkey confirm a record without storing it. But every voter refuses a candidate with an old
 * config epoch. Beside them, the primary therefore takes a new config epoch before it has the voters store a record.
 */
final class Leadership {

    /** A fence may void a term as soon as it is reserved. */
    private static final long RESERVATION_BACKOFF_MS = 500;

    private final ClusterState state;
    private final Messages messages;
    private final EpochBump epochBump;
    private final LeadershipState own = new LeadershipState();

    /** How many ticks have found the log in an earlier term than that of this primary. */
    private int earlierTicks;
    private long nextReservationMs;

    Leadership(ClusterState state, Messages messages, EpochBump epochBump) {
        this.state = state;
        this.messages = messages;
        this.epochBump = epochBump;
    }

    /** Called when this node has restarted from a nodes file. */
    void restored() {
        own.stopFounding();
    }

    InSyncState.Mandate mandate() {
        if (!leads() || !state.settings.replicas().writeQuorum()) {
            return InSyncState.Mandate.NONE;
        }
        return new InSyncState.Mandate(true, isLoading() ? NO_EPOCH : own.term(), own.stored(), state.failover.forced);
    }

    /** Whether this node is a primary that has all writes that any record protects. */
    boolean isComplete() {
        return leads() && (own.stored() != null || state.records.own() == null);
    }

    private boolean leads() {
        return state.myself.isPrimary() && !state.data.isInDoubt() && state.data.nodesFile() == NodesFileState.TRUSTED;
    }

    private boolean isLoading() {
        return state.data.replication().log().loading() || state.data.replication().equals(ReplicationStatus.NONE);
    }

    void proposed(InSyncRecord record) {
        if (!record.shard().equals(own.shard())) {
            return;
        }
        if (record.term() != own.term()) {
            own.noteRecord();
        } else if (record.supersedes(own.latest())) {
            own.propose(record);
        } else {
            // the write quorum has restarted, and a version must not have two records
            enterTerm(NO_EPOCH);
        }
    }

    void onConfirmation(Node node, BusHeader pong) {
        Round round = own.round();
        // the previous voters may not know of a node that abstains, and may elect without it
        if (round != null && !pong.has(BusHeader.ABSTAINS)) {
            round.confirmation().onPong(node, pong);
        }
    }

    void tick() {
        Round round = own.round();
        if (round != null) {
            state.keepTicking();
            round.confirmation().retry();
        }
        if (!state.settings.replicas().writeQuorum() && (own.isFounder() || own.hasTerm()) && needsRecord()) {
            // a node that is down when the write quorum is enabled returns with a fence above the current terms
            own.stopFounding();
            enterTerm(NO_EPOCH);
        }
        // A winner that was still loading its files continues their history. The first tick may just have preceded the promotion.
        LogPosition position = state.data.position();
        if (own.isRecording() && !isLoading() && !position.isEmpty() && position.term() < own.term()) {
            state.keepTicking();
            earlierTicks++;
            if (earlierTicks == 2) {
                state.out.add(new Output.Reelected(own.term()));
            }
        }
        if (state.failover.forced && (own.stored() != null || state.myself.isReplica() || !state.settings.replicas().writeQuorum())
                && !hasFailingMember()) {
            state.failover.forced = false;
        }
    }

    private boolean hasFailingMember() {
        InSyncRecord record = state.records.own();
        return record != null && state.nodes().stream().anyMatch(node -> node.isFailing() && record.members().contains(node.id));
    }

    /** Called after every input. */
    void step() {
        followRole();
        if (!leads()) {
            return;
        }
        InSyncRecord record = state.records.own();
        if (record != null) {
            own.noteRecord();
        }
        if (!state.settings.replicas().writeQuorum()) {
            close(record);
        } else {
            useRecords();
        }
    }

    private void followRole() {
        Node me = state.myself;
        state.failover.forced |= state.voters.list().forced();
        if (me.isReplica()) {
            state.records.authored(null);
        }
        if (me.isReplica() || !own.shard().equals(me.shard())) {
            if (!me.isPrimary()) {
                own.stopFounding();
            }
            own.enterShard(me.shard());
            resign();
        }
        if (state.failover.wonTerm != NO_EPOCH) {
            // Writes of the old term may only be waiting for the lease. The log of the other candidate would supersede them.
            state.failover.awaitsRecord |= own.stored() != null;
            enterTerm(state.failover.wonTerm);
            state.failover.wonTerm = NO_EPOCH;
        }
    }

    void resign() {
        own.resign();
        state.failover.awaitsRecord = false;
        enterTerm(NO_EPOCH);
    }

    private void enterTerm(long next) {
        if (own.term() != next && state.records.areUsed()) {
            state.changed();
        }
        own.enterTerm(next);
        earlierTicks = 0;
    }

    /** Without a write quorum, the record would only prevent replicas from taking over. */
    private void close(@Nullable InSyncRecord record) {
        if (own.isRecording()) {
            resign();
        }
        if (record != null && mayWrite()) {
            state.records.learn(record.closed());
            messages.broadcastToGranaryNodes();
        }
    }

    private void useRecords() {
        own.beginRecording();
        if (own.hasTerm() && !isUsable(own.term())) {
            enterTerm(NO_EPOCH);
        }
        long first = Math.max(0, state.data.position().term());
        InSyncRecord pending = own.pending();
        if (!own.hasTerm() && own.isFounder() && isUsable(first)) {
            enterTerm(first);
        } else if (!own.hasTerm() && needsRecord() && !isLoading() && mayWrite()) {
            reserve();
        } else if (pending != null && mayWrite()) {
            store(pending);
        } else {
            own.abandonRound();
        }
    }

    /** Whether the next record of this primary would be the latest one in this term. */
    private boolean isUsable(long candidate) {
        InSyncRecord latest = state.records.latest(own.shard());
        LogPosition position = state.data.position();
        return candidate >= state.records.fence() && (!own.isFounder() || position.hasTerm() || position.isEmpty())
                && (latest == null || latest.term() < candidate || latest.equals(own.pending()) || latest.equals(own.stored()));
    }

    private boolean needsRecord() {
        return own.hadRecord() || state.nodes().stream().anyMatch(node -> node != state.myself && node.shard().equals(own.shard()));
    }

    /** The voters would also confirm a replaced primary, once it claims no slots. */
    private boolean mayWrite() {
        Node me = state.myself;
        return state.failover.replacedPrimary == null && !UnresolvedElections.isContested(me, me.configEpoch())
                && state.nodes().stream().noneMatch(node -> node.isPrimary() && node.shard().equals(own.shard())
                        && (node.ownsSlots() == me.ownsSlots() ? node.configEpoch() > me.configEpoch() : node.ownsSlots()));
    }

    private void reserve() {
        if (own.round() == null) {
            if (state.nowMs < nextReservationMs) {
                return;
            }
            nextReservationMs = state.nowMs + RESERVATION_BACKOFF_MS;
            InSyncRecord latest = state.records.latest(own.shard());
            long usedTerm = Math.max(state.data.position().term(), latest == null ? NO_EPOCH : latest.term());
            long reservedTerm = Math.max(Math.max(state.currentEpoch(), usedTerm) + 1, state.records.fence());
            // a voter still votes in its current epoch
            state.beginEpoch(reservedTerm + 1);
            own.reserve(reservedTerm, startRound());
        }
        if (isConfirmed()) {
            own.stopFounding();
            enterTerm(own.reservedTerm());
            state.out.add(new Output.Reelected(own.term()));
        }
    }

    private void store(InSyncRecord record) {
        state.records.learn(record);
        state.records.authored(record);
        long announcedInEpoch = own.announce(state.myself.configEpoch());
        if (state.hasForeignMember() && state.storedConfigEpoch <= announcedInEpoch) {
            own.abandonRound();
            state.keepTicking();
            if (state.myself.configEpoch() <= announcedInEpoch) {
                epochBump.request();
            }
            return;
        }
        if (own.round() == null) {
            own.beginStoring(startRound());
        }
        if (!isConfirmed()) {
            return;
        }
        own.finishStoring();
        state.failover.awaitsRecord = false;
        state.changed();
        state.notice("The voters have stored the in-sync set " + record.set().stream().sorted().toList() + " (term " + own.term()
                + ", version " + record.version() + ")");
        messages.broadcastToGranaryNodes();
        if (state.myself.configEpoch() < own.term()) {
            // the config epoch ranks the history of a restarted primary
            epochBump.requestAfterGrants();
        }
    }

    private Round startRound() {
        Round round = new Round(new QuorumConfirmation(state, messages, state.currentEpoch()), state.out.saveAll());
        round.confirmation().request();
        return round;
    }

    /** Whether a majority has stored what this node knew at the start of the running round. */
    private boolean isConfirmed() {
        Round round = own.round();
        return round != null && round.confirmation().step() && state.out.isStored(round.generation());
    }
}
