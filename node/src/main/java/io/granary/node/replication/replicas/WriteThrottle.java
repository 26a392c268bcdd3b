package io.granary.node.replication.replicas;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.granary.node.condition.NodeCondition;
import io.granary.node.condition.Restriction;
import io.granary.node.replication.ReplicationLog;
import io.granary.node.system.Clock;
import io.granary.node.system.Timer;
import java.util.concurrent.TimeUnit;

/**
 * Applies backpressure to the writers of a primary while a replica advances but lags too far: {@code repl-throttle-lag}.
 *
 * <p>WHEN. A replica lags too far if it needs more than that time for the rest of the log at its measured throughput, and if its socket
 * does not accept this rest. The bytes in flight on a high-latency network therefore do not count. A replica that has not advanced since it
 * fell behind has no throughput, and throttles no client. Neither does one that is not meant to take over ({@link ReplicaFitness}).
 *
 * <p>HOW. The log may then grow a little more slowly than the replica applies it. If it grows faster, all writes wait for some
 * milliseconds. A replica that is gigabytes behind after a full sync thus catches up without stopping the clients. The rate has a floor,
 * because an unhealthy replica must not take its shard down.
 *
 * <p>SPILLING. If memory is low, and a spool does not write its bytes to disk fast enough, these bytes may grow only at the floor rate. A
 * disk that is faster than the floor then catches up.
 */
final class WriteThrottle {

    /** No writer waits for a replica whose socket has accepted all but this many bytes. */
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

    /** The rate limiter of one replica, or of the spools. Changed under the monitor of the throttle. */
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

        /** Sets whether writers are never throttled for this replica. Thread-safe. */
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

    /** Called when the log has grown. Any thread that holds no lock may call this. */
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

    /** Called when a spool has grown under memory pressure. Any thread may call this, even with the locks of slots. */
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
