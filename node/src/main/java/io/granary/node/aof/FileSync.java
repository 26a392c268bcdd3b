package io.granary.node.aof;

import io.granary.node.aof.AofSettings.Sync;
import io.granary.node.fault.NodeThreads;
import io.granary.node.log.NodeLog;
import io.granary.node.system.Clock;
import io.granary.node.system.Stopwatch;
import java.io.IOException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Calls fsync for the incremental file, as {@code appendfsync} demands. Either the writing thread does that and waits, or a
 * separate thread does it while writes continue.
 */
final class FileSync implements AutoCloseable {

    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);
    /** With {@code everysec}, writes continue for so long during a running fsync. */
    private static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final AofSettings settings;
    private final Clock clock;
    private final NodeLog log;
    private final Runnable onSynced;
    private final Runnable onChange;
    private final ExecutorService thread;

    private final Stopwatch diskWait;
    private final AtomicLong delays = new AtomicLong();
    private volatile boolean running;
    /** Whether all writes wait for the end of the running fsync. */
    private volatile boolean holding;
    private volatile long lastNanos;

    /**
     * @param onSynced called when an fsync on the separate thread has succeeded
     * @param onChange called when the writing thread may have to act, because an fsync has failed or writes have waited for it
     */
    FileSync(AofSettings settings, Clock clock, NodeLog log, Runnable onSynced, Runnable onChange, NodeThreads threads) {
        this.settings = settings;
        this.clock = clock;
        this.log = log;
        diskWait = new Stopwatch(clock);
        this.onSynced = onSynced;
        this.onChange = onChange;
        thread = threads.vital().serial("aof-sync");
    }

    // ---- from any thread ----

    /** Whether an fsync is running on the separate thread. */
    boolean running() {
        return running;
    }

    /** For how long the fsync on the separate thread has run; 0 if there is none. */
    long runningMs() {
        return diskWait.runningMs();
    }

    /** Whether the last sync began less than a second ago. */
    boolean recent() {
        return clock.nanos() - lastNanos < SECOND_NANOS;
    }

    /** How often writes had to wait because an fsync took too long. */
    long delays() {
        return delays.get();
    }

    /** Resets that number. */
    void resetDelays() {
        delays.set(0);
    }

    // ---- by the thread that writes ----

    /** Calls fsync and waits for its end. */
    void sync(IncrementFile file) throws IOException {
        file.sync();
        lastNanos = clock.nanos();
    }

    /** Starts an fsync on the separate thread if one is due, or if {@code hurried} is set. */
    void beginIfDue(IncrementFile file, boolean hurried) throws IOException {
        IOException broken = file.broken();
        if (broken != null) {
            throw broken;
        }
        Sync when = settings.sync();
        boolean due = hurried || when == Sync.ALWAYS || (when == Sync.EVERY_SECOND && !recent());
        if (due && !running && file.syncedOffset() != file.writtenOffset()) {
            running = true;
            lastNanos = clock.nanos();
            thread.execute(() -> run(file));
        }
    }

    private void run(IncrementFile file) {
        diskWait.start();
        try {
            file.sync();
            onSynced.run();
        } catch (IOException _) {
            // the file is marked as broken now, and the writer will find that
            onChange.run();
        } finally {
            diskWait.stop();
            running = false;
            if (holding) {
                onChange.run();
            }
        }
    }

    /**
     * Whether writes have to wait for the running fsync. If it takes too long, a power failure could lose more than the last
     * seconds. Then nothing is written, and replies wait, so that clients do not get further ahead of a slow disk.
     *
     * @param more whether there is anything to write
     */
    boolean holds(boolean more) {
        boolean late = running && settings.sync() == Sync.EVERY_SECOND && clock.nanos() - lastNanos >= SLOW_NANOS;
        if (late && !holding && more) {
            delays.incrementAndGet();
            log.notice("Asynchronous AOF fsync is taking too long (disk is busy?). Replies to writes wait for it, this may"
                    + " slow down Granary.");
            holding = true;
        }
        holding &= late;
        return holding;
    }

    /** The last result of {@link #holds}. */
    boolean holding() {
        return holding;
    }

    /** How long the writing thread may sleep before the next fsync of this file is due. */
    long restNanos(IncrementFile file) {
        boolean owed = settings.sync() != Sync.NO && file.syncedOffset() != file.writtenOffset();
        return owed && !running ? lastNanos + SECOND_NANOS - clock.nanos() : SECOND_NANOS;
    }

    /** Waits for the running fsync. */
    @Override
    public void close() {
        thread.close();
    }
}
