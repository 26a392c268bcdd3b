package io.granary.node.condition;

import io.granary.node.config.BooleanSetting;
import io.granary.node.config.Configuration;
import io.granary.node.config.LongSetting;
import io.granary.node.fault.Faults;
import io.granary.node.process.MemoryBudget;
import io.granary.node.system.Clock;
import io.granary.slots.keyspace.Compaction;
import io.granary.slots.keyspace.Keyspace;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Decides when the node runs its {@link Compaction}, and for which share of the time: {@code activedefrag} and its directives. The work is
 * done in slices of {@code active-defrag-cycle-us}. The more memory is wasted, the shorter are the pauses between them.
 *
 * <p>Housekeeping runs the slices. But an event loop with long pipelines seldom gets to its housekeeping, while its evictions waste memory
 * fastest. So a thread that has evicted keys also runs a slice that is due ({@link #help}).
 */
public final class ActiveDefrag {

    /** The result of {@link #work} if there is nothing to do. */
    public static final long IDLE = -1;

    private static final long SLICE_NANOS_MIN = TimeUnit.MICROSECONDS.toNanos(10);
    private static final long CLAIM_SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    /** How often the node tries again to free slabs whose cells could not move. */
    private static final long RETRY_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** The thresholds are so many times lower shortly before the memory limit makes the node refuse requests. */
    private static final int URGENCY = 3;

    private final Keyspace keyspace;
    private final Compaction compaction;
    private final NodeCondition condition;
    private final Clock clock;
    private final Faults faults;
    private final BooleanSetting enabled;
    private final LongSetting ignoredBytes;
    private final LongSetting lowerPercent;
    private final LongSetting upperPercent;
    private final LongSetting effortMin;
    private final LongSetting effortMax;
    private final LongSetting visitsMax;
    private final LongSetting sliceMicros;
    private final AtomicLong endedNanos = new AtomicLong();

    /** The thread that holds this lock runs a slice, and writes the following fields. */
    private final ReentrantLock turn = new ReentrantLock();
    private volatile int effort;
    private volatile long begunNanos;
    private volatile long dueNanos;
    private long retriedNanos;

    public ActiveDefrag(Keyspace keyspace, NodeCondition condition, Clock clock, Faults faults, Configuration configuration) {
        this.keyspace = keyspace;
        this.condition = condition;
        this.clock = clock;
        this.faults = faults;
        compaction = keyspace.compaction();
        enabled = configuration.flag("activedefrag");
        ignoredBytes = configuration.number("active-defrag-ignore-bytes");
        lowerPercent = configuration.number("active-defrag-threshold-lower");
        upperPercent = configuration.number("active-defrag-threshold-upper");
        effortMin = configuration.number("active-defrag-cycle-min");
        effortMax = configuration.number("active-defrag-cycle-max");
        visitsMax = configuration.number("active-defrag-max-scan-fields");
        sliceMicros = configuration.number("active-defrag-cycle-us");
        retriedNanos = clock.nanos();
    }

    /** Runs a slice if compaction is running and the slice is due. From any thread. */
    public void help() {
        if (effort > 0) {
            work();
        }
    }

    /** Runs a slice if one is due. Returns the nanoseconds until the next one, or {@link #IDLE}. From any thread. */
    public long work() {
        long sliceNanos = Math.max(SLICE_NANOS_MIN, TimeUnit.MICROSECONDS.toNanos(sliceMicros.value()));
        if (!turn.tryLock()) {
            return sliceNanos;
        }
        try {
            long nowNanos = clock.nanos();
            return effort > 0 && dueNanos - nowNanos > 0 ? dueNanos - nowNanos : slice(nowNanos, sliceNanos);
        } catch (RuntimeException | Error fault) {
            faults.fatal("compaction", fault);
            return IDLE;
        } finally {
            turn.unlock();
        }
    }

    /**
     * Frees all garbage and compacts without pauses, if the reserve is near. The replay of an append-only file calls this between its
     * commands, without locks: it repeats hours of writes in seconds, so housekeeping cannot keep up with it.
     */
    public void catchUp() {
        MemoryBudget budget = condition.budget();
        if (!budget.isLimited() || budget.roomBytes() >= budget.limit().stepBytes()) {
            return;
        }
        turn.lock();
        try {
            while (keyspace.reclaim() || compaction.work(budget.limit().keptBytes(), visitsMax.value(), () -> false)) {
                // housekeeping may hold a lock that these steps need
                LockSupport.parkNanos(1);
            }
        } finally {
            turn.unlock();
        }
    }

    /**
     * Compacts between two commands of a script or transaction, even with {@code activedefrag no}. A unit that moves data into cells of
     * another size leaves gaps, and its locks keep housekeeping from closing them. It may wait for the turn although it holds these locks,
     * because the owner of the turn gives up on a lock.
     */
    public void workInsideUnit(long toleratedBytes, long targetPageBytes) {
        turn.lock();
        try {
            compaction.workInsideUnit(toleratedBytes, targetPageBytes);
        } catch (RuntimeException | Error fault) {
            faults.fatal("compaction", fault);
        } finally {
            turn.unlock();
        }
    }

    /** Runs a slice at once, even with {@code activedefrag no}. Returns false if there is nothing to do. The caller holds no lock. */
    boolean workForClaim(long toleratedBytes) {
        if (!turn.tryLock()) {
            return true;
        }
        try {
            long begun = clock.nanos();
            return compaction.work(toleratedBytes, visitsMax.value(), () -> clock.nanos() - begun >= CLAIM_SLICE_NANOS);
        } catch (RuntimeException | Error fault) {
            faults.fatal("compaction", fault);
            return false;
        } finally {
            turn.unlock();
        }
    }

    /** The bytes that compaction would free, approximately. */
    long wastedBytes() {
        return compaction.wastedBytes();
    }

    private long slice(long nowNanos, long sliceNanos) {
        if (nowNanos - retriedNanos >= RETRY_NANOS) {
            retriedNanos = nowNanos;
            compaction.retry();
        }
        boolean nearReserve = condition.budget().knownRoomBytes() < condition.budget().limit().stepBytes();
        int urgency = nearReserve ? URGENCY : 1;
        long baseBytes = Math.max(1, keyspace.usedMemory() / urgency);
        long tolerated = !enabled.value() ? Long.MAX_VALUE
                : Math.max(ignoredBytes.value() / urgency, baseBytes / 100 * lowerPercent.value());
        if (!mayWork() || !compaction.work(tolerated, visitsMax.value(), () -> clock.nanos() - nowNanos >= sliceNanos)) {
            endedNanos.addAndGet(currentNanos());
            effort = 0;
            // the gaps of a flush are above this, and close by themselves
            if (mayWork() && compaction.wastedBytes() <= tolerated) {
                condition.budget().sizing().gapsHaveSettled();
            }
            return IDLE;
        }
        begunNanos = effort == 0 ? nowNanos : begunNanos;
        int percent = compaction.isRequested() ? effortMax.intValue() : effortFor(100.0 * compaction.wastedBytes() / baseBytes);
        long pauseNanos = sliceNanos * (100 - percent) / percent;
        dueNanos = clock.nanos() + pauseNanos;
        effort = percent;
        return pauseNanos;
    }

    /** A busy script may hold any lock. A snapshot that is being loaded cannot move, and a replay has {@link #catchUp}. */
    private boolean mayWork() {
        return (enabled.value() || compaction.isRequested()) && !condition.halted() && !condition.scriptsBusy() && !condition.awaitsData();
    }

    /** As in Redis, the effort rises in a straight line between the two thresholds. */
    private int effortFor(double wastedPercent) {
        double share = (wastedPercent - lowerPercent.value()) / Math.max(1, upperPercent.value() - lowerPercent.value());
        return (int) Math.round(effortMin.value() + Math.clamp(share, 0, 1) * (effortMax.value() - effortMin.value()));
    }

    // ---- for INFO

    /** The percentage of one core that compaction may take now; 0 if it is not running. */
    public int effort() {
        return effort;
    }

    /** For how long compaction has been running, with its pauses; 0 if it is not. */
    public long currentMs() {
        return TimeUnit.NANOSECONDS.toMillis(currentNanos());
    }

    private long currentNanos() {
        return effort == 0 ? 0 : clock.nanos() - begunNanos;
    }

    /** The sum of all these times. */
    public long totalMs() {
        return TimeUnit.NANOSECONDS.toMillis(endedNanos.get() + currentNanos());
    }

    public Compaction.Counts counts() {
        return compaction.counts();
    }

    /** CONFIG RESETSTAT. */
    public void resetCounts() {
        endedNanos.set(0);
        counts().reset();
    }
}
