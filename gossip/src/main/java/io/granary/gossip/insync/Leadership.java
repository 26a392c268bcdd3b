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
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import io.granary.gossip.state.RecoveryState.NodesFileState;
import org.jspecify.annotations.Nullable;

/**
 * The term of this primary, and the protocol by which the voters store its in-sync records.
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

    private enum Purpose { RESERVE, STORE }

    /** @param generation the save with which this node itself confirms */
    private record Round(Purpose purpose, QuorumConfirmation confirmation, long generation) {}

    private final ClusterState state;
    private final Messages messages;
    private final EpochBump epochBump;
    private String shard = "";

    /** Whether this process has founded its shard, and has proposed no record yet. It needs no election for its first term. */
    private boolean founder = true;

    /** Whether the shard has had a record. The write quorum waits for the next one, even if the last was voided or reset. */
    private boolean hadRecord;
    private boolean recorded;
    private long term = NO_EPOCH;
    private long reservedTerm;

    /** How many ticks have found the log in an earlier term than {@link #term}. */
    private int earlierTicks;
    private long nextReservationMs;
    private @Nullable InSyncRecord proposed;

    /** The config epoch of this primary when its messages began to carry {@link #proposed}. */
    private long proposedInEpoch;
    private @Nullable InSyncRecord stored;
    private @Nullable Round round;

    Leadership(ClusterState state, Messages messages, EpochBump epochBump) {
        this.state = state;
        this.messages = messages;
        this.epochBump = epochBump;
    }

    /** Called when this node has restarted from a nodes file. */
    void restored() {
        founder = false;
    }

    InSyncState.Mandate mandate() {
        if (!leads() || !state.settings.replicas().writeQuorum()) {
            return InSyncState.Mandate.NONE;
        }
        return new InSyncState.Mandate(true, isLoading() ? NO_EPOCH : term, stored, state.failover.forced);
    }

    /** Whether this node is a primary that has all writes that any record protects. */
    boolean isComplete() {
        return leads() && (stored != null || state.records.own() == null);
    }

    private boolean leads() {
        return state.myself.isPrimary() && !state.data.isInDoubt() && state.data.nodesFile() == NodesFileState.TRUSTED;
    }

    private boolean isLoading() {
        return state.data.replication().log().loading() || state.data.replication().equals(ReplicationStatus.NONE);
    }

    void proposed(InSyncRecord record) {
        if (record.term() != term || !record.shard().equals(shard)) {
            hadRecord |= record.shard().equals(shard);
        } else if (record.supersedes(proposed)) {
            proposed = record;
            proposedInEpoch = NO_EPOCH;
            round = null;
            founder = false;
            hadRecord = true;
        } else {
            // the write quorum has restarted, and a version must not have two records
            enterTerm(NO_EPOCH);
        }
    }

    void onConfirmation(Node node, BusHeader pong) {
        // the previous voters may not know of a node that abstains, and may elect without it
        if (round != null && !pong.has(BusHeader.ABSTAINS)) {
            round.confirmation.onPong(node, pong);
        }
    }

    void tick() {
        if (round != null) {
            state.keepTicking();
            round.confirmation.retry();
        }
        if (!state.settings.replicas().writeQuorum() && (founder || term != NO_EPOCH) && needsRecord()) {
            // a node that is down when the write quorum is enabled returns with a fence above the current terms
            founder = false;
            enterTerm(NO_EPOCH);
        }
        // A winner that was still loading its files continues their history. The first tick may just have preceded the promotion.
        LogPosition position = state.data.position();
        if (recorded && !isLoading() && !position.isEmpty() && position.term() < term) {
            state.keepTicking();
            earlierTicks++;
            if (earlierTicks == 2) {
                state.out.add(new Output.Reelected(term));
            }
        }
        if (state.failover.forced && (stored != null || state.myself.isReplica() || !state.settings.replicas().writeQuorum())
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
        hadRecord |= record != null;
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
        if (me.isReplica() || !shard.equals(me.shard())) {
            founder &= me.isPrimary();
            shard = me.shard();
            hadRecord = false;
            resign();
        }
        if (state.failover.wonTerm != NO_EPOCH) {
            // Writes of the old term may only be waiting for the lease. The log of the other candidate would supersede them.
            state.failover.awaitsRecord |= stored != null;
            enterTerm(state.failover.wonTerm);
            state.failover.wonTerm = NO_EPOCH;
        }
    }

    void resign() {
        recorded = false;
        state.failover.awaitsRecord = false;
        enterTerm(NO_EPOCH);
    }

    private void enterTerm(long next) {
        if (term != next && state.records.areUsed()) {
            state.changed();
        }
        term = next;
        earlierTicks = 0;
        proposed = null;
        stored = null;
        round = null;
    }

    /** Without a write quorum, the record would only prevent replicas from taking over. */
    private void close(@Nullable InSyncRecord record) {
        if (recorded) {
            resign();
        }
        if (record != null && mayWrite()) {
            state.records.learn(record.closed());
            messages.broadcastToGranaryNodes();
        }
    }

    private void useRecords() {
        recorded = true;
        if (term != NO_EPOCH && !isUsable(term)) {
            enterTerm(NO_EPOCH);
        }
        long first = Math.max(0, state.data.position().term());
        if (term == NO_EPOCH && founder && isUsable(first)) {
            enterTerm(first);
        } else if (term == NO_EPOCH && needsRecord() && !isLoading() && mayWrite()) {
            reserve();
        } else if (proposed != null && !proposed.equals(stored) && mayWrite()) {
            store(proposed);
        } else {
            round = null;
        }
    }

    /** Whether the next record of this primary would be the latest one in this term. */
    private boolean isUsable(long candidate) {
        InSyncRecord latest = state.records.latest(shard);
        LogPosition position = state.data.position();
        return candidate >= state.records.fence() && (!founder || position.hasTerm() || position.isEmpty())
                && (latest == null || latest.term() < candidate || latest.equals(proposed) || latest.equals(stored));
    }

    private boolean needsRecord() {
        return hadRecord || state.nodes().stream().anyMatch(node -> node != state.myself && node.shard().equals(shard));
    }

    /** The voters would also confirm a replaced primary, once it claims no slots. */
    private boolean mayWrite() {
        Node me = state.myself;
        return state.failover.replacedPrimary == null && !UnresolvedElections.isContested(me, me.configEpoch())
                && state.nodes().stream().noneMatch(node -> node.isPrimary() && node.shard().equals(shard)
                        && (node.ownsSlots() == me.ownsSlots() ? node.configEpoch() > me.configEpoch() : node.ownsSlots()));
    }

    private void reserve() {
        if (round == null || round.purpose != Purpose.RESERVE) {
            if (state.nowMs < nextReservationMs) {
                return;
            }
            nextReservationMs = state.nowMs + RESERVATION_BACKOFF_MS;
            InSyncRecord latest = state.records.latest(shard);
            long usedTerm = Math.max(state.data.position().term(), latest == null ? NO_EPOCH : latest.term());
            reservedTerm = Math.max(Math.max(state.currentEpoch(), usedTerm) + 1, state.records.fence());
            // a voter still votes in its current epoch
            state.beginEpoch(reservedTerm + 1);
        }
        if (isConfirmed(Purpose.RESERVE)) {
            founder = false;
            enterTerm(reservedTerm);
            state.out.add(new Output.Reelected(term));
        }
    }

    private void store(InSyncRecord record) {
        state.records.learn(record);
        state.records.authored(record);
        proposedInEpoch = proposedInEpoch == NO_EPOCH ? state.myself.configEpoch() : proposedInEpoch;
        if (state.hasForeignMember() && state.storedConfigEpoch <= proposedInEpoch) {
            round = null;
            state.keepTicking();
            if (state.myself.configEpoch() <= proposedInEpoch) {
                epochBump.request();
            }
            return;
        }
        if (!isConfirmed(Purpose.STORE)) {
            return;
        }
        stored = record;
        state.failover.awaitsRecord = false;
        state.changed();
        state.notice("The voters have stored the in-sync set " + record.set().stream().sorted().toList() + " (term " + term + ", version "
                + record.version() + ")");
        messages.broadcastToGranaryNodes();
        if (state.myself.configEpoch() < term) {
            // the config epoch ranks the history of a restarted primary
            epochBump.requestAfterGrants();
        }
    }

    /**
     * Starts a quorum round unless one is running for this purpose. Returns true, once, when a majority has stored what this node knew at
     * its start.
     */
    private boolean isConfirmed(Purpose purpose) {
        if (round == null || round.purpose != purpose) {
            round = new Round(purpose, new QuorumConfirmation(state, messages, state.currentEpoch()), state.out.saveAll());
            round.confirmation.request();
        }
        boolean confirmed = round.confirmation.step() && state.out.isStored(round.generation);
        round = confirmed ? null : round;
        return confirmed;
    }
}
