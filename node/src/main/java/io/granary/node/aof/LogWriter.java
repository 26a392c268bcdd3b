package io.granary.node.aof;

import io.granary.node.aof.AofSettings.Sync;
import io.granary.node.fault.NodeThreads;
import io.granary.node.log.NodeLog;
import io.granary.node.priority.ThreadPriority;
import io.granary.node.replication.ReplicationLog;
import io.granary.node.system.Clock;
import io.granary.node.system.Stopwatch;
import io.granary.persistence.disk.DiskReason;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes the replication log to the current incremental file, on its own thread. One write contains all changes since the last one.
 * With {@code appendfsync always}, one fsync follows for all of them ({@link GroupCommit}).
 *
 * <p>A write without fsync only copies bytes to the operating system. If clients wait for it, their event loop writes by itself
 * ({@link #hurry}), because a switch to another thread would take longer. An fsync is slow, so it runs on threads that serve no
 * clients. While an fsync is running, writes run there, too, because they may have to wait for it.
 *
 * <p>If the file cannot be written, the writer tries again once a second. Meanwhile the log keeps the missing changes. If the file
 * is broken ({@link IncrementFile#broken}), the writer gives it up. Then only a new append-only file can replace it.
 */
final class LogWriter implements AutoCloseable {

    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long POLL_NANOS = TimeUnit.MICROSECONDS.toNanos(100);

    /**
     * Unless each write is synced, the thread pauses for so long after a write. Otherwise each round of a primary would wake it on the
     * replica. An event loop whose clients wait for the file ends the pause.
     */
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    private final ReplicationLog log;
    private final AofSettings settings;
    private final Clock clock;
    private final NodeLog nodeLog;
    private final Listener listener;
    private final Thread thread;
    private final LongSupplier end;
    private final LongSupplier waits;
    private final FileSync syncs;
    private final GroupCommit group;
    private final DiskAllowance allowance = new DiskAllowance();

    private volatile @Nullable LogCopy current;
    /** The copy that follows the current one. */
    private volatile @Nullable LogCopy next;
    /**
     * A copy whose new base file is complete. That base file contains all changes of the earlier files, even those that are missing
     * there.
     */
    private volatile @Nullable LogCopy covered;
    /** A copy that will not get a base file. */
    private volatile @Nullable LogCopy uncovered;
    private volatile @Nullable LogCopy unwanted;
    private volatile boolean resting;
    private volatile boolean closing;
    private volatile boolean closed;
    /** Whether an fsync has to follow each write at once. */
    private volatile boolean hurried;

    /** Whether the next fsync has to begin at once. */
    private volatile boolean demanded;

    /** Held by the thread that is writing. */
    private final ReentrantLock turn = new ReentrantLock();

    /** Guarded by {@link #turn}. */
    private final WriteFailure failure;
    /** Runs while a thread has the {@link #turn}. */
    private final Stopwatch diskWait;

    /** Gets the events of the writer, on the threads that write. No lock is held. */
    interface Listener {

        /** More of the log was written or is on disk. */
        void progressed();

        /** The file cannot be written now, for this reason. Null means that it can be written again. */
        void failing(@Nullable String reason);

        /**
         * The writer has given the file up.
         *
         * @param replaced whether the reason is that its history has ended; else the file is broken
         */
        void lost(boolean replaced);
    }

    /**
     * @param end no change after this offset is written to the file
     * @param waits how often a client has begun to wait for an fsync of its write
     */
    LogWriter(
            ReplicationLog log, AofSettings settings, LongSupplier end, LongSupplier waits, Clock clock, NodeLog nodeLog,
            Listener listener, NodeThreads threads) {
        this.log = log;
        this.end = end;
        this.waits = waits;
        this.settings = settings;
        this.clock = clock;
        this.nodeLog = nodeLog;
        this.listener = listener;
        failure = new WriteFailure(clock, nodeLog);
        diskWait = new Stopwatch(clock);
        group = new GroupCommit(clock.nanos());
        syncs = new FileSync(settings, clock, nodeLog, listener::progressed, this::unpark, threads);
        thread = threads.vital().with(ThreadPriority.PROMPT).unstarted("aof", this::run);
    }

    void start() {
        thread.start();
    }

    // ---- from any thread ----

    /** The file that is being written. Null if there is none, or if its history has ended. */
    @Nullable IncrementFile file() {
        LogCopy now = current;
        return now == null || now.lost() ? null : now.file();
    }

    /**
     * Continues with another file, which begins after all changes that were written so far. Call this while the locks of all slots
     * are held, or when nothing is appended to the log, and not while {@link #turning}.
     */
    void continueIn(LogCopy copy) {
        next = copy;
        if (closed) {
            // a rewrite that was cancelled too late
            closeNext();
        }
        unpark();
    }

    /** Two threads may call this at the same time: the one that stops the writer, and the one that brings the next file. */
    private synchronized void closeNext() {
        close(next);
        next = null;
    }

    /** Whether the writer still has to switch to the next file, or to give up the current one. */
    boolean turning() {
        LogCopy now = current;
        return next != null || (now != null && now.lost());
    }

    /** A new base file is complete. It contains all changes of the files before this copy, even those that are missing there. */
    void covered(LogCopy copy) {
        covered = copy;
        unpark();
    }

    /** There will be no base file before this copy. The copy can only continue the earlier files, if these are complete. */
    void uncovered(LogCopy copy) {
        uncovered = copy;
        unpark();
    }

    /**
     * Gives up files for which more than so many bytes of the log wait. The disk may be full, slow or blocked. Returns whether the current
     * file was given up.
     */
    boolean abandon(long bytesMax) {
        LogCopy after = next;
        if (after != null && after.memoryBytes() > bytesMax) {
            after.abandon();
        }
        LogCopy now = current;
        if (now == null || now.lost() || now.memoryBytes() <= bytesMax) {
            return false;
        }
        nodeLog.warning("The append-only file is given up, because " + now.behind() + " bytes wait for the disk. A new one will be written"
                + " when the disk takes it");
        now.abandon();
        unpark();
        return true;
    }

    /** Gives up a copy: its file is not needed any more. */
    void drop(LogCopy copy) {
        unwanted = copy;
        unpark();
    }

    /**
     * Waits until all changes so far are on disk. Not for an event loop.
     *
     * @return false if that failed or took too long
     */
    boolean drain(long timeoutNanos) {
        long deadline = clock.nanos() + timeoutNanos;
        long wanted = Math.min(end.getAsLong(), log.offset());
        hurried = true;
        try {
            while (!isDurable(wanted)) {
                if (clock.nanos() - deadline >= 0 || (current == null && next == null)) {
                    return false;
                }
                unpark();
                LockSupport.parkNanos(POLL_NANOS);
            }
            return true;
        } finally {
            hurried = false;
        }
    }

    private boolean isDurable(long offset) {
        IncrementFile now = file();
        LogCopy after = next;
        return now != null && now.syncedOffset() >= offset && (after == null || after.begin() >= offset);
    }

    /** Call {@link #wake} after it has grown. */
    DiskAllowance allowance() {
        return allowance;
    }

    /** Lets an fsync follow what is written next, although it is not due yet. */
    void demandSync() {
        demanded = true;
        unpark();
    }

    /** How many bytes of the log wait to be written. */
    long unwrittenBytes() {
        LogCopy now = current;
        return now == null ? 0 : now.behind();
    }

    /** For how long the oldest running write or fsync has waited for the disk; 0 if there is none. */
    long diskWaitMs() {
        return Math.max(diskWait.runningMs(), syncs.runningMs());
    }

    /** The fsyncs of the file. */
    FileSync syncs() {
        return syncs;
    }

    /** Wakes the writer, because there may be more to write. */
    void wake() {
        if (resting) {
            unpark();
        }
    }

    /** Called by an event loop whose clients wait until their changes are in the file. */
    void hurry() {
        LogCopy now = current;
        if (now != null && next == null && now.behind() == 0 && (settings.sync() != Sync.ALWAYS || isDurable(log.offset()))) {
            return;
        }
        boolean done = false;
        if (settings.sync() == Sync.ALWAYS) {
            done = gatheringNanos() > 0;
        } else if (!syncs.running() && turn.tryLock()) {
            try {
                diskWait.start();
                writeInPlace();
            } finally {
                diskWait.stop();
                turn.unlock();
            }
            done = syncs.recent();
        }
        if (!done) {
            unpark();
        }
    }

    /** As {@link #wake}, but also ends the pause after a write. */
    void unpark() {
        LockSupport.unpark(thread);
    }

    /** How long the thread still waits for more clients before it writes and calls fsync. */
    private long gatheringNanos() {
        boolean alone = hurried || next != null || settings.sync() != Sync.ALWAYS;
        return alone ? 0 : group.restNanos(waits.getAsLong(), clock.nanos());
    }

    private void writeInPlace() {
        LogCopy now = current;
        if (now == null || failure.lasts() || closing || now.lost() || next != null) {
            unpark();
            return;
        }
        try {
            write(now);
        } catch (IOException reason) {
            failed(now, reason);
        }
    }

    // ---- the thread ----

    private void run() {
        while (!closing) {
            LogCopy now = current;
            if (!workInTurn(now)) {
                rest(now);
            } else if (settings.sync() != Sync.ALWAYS && !closing) {
                LockSupport.parkNanos(PAUSE_NANOS);
            }
        }
    }

    private boolean workInTurn(@Nullable LogCopy now) {
        turn.lock();
        try {
            diskWait.start();
            return work(now);
        } catch (RuntimeException | Error fault) {
            nodeLog.warning("The append-only file cannot be written", fault);
            giveUp(now);
            return true;
        } finally {
            diskWait.stop();
            turn.unlock();
        }
    }

    /** Sleeps until there is more to write, or until the next fsync or attempt is due. */
    private void rest(@Nullable LogCopy now) {
        resting = true;
        // the order matters: an event loop does not wake this thread while it waits for more clients, but its writes are seen below
        long gathering = gatheringNanos();
        boolean more = now != null && !failure.lasts() && !syncs.holding() && now.hasWritable() && log.offset() <= end.getAsLong()
                && spaceBytes() >= 0;
        long nanos = gathering > 0 || more ? gathering : Math.max(1, restNanos(now));
        if (nanos > 0) {
            LockSupport.parkNanos(nanos);
        }
        resting = false;
    }

    private long restNanos(@Nullable LogCopy now) {
        if (failure.lasts()) {
            return failure.restNanos();
        }
        return now == null ? SECOND_NANOS : syncs.restNanos(now.file());
    }

    /** Writes all new changes. Returns false if there are none. */
    private boolean work(@Nullable LogCopy now) {
        LogCopy after = next;
        if (unwanted != null) {
            drop(now, after);
            return true;
        }
        if (after != null && (now == null || covered == after)) {
            return turnWithoutGap(now, after);
        }
        if (now == null) {
            return false;
        }
        if (now.lost()) {
            giveUp(now);
            return true;
        }
        if (failure.restNanos() > 0 || syncs.holds(now.behind() > 0) || gatheringNanos() > 0) {
            return false;
        }
        try {
            boolean written = write(now);
            if (after != null && now.reaches(after.begin())) {
                // call fsync first, so that after a power failure each file that has a successor is complete
                now.file().sync();
                return turn(now, after);
            }
            boolean atOnce = hurried || demanded;
            demanded = false;
            syncs.beginIfDue(now.file(), atOnce);
            return written;
        } catch (IOException reason) {
            failed(now, reason);
            return false;
        }
    }

    /**
     * Switches to the next file, although changes before it may be missing in the earlier files. The new base file contains them. Until it
     * is complete, a file that the manifest names behind the earlier ones stays empty. Otherwise a node that is killed could not load
     * the files.
     */
    private boolean turnWithoutGap(@Nullable LogCopy now, LogCopy after) {
        if (covered == after || !after.continues() || after.lost()) {
            return turn(now, after);
        }
        if (uncovered == after) {
            next = null;
            close(after);
            return true;
        }
        return false;
    }

    private void drop(@Nullable LogCopy now, @Nullable LogCopy after) {
        LogCopy dropped = unwanted;
        unwanted = null;
        if (dropped != null && dropped == after) {
            next = null;
            close(dropped);
        } else if (dropped != null && dropped == now) {
            current = null;
            close(dropped);
        }
    }

    /** Negative if a rewrite may need the remaining disk space. To the rest of the node, this is a slow disk. */
    private long spaceBytes() {
        return hurried || failure.lasts() ? Long.MAX_VALUE : allowance.restBytes();
    }

    private boolean write(LogCopy now) throws IOException {
        long spaceBytes = spaceBytes();
        if (spaceBytes < 0) {
            return false;
        }
        // read this first, because a client appends its write before it begins to wait
        long waiting = waits.getAsLong();
        // the order matters: the end and the next file are set before the log grows beyond them
        long to = Math.min(log.offset(), end.getAsLong());
        LogCopy after = next;
        if (after != null) {
            to = Math.min(to, after.begin());
        }
        long fileBytes = now.file().bytes();
        boolean copied = now.copy(now.endAfter(spaceBytes, to), settings.notesTime() ? clock.unixMs() / 1000 : 0);
        allowance.appended(now.file().bytes() - fileBytes);
        if (!copied) {
            // only the first lines of the file may have been missing
            solved();
            return false;
        }
        if (hurried || settings.sync() == Sync.ALWAYS) {
            group.begin(waiting, clock.nanos());
            syncs.sync(now.file());
            group.end(waits.getAsLong(), clock.nanos());
        }
        solved();
        listener.progressed();
        return true;
    }

    private void solved() {
        if (failure.end()) {
            listener.failing(null);
        }
    }

    private void failed(LogCopy now, IOException reason) {
        listener.failing(failure.begin(reason));
        if (now.file().broken() != null) {
            giveUp(now);
        }
    }

    private boolean turn(@Nullable LogCopy now, LogCopy after) {
        after.file().expect(after.begin());
        current = after;
        next = null;
        close(now);
        solved();
        return true;
    }

    private void close(@Nullable LogCopy copy) {
        try {
            if (copy != null) {
                copy.close();
            }
        } catch (IOException reason) {
            nodeLog.warning("Error closing the AOF file: " + DiskReason.of(reason));
        }
    }

    private void giveUp(@Nullable LogCopy now) {
        if (now != null) {
            boolean replaced = now.lost();
            // in this order: the disk may be blocked, and no other file must be begun until it is not
            close(now);
            current = null;
            listener.lost(replaced);
        }
    }

    /** Stops the thread, even if some changes were not written yet. */
    @Override
    public void close() {
        closing = true;
        unpark();
        NodeThreads.joinUninterruptibly(thread);
        syncs.close();
        turn.lock();
        try {
            close(current);
            current = null;
            closed = true;
            closeNext();
        } finally {
            turn.unlock();
        }
    }
}
