package io.granary.node.aof;

import io.granary.gossip.Backoff;
import io.granary.node.log.NodeLog;
import io.granary.node.snapshot.DiskSpace;
import io.granary.node.system.Clock;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * When the append-only file is rewritten, and how that went so far. It is rewritten when a client asks, and when it has grown
 * by {@code auto-aof-rewrite-percentage}. After three failures in a row it waits 1, 2, 4 and up to 60 minutes. From any
 * thread. Source: serverCron and aofRewriteLimited of Redis 7.4.
 *
 * <p>If disk space is scarce, an automatic rewrite begins earlier: see {@link DiskSpace#needsRewrite}.
 *
 * <p>Any other one waits up to two minutes while slots arrive. Their keys make the file grow, so a rewrite would gain little. And a
 * snapshot that is reading the parts of a large value keeps them in memory while the node puts the value together.
 */
final class RewriteSchedule {

    private static final int FAILURES_MAX = 3;
    private static final Backoff DELAY_MINUTES = new Backoff(1, 60);
    private static final long MINUTE_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final long IMPORT_NANOS_MAX = 2 * MINUTE_NANOS;
    private static final int PERCENT = 100;

    private final AofSettings settings;
    private final BooleanSupplier slotsArrive;
    private final Supplier<@Nullable DiskSpace> space;
    private final Clock clock;
    private final NodeLog log;

    private volatile boolean requested;
    private volatile long baseBytes;
    private volatile long count;
    private volatile int failures;
    private volatile boolean lastFailed;
    private volatile long lastSeconds = -1;
    /** The start of the running rewrite, in unix time; 0 if none is running. */
    private volatile long startedMs;

    private long delayMinutes;
    /** The end of the delay after the last failure; 0 if no delay has begun. */
    private long waitsUntilNanos;
    /** Whether the files had grown enough at the last question, and since when. */
    private volatile boolean grown;
    private long grownNanos;
    private boolean lackedSpace;

    RewriteSchedule(AofSettings settings, BooleanSupplier slotsArrive, Supplier<@Nullable DiskSpace> space, Clock clock, NodeLog log) {
        this.settings = settings;
        this.slotsArrive = slotsArrive;
        this.space = space;
        this.clock = clock;
        this.log = log;
    }

    // ---- what is due ----

    /** A client requests a rewrite. Earlier failures do not delay it. */
    void request() {
        failures = 0;
        requested = true;
    }

    /** Whether a rewrite is due; {@code bytes} is the length of all files. A second question gets the same answer. */
    synchronized boolean due(long bytes) {
        int percentage = settings.rewritePercentage();
        if (!grown) {
            grownNanos = clock.nanos();
        }
        grown = percentage > 0 && bytes > settings.rewriteBytesMin() && growth(bytes) >= percentage;
        boolean dueBySize = grown && (!slotsArrive.getAsBoolean() || clock.nanos() - grownNanos >= IMPORT_NANOS_MAX);
        return (isDueBySpace() || requested || dueBySize) && !limited();
    }

    private boolean isDueBySpace() {
        DiskSpace now = space.get();
        if (now == null) {
            return false;
        }
        if (lackedSpace && now.fitsSnapshot()) {
            // An operator has freed space. After the delay, new changes would have taken it.
            failures = 0;
        }
        lackedSpace = !now.fitsSnapshot();
        return now.needsRewrite();
    }

    private long growth(long bytes) {
        return bytes * PERCENT / Math.max(1, baseBytes) - PERCENT;
    }

    private boolean limited() {
        if (!keepsFailing()) {
            delayMinutes = 0;
            return false;
        }
        if (waitsUntilNanos != 0) {
            return clock.nanos() - waitsUntilNanos < 0;
        }
        delayMinutes = DELAY_MINUTES.after(delayMinutes);
        waitsUntilNanos = clock.nanos() + delayMinutes * MINUTE_NANOS;
        log.warning("Background AOF rewrite has repeatedly failed and triggered the limit, will retry in " + delayMinutes
                + " minutes");
        return true;
    }

    // ---- what happens ----

    /** Logs the reason for a rewrite that is due, unless a client has requested it. */
    void announce(long bytes) {
        if (!requested) {
            log.notice("Starting automatic rewriting of AOF on " + growth(bytes) + "% growth"
                    + (grown ? "" : ", because disk space is low"));
        }
    }

    void begun() {
        requested = false;
        startedMs = clock.unixMs();
        count++;
    }

    /** @param bytes the length of all files now */
    void succeeded(long bytes) {
        ended(false);
        baseBytes = bytes;
    }

    void failed() {
        ended(true);
    }

    /** The rewrite was cancelled. As in Redis, this is no failure. */
    void givenUp() {
        lastSeconds = startedMs == 0 ? lastSeconds : (clock.unixMs() - startedMs) / 1000;
        startedMs = 0;
    }

    private synchronized void ended(boolean failed) {
        givenUp();
        waitsUntilNanos = 0;
        grown = false;
        lastFailed = failed;
        failures = failed ? failures + 1 : 0;
    }

    /** Sets the length from which growth is measured, after the files were loaded or if there are none. */
    void base(long bytes) {
        baseBytes = bytes;
    }

    /** Cancels a requested rewrite, because the append-only file was disabled. */
    void cancel() {
        requested = false;
    }

    /** Resets the number of rewrites. */
    void resetCount() {
        count = 0;
    }

    // ---- what is known ----

    boolean requested() {
        return requested;
    }

    long baseBytes() {
        return baseBytes;
    }

    long count() {
        return count;
    }

    int failures() {
        return failures;
    }

    boolean keepsFailing() {
        return failures >= FAILURES_MAX;
    }

    boolean lastFailed() {
        return lastFailed;
    }

    /** The duration of the last rewrite; -1 if there was none. */
    long lastSeconds() {
        return lastSeconds;
    }

    /** The duration of the running rewrite so far; -1 if none is running. */
    long currentSeconds() {
        long started = startedMs;
        return started == 0 ? -1 : (clock.unixMs() - started) / 1000;
    }
}
