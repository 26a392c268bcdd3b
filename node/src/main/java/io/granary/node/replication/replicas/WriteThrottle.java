package io.granary.node.replication.replicas;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.granary.node.condition.NodeCondition;
import io.granary.node.condition.Restriction;
import io.granary.node.replication.ReplicationLog;
import io.granary.node.system.Clock;
import io.granary.node.system.Timer;
import java.util.concurrent.TimeUnit;

/**
 * Slows the writers of a primary down while an advancing replica is too far behind: {@code repl-throttle-lag}.
 *
 * <h2>When</h2>
 * A replica is too far behind if it needs more than that time for the rest of the log at its measured speed, and if its socket does not
 * take this rest. So the bytes on a long line do not count. A replica that has not advanced since it fell behind has no speed, and slows no
 * client. Neither does one that is not meant to take over ({@link ReplicaFitness}).
 *
 * <h2>How</h2>
 * The log may then grow a little more slowly than the replica applies it. If it grows faster, all writes wait for some milliseconds. So a
 * replica that is gigabytes behind after a full sync catches up without stopping the clients. The rate has a floor, because a sick
 * replica must not take its shard down.
 *
 * <h2>For the disk</h2>
 * If memory is low, and a spool does not bring its bytes to disk fast enough, these bytes may grow only at the rate of the floor. A disk
 * that is faster than the floor then catches up.
 */
final class WriteThrottle {

    /** No writer waits for a replica whose socket has taken all but so many bytes. */
    static final long WAITING_BYTES_MIN = 1 << 20;

    private static final double SHARE_OF_SPEED = 0.75;
    private static final double FLOOR_BYTES_PER_NANO = (4 << 20) / 1e9;
    private static final long WAIT_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(5);
    private static final long WAIT_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(250);

    /** Clients get this time between two waits, even if expiry or eviction alone exceed the rate. */
    private static final long OPEN_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(1);

    private final ReplicationLog history;
    private final ReplicaSettings settings;
    private final NodeCondition condition;
    private final SyncCounts counts;
    private final Clock clock;
    private final Timer timer;
    private final Account ofSpools;
    @GuardedBy("this")
    private long openedNanos;

    WriteThrottle(ReplicationLog history, ReplicaSettings settings, NodeCondition condition, SyncCounts counts, Clock clock, Timer timer) {
        this.history = history;
        this.settings = settings;
        this.condition = condition;
        this.counts = counts;
        this.clock = clock;
        this.timer = timer;
        openedNanos = clock.nanos();
        ofSpools = new Account(0, openedNanos);
    }

    /** What the writers have used of the rate of one replica, or of the spools. Changed under the monitor of the throttle. */
    static final class Account {

        private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(2);

        private long offset;
        /** When the log should have reached this offset. */
        private long dueNanos;
        private volatile long waitedNanos;
        private volatile boolean exempt;

        Account(long offset, long nowNanos) {
            this.offset = offset;
            dueNanos = nowNanos;
            waitedNanos = nowNanos - RECENT_NANOS;
        }

        /** Sets whether no writer waits for this replica. From any thread. */
        void exempt(boolean on) {
            exempt = on;
        }

        boolean isExempt() {
            return exempt;
        }

        boolean hasWaitedRecently(long nowNanos) {
            return nowNanos - waitedNanos < RECENT_NANOS;
        }
    }

    /** The log has grown. Any thread may call this that holds no lock. */
    void check(ReplicaLink link) {
        double speed = link.bytesPerNano();
        if (speed == 0 || !link.maySlowWriters() || condition.replica() || isThrottling()) {
            return;
        }
        long allowedBytes = (long) (speed * settings.throttleLagNanos());
        long excessBytes = Math.min(history.offset() - link.ackedOffset() - allowedBytes, link.waitingBytes() - WAITING_BYTES_MIN);
        if (excessBytes > 0) {
            charge(link.account(), history.offset(), Math.max(FLOOR_BYTES_PER_NANO, SHARE_OF_SPEED * speed), excessBytes);
        }
    }

    /** A crowded spool has grown. Any thread may call this, also with the locks of slots. */
    synchronized void spoolGrew(long bytes) {
        if (!condition.replica()) {
            charge(ofSpools, ofSpools.offset + bytes, FLOOR_BYTES_PER_NANO, Long.MAX_VALUE);
        }
    }

    private synchronized void charge(Account account, long offset, double bytesPerNano, long excessBytes) {
        long now = clock.nanos();
        long earlyNanos = account.dueNanos + (long) ((offset - account.offset) / bytesPerNano) - now;
        // a wait that has ended late leaves a small credit
        long waitNanos = Math.clamp(earlyNanos, -WAIT_NANOS_MIN, Math.min(WAIT_NANOS_MAX, (long) (excessBytes / bytesPerNano)));
        account.offset = offset;
        account.dueNanos = now + waitNanos;
        if (waitNanos >= WAIT_NANOS_MIN && now - openedNanos >= OPEN_NANOS_MIN && !isThrottling()) {
            account.waitedNanos = now;
            counts.throttled(waitNanos);
            timer.after(waitNanos, this::open);
            condition.restrictions().set(Restriction.THROTTLE, true);
        }
    }

    private synchronized void open() {
        condition.restrictions().set(Restriction.THROTTLE, false);
        openedNanos = clock.nanos();
    }

    private boolean isThrottling() {
        return condition.restrictions().isActive(Restriction.THROTTLE);
    }
}
