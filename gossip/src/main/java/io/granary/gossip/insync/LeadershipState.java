package io.granary.gossip.insync;

import static io.granary.gossip.ReplicationStatus.NO_EPOCH;

import io.granary.gossip.InSyncRecord;
import io.granary.gossip.failover.QuorumConfirmation;
import org.jspecify.annotations.Nullable;

/**
 * How far this primary has got with its term and its latest in-sync record. {@link Leadership} decides when a state ends, and only this
 * class changes it.
 *
 * <p>The state has four independent parts. Any other transition is a bug, and stops the node.
 *
 * <pre>{@code
 * the term      any                  -> NoTerm, Open      enterTerm
 *               NoTerm               -> Reserving         reserve
 *               Reserving            -> NoTerm            abandonRound
 *               any with a term      -> Proposed          propose
 *               Proposed             -> Announced         announce
 *               Announced            -> Storing           beginStoring
 *               Storing              -> Announced         abandonRound
 *               Storing              -> Stored            finishStoring
 * this process  FOUNDER              -> MEMBER            stopFounding, propose
 * its shard     UNRECORDED           -> RECORDED          noteRecord, propose
 *               any                  -> UNRECORDED        enterShard
 * its duty      any                  -> RECORDING         beginRecording
 *               any                  -> RESIGNED          resign
 * }</pre>
 */
final class LeadershipState {

    /**
     * A request to the voters.
     *
     * @param generation the save with which this node itself confirms
     */
    record Round(QuorumConfirmation confirmation, long generation) {}

    private enum Standing {
        /** This process has founded its shard, and has proposed no record yet. It needs no election for its first term. */
        FOUNDER,
        MEMBER
    }

    private enum History {
        UNRECORDED,
        /** The shard has had a record. The write quorum waits for the next one, even if the last was voided or reset. */
        RECORDED
    }

    private enum Duty {
        RESIGNED,
        /** This primary has led its shard with a write quorum since it last resigned. */
        RECORDING
    }

    private sealed interface Phase {

        default long term() {
            return NO_EPOCH;
        }

        /** The latest record of this term that the voters have stored. */
        default @Nullable InSyncRecord stored() {
            return null;
        }

        default @Nullable Round round() {
            return null;
        }
    }

    /** A phase in which the voters have yet to store the latest record. */
    private sealed interface Pending extends Phase {

        InSyncRecord record();

        @Override
        default long term() {
            return record().term();
        }
    }

    private record NoTerm() implements Phase {}

    /** The voters confirm that this primary was not replaced, and that each later election has a greater epoch. */
    private record Reserving(long reservedTerm, Round round) implements Phase {}

    /** The write quorum has not proposed a record in this term. */
    private record Open(long term) implements Phase {}

    /** No other node has heard of the record. */
    private record Proposed(InSyncRecord record, @Nullable InSyncRecord stored) implements Pending {}

    /** The messages of this primary have carried the record since this config epoch. No round is running. */
    private record Announced(InSyncRecord record, @Nullable InSyncRecord stored, long configEpoch) implements Pending {}

    /** As {@link Announced}, while the voters confirm the record. */
    private record Storing(InSyncRecord record, @Nullable InSyncRecord stored, long configEpoch, Round round) implements Pending {}

    private record Stored(InSyncRecord stored) implements Phase {

        @Override
        public long term() {
            return stored.term();
        }
    }

    // No switch over the phases: the JVM generates a class for the first one, which would delay a failover by milliseconds.
    private Phase phase = new NoTerm();
    private Standing standing = Standing.FOUNDER;
    private History history = History.UNRECORDED;
    private Duty duty = Duty.RESIGNED;
    private String shard = "";

    // -- the term

    /** The term of this primary, or {@code NO_EPOCH}. */
    long term() {
        return phase.term();
    }

    boolean hasTerm() {
        return term() != NO_EPOCH;
    }

    /** The latest record of this term that the voters have stored. */
    @Nullable InSyncRecord stored() {
        return phase.stored();
    }

    /** The latest record of this term, unless the voters have stored it. */
    @Nullable InSyncRecord pending() {
        return phase instanceof Pending pending ? pending.record() : null;
    }

    /** The latest record of this term, stored or not. */
    @Nullable InSyncRecord latest() {
        return phase instanceof Pending pending ? pending.record() : stored();
    }

    /** The running round, which reserves a term or stores the pending record. */
    @Nullable Round round() {
        return phase.round();
    }

    /** Forgets the records and the round, even if the term stays the same. {@code NO_EPOCH} leaves this primary without a term. */
    void enterTerm(long next) {
        phase = next == NO_EPOCH ? new NoTerm() : new Open(next);
    }

    void reserve(long term, Round round) {
        require(NoTerm.class);
        phase = new Reserving(term, round);
    }

    long reservedTerm() {
        return require(Reserving.class).reservedTerm();
    }

    /** Replaces the pending record. A round for that record proves nothing about this one, so it ends. */
    void propose(InSyncRecord record) {
        if (!hasTerm() || record.term() != term() || !record.supersedes(latest())) {
            throw new IllegalStateException("This primary cannot propose " + record + " in the state " + phase);
        }
        phase = new Proposed(record, stored());
        stopFounding();
        noteRecord();
    }

    /** Notes that the messages of this primary carry the pending record. Returns the config epoch in which they began to do so. */
    long announce(long configEpoch) {
        if (phase instanceof Proposed proposed) {
            phase = new Announced(proposed.record(), proposed.stored(), configEpoch);
        }
        return phase instanceof Storing storing ? storing.configEpoch() : require(Announced.class).configEpoch();
    }

    void beginStoring(Round round) {
        Announced announced = require(Announced.class);
        phase = new Storing(announced.record(), announced.stored(), announced.configEpoch(), round);
    }

    void finishStoring() {
        phase = new Stored(require(Storing.class).record());
    }

    /** Ends the running round, if there is one. Its confirmations do not count for the next one. */
    void abandonRound() {
        if (phase instanceof Storing storing) {
            phase = new Announced(storing.record(), storing.stored(), storing.configEpoch());
        } else if (phase instanceof Reserving) {
            phase = new NoTerm();
        }
    }

    private <P extends Phase> P require(Class<P> expected) {
        if (!expected.isInstance(phase)) {
            throw new IllegalStateException("This primary is in the state " + phase + " instead of " + expected.getSimpleName());
        }
        return expected.cast(phase);
    }

    // -- this process

    boolean isFounder() {
        return standing == Standing.FOUNDER;
    }

    void stopFounding() {
        standing = Standing.MEMBER;
    }

    // -- its shard

    String shard() {
        return shard;
    }

    boolean hadRecord() {
        return history == History.RECORDED;
    }

    void noteRecord() {
        history = History.RECORDED;
    }

    void enterShard(String next) {
        shard = next;
        history = History.UNRECORDED;
    }

    // -- its duty

    boolean isRecording() {
        return duty == Duty.RECORDING;
    }

    void beginRecording() {
        duty = Duty.RECORDING;
    }

    void resign() {
        duty = Duty.RESIGNED;
    }
}
