package io.granary.node.replication.replicas;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.granary.node.system.Clock;
import io.granary.node.system.Timer;
import java.util.concurrent.TimeUnit;

/**
 * Decides when a round begins while replies to writes wait for the replicas. A round is the new part of the log, followed by REPLCONF
 * GETACK. As in group commit, it serves all clients that have written since the previous one, and wakes each replica once.
 *
 * <p>A round begins at once if none is in flight. With nearby replicas, the next one begins when the previous one is committed: such a
 * round trip is mostly work, and more rounds would only add to it. A longer round trip is mostly waiting. Then further rounds follow at a
 * steady pace, so that a write waits for little more than its own round trip. As in BBR, the shortest recent round trip counts.
 */
final class AckBatcher {

    /** So many rounds share a round trip, as far as the time between two of them stays within the next two limits. */
    private static final int ROUNDS_PER_ROUND_TRIP = 8;
    private static final long PACE_NANOS_MIN = TimeUnit.MICROSECONDS.toNanos(200);
    private static final long PACE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(2);

    /** Up to this round trip, one round is in flight. */
    private static final long NEARBY_NANOS = 2 * PACE_NANOS_MIN;
    private static final long ROUND_TRIP_AGE_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

    /** If a nearby replica does not reply within this time, the next round begins. */
    private static final long TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final StreamRequests requests;
    private final Runnable send;
    private final Runnable sendSoon;
    private final Clock clock;
    private final Timer timer;
    private final Runnable onTimer = this::onTimer;

    @GuardedBy("this")
    private boolean active;
    /** The end of the last round in flight; 0 if there is none. */
    @GuardedBy("this")
    private long lastEnd;
    @GuardedBy("this")
    private long lastNanos;
    /** The end of the round whose round trip is being measured; 0 if there is none. */
    @GuardedBy("this")
    private long timedEnd;
    @GuardedBy("this")
    private long timedNanos;
    /** 0 before the first measurement. */
    @GuardedBy("this")
    private long roundTripNanos;
    @GuardedBy("this")
    private long measuredNanos;
    @GuardedBy("this")
    private boolean timerSet;

    /**
     * @param send sends the new bytes of the log to the replicas, on this thread if possible
     * @param sendSoon the same for a thread that holds a lock
     */
    AckBatcher(StreamRequests requests, Runnable send, Runnable sendSoon, Clock clock, Timer timer) {
        this.requests = requests;
        this.send = send;
        this.sendSoon = sendSoon;
        this.clock = clock;
        this.timer = timer;
    }

    /**
     * Sets whether this node is a primary with a write quorum, and a replica can answer. Without one the log must not grow: a restarted
     * primary that is demoted continues with a partial sync only from the end of its files.
     */
    synchronized void active(boolean on) {
        active = on;
        if (!on) {
            lastEnd = 0;
            timedEnd = 0;
        }
    }

    /** Called when replies may have started to wait for the end of the log. From any thread that holds no lock. */
    void waiting() {
        if (beginIfDue()) {
            send.run();
        }
    }

    /** As {@link #waiting}, for a thread that may hold the lock of the write quorum. */
    void check() {
        if (beginIfDue()) {
            sendSoon.run();
        }
    }

    /** Called when enough replicas have the log up to this offset. */
    void onCommit(long offset) {
        // an acknowledgement also covers what the replica has received behind the question
        if (complete(offset) && offset < requests.offset()) {
            check();
        }
    }

    /** Returns whether the last round in flight has just ended. */
    private synchronized boolean complete(long offset) {
        if (timedEnd != 0 && offset >= timedEnd) {
            timedEnd = 0;
            // the largest offset says that no replica is needed any more
            if (offset != Long.MAX_VALUE) {
                measure(clock.nanos());
            }
        }
        boolean ends = lastEnd != 0 && offset >= lastEnd;
        if (ends) {
            lastEnd = 0;
        }
        return ends;
    }

    @GuardedBy("this")
    private void measure(long now) {
        if (roundTripNanos == 0 || now - timedNanos <= roundTripNanos || now - measuredNanos > ROUND_TRIP_AGE_NANOS_MAX) {
            roundTripNanos = now - timedNanos;
            measuredNanos = now;
        }
    }

    private synchronized boolean beginIfDue() {
        if (!active || requests.askedOffset() >= requests.offset()) {
            return false;
        }
        long now = clock.nanos();
        if (lastEnd != 0 && waitsForPace(now - lastNanos)) {
            return false;
        }
        if (!requests.appendQuestion()) {
            return false;
        }
        lastEnd = requests.askedOffset();
        lastNanos = now;
        if (timedEnd == 0) {
            timedEnd = lastEnd;
            timedNanos = now;
        }
        return true;
    }

    /** Whether the next round has to wait while the previous one is in flight. The end of that wait begins it. */
    @GuardedBy("this")
    private boolean waitsForPace(long sinceLastNanos) {
        if (roundTripNanos <= NEARBY_NANOS) {
            return sinceLastNanos <= TIMEOUT_NANOS;
        }
        long restNanos = Math.clamp(roundTripNanos / ROUNDS_PER_ROUND_TRIP, PACE_NANOS_MIN, PACE_NANOS_MAX) - sinceLastNanos;
        if (restNanos > 0 && !timerSet) {
            timerSet = true;
            timer.after(restNanos, onTimer);
        }
        return restNanos > 0;
    }

    private void onTimer() {
        synchronized (this) {
            timerSet = false;
        }
        waiting();
    }
}
