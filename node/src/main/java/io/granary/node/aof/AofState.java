package io.granary.node.aof;

import io.granary.node.client.ReplyGate;
import io.granary.node.condition.NodeCondition;
import io.granary.node.replication.ReplicationLog;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The state of the append-only file, and the only place where it changes. Replies to writes, WAITAOF, SHUTDOWN, CONFIG SET and
 * INFO depend on it.
 *
 * <pre>
 *         CONFIG SET appendonly yes                the base file is complete
 *   OFF -----------------------------> FIRST_BASE ---------------------------> ON
 *    ^                                  |  ^  ^                               | |
 *    |                                  |  |  '--- the files are worthless ---' |
 *    |       CONFIG SET appendonly no   |  |                                    |
 *    |                                  v  |                                    |
 *    '------------------------------- ENDING <----------------------------------'
 *       all changes before are on disk     '--> back to the phase before: CONFIG SET appendonly yes
 * </pre>
 *
 * <p>Each transition has one place in the order of the replication log. The phase ENDING begins at the offset {@link #end}: all
 * changes before it go to the file, and no later ones. If the file is turned on again before these changes are on disk, the log
 * still has all later ones, so the file goes on without a gap. ON begins at the offset that the base file shows. A replica's data
 * are replaced while the locks of all slots are held; the files are worthless from that moment on.
 *
 * <p>In each phase the file can also be in the middle of a rewrite, and writing to it can have failed. From any thread.
 */
final class AofState {

    /** What the files contain. */
    enum Phase {
        /** Changes do not go to the files. */
        OFF,
        /** The files do not contain all data before the next base file is complete. A crash loses acknowledged writes. */
        FIRST_BASE,
        /** The files contain all data. */
        ON,
        /** The file is being turned off: the last changes are on their way to the disk. */
        ENDING
    }

    /** Whether replies to writes wait for the next base file. */
    private enum Owed {
        /** No: an operator has just enabled the file, and clients must not wait for so long. */
        NOTHING,
        /**
         * With {@code appendfsync always}: a replica has started without files, or its data were replaced. Without this option, an
         * acknowledged write may be lost with its primary.
         */
        SYNCED_WRITES,
        /** Always: the files contained all data until the disk has lost something. */
        ALL_WRITES
    }

    private enum Rewrite { NONE, ACCEPTED, RUNNING }

    private final ReplicationLog history;
    private final AofSettings settings;
    private final NodeCondition condition;
    private final Supplier<ReplyGate> gate;

    // Changed under the monitor.
    private volatile Phase phase;
    /** The phase before ENDING. */
    private Phase before = Phase.OFF;
    private volatile long end = Long.MAX_VALUE;
    private Owed owed;
    private volatile @Nullable String failure;
    private volatile Rewrite rewrite = Rewrite.NONE;
    private @Nullable LogWriter writer;
    /** The latest base file contains the log up to this offset. */
    private long inBase;
    /** The last offset up to which replies were allowed while the files contained all data. */
    private long safe;

    /** @param gate called when the state first changes */
    AofState(ReplicationLog history, AofSettings settings, NodeCondition condition, Supplier<ReplyGate> gate) {
        this.history = history;
        this.settings = settings;
        this.condition = condition;
        this.gate = gate;
        phase = settings.enabled() ? Phase.FIRST_BASE : Phase.OFF;
        owed = settings.enabled() ? Owed.SYNCED_WRITES : Owed.NOTHING;
    }

    // ---- what is asked ----

    Phase phase() {
        return phase;
    }

    /** Whether {@code appendonly} is on. */
    boolean enabled() {
        Phase now = phase;
        return now == Phase.FIRST_BASE || now == Phase.ON;
    }

    /** Whether the files contain all data, or all data up to {@link #end}. */
    synchronized boolean complete() {
        return phase == Phase.ON || (phase == Phase.ENDING && before == Phase.ON);
    }

    /**
     * Whether the files can contain all data. A replica that has never completed a sync has no history, so it cannot have an
     * append-only file.
     */
    boolean possible() {
        return !condition.replica() || history.hasHistory();
    }

    /** Whether the files do not contain all data yet, although they can. A shutdown or a crash would lose data. */
    boolean awaitsFirstBase() {
        return phase == Phase.FIRST_BASE && possible() && !condition.loading();
    }

    /** No change after this offset goes to the file. The largest number unless the file was turned off while its present writer ran. */
    long end() {
        return end;
    }

    /** Whether all data up to an offset of the replication log are on disk. */
    boolean isOnDisk(long offset) {
        return phase == Phase.ON && syncedOffset() >= offset;
    }

    /** The offset of the last byte of the replication log that is on disk; 0 while the files do not contain all data. */
    synchronized long syncedOffset() {
        return phase == Phase.ON ? reached(true) : 0;
    }

    /** Whether a write is safe on this node only when it is on disk. */
    synchronized boolean syncsEachWrite() {
        return settings.sync() == AofSettings.Sync.ALWAYS && (phase == Phase.ON || (phase == Phase.FIRST_BASE && owed != Owed.NOTHING));
    }

    /** Why the file cannot be written, on one line; empty if it can. */
    String failure() {
        String reason = failure;
        return reason == null ? "" : reason.replaceAll("\\p{Cntrl}", " ");
    }

    /** Whether a rewrite is running, or will begin at once. */
    boolean rewriting() {
        return rewrite != Rewrite.NONE;
    }

    /** Whether a rewrite has really begun. */
    boolean rewriteRuns() {
        return rewrite == Rewrite.RUNNING;
    }

    private long reached(boolean synced) {
        IncrementFile file = writer == null ? null : writer.file();
        return Math.max(inBase, file == null ? 0 : synced ? file.syncedOffset() : file.writtenOffset());
    }

    // ---- transitions ----

    /** CONFIG SET appendonly yes. */
    synchronized void turnOn() {
        if (phase == Phase.ENDING) {
            phase = before;
            end = Long.MAX_VALUE;
        } else if (phase == Phase.OFF) {
            phase = Phase.FIRST_BASE;
            owed = Owed.NOTHING;
        }
        publish();
    }

    /** CONFIG SET appendonly no. */
    synchronized void turnOff() {
        if (enabled()) {
            before = phase;
            phase = Phase.ENDING;
            end = history.offset();
            publish();
        }
    }

    /**
     * All changes up to an offset are on disk, or cannot be written. Returns whether the file is off now. If not, it was turned on
     * again, or was turned off for the second time.
     */
    synchronized boolean ended(long offset) {
        if (phase != Phase.ENDING || end > offset) {
            return false;
        }
        // the end stays, because the writer runs for another moment
        phase = Phase.OFF;
        failure = null;
        writer = null;
        publish();
        return true;
    }

    /** A thread writes the file from now on. */
    synchronized void writtenBy(LogWriter opened) {
        writer = opened;
        inBase = 0;
        if (phase != Phase.ENDING) {
            end = Long.MAX_VALUE;
        }
    }

    /**
     * A base file is complete. Returns false if its data were replaced meanwhile, if the file with the changes behind it is broken, or if
     * the append-only file was turned off, even if it is on again.
     *
     * @param by the writer of the changes behind the base file
     */
    synchronized boolean baseCompleted(LogCopy copy, LogWriter by) {
        if (copy.over() || by != writer) {
            return false;
        }
        inBase = copy.begin();
        owed = Owed.NOTHING;
        failure = null;
        if (phase == Phase.ENDING) {
            before = Phase.ON;
        } else {
            phase = Phase.ON;
        }
        publish();
        return true;
    }

    /** Other data have replaced those of this node. The locks of all slots are held. */
    synchronized void dataReplaced() {
        lose(Owed.SYNCED_WRITES, 0);
        if (phase != Phase.OFF) {
            // without a file, no reply waits for it
            gate.get().dataReplaced();
        }
    }

    /** The disk has lost something, so the files are worthless. */
    synchronized void filesBroken() {
        lose(Owed.ALL_WRITES, safe);
    }

    private void lose(Owed untilTheNextBase, long stillSafe) {
        if (!complete()) {
            return;
        }
        inBase = 0;
        safe = stillSafe;
        owed = untilTheNextBase;
        if (phase == Phase.ENDING) {
            before = Phase.FIRST_BASE;
        } else {
            phase = Phase.FIRST_BASE;
        }
        publish();
    }

    /** Writing has failed for this reason. Null means that the file can be written again. */
    synchronized void failing(@Nullable String reason) {
        if (reason == null && phase == Phase.FIRST_BASE && owed == Owed.ALL_WRITES) {
            // the next file can be written, but no manifest names it before its base file is complete
            return;
        }
        failure = reason;
        publish();
    }

    /** More of the log is in the file or on disk, or {@code appendfsync} has changed. */
    synchronized void progressed() {
        gate.get().inFile(allowed(), phase == Phase.ENDING ? end : Long.MAX_VALUE, complete() && failure == null);
    }

    /** A rewrite was accepted and will begin at once, if nothing else comes first. INFO already shows it as running. */
    synchronized void rewriteAccepted() {
        rewrite = rewrite == Rewrite.NONE ? Rewrite.ACCEPTED : rewrite;
    }

    /** The accepted rewrite has begun, or has to wait. */
    synchronized void rewriteTried() {
        rewrite = rewrite == Rewrite.ACCEPTED ? Rewrite.NONE : rewrite;
    }

    synchronized void rewriteBegun() {
        rewrite = Rewrite.RUNNING;
    }

    synchronized void rewriteOver() {
        rewrite = Rewrite.NONE;
    }

    // ---- what follows from the state ----

    private void publish() {
        String reason = failure;
        condition.unwritten(enabled() ? reason : null);
        gate.get().fileFailure(reason);
        progressed();
    }

    /** The offset up to which replies to writes may be sent. */
    private long allowed() {
        if (complete()) {
            safe = reached(settings.sync() == AofSettings.Sync.ALWAYS);
            return safe;
        }
        boolean waits = phase == Phase.FIRST_BASE && switch (owed) {
            case NOTHING -> false;
            case SYNCED_WRITES -> settings.sync() == AofSettings.Sync.ALWAYS;
            case ALL_WRITES -> true;
        };
        return waits ? safe : Long.MAX_VALUE;
    }
}
