package io.granary.node.aof;

import java.util.concurrent.TimeUnit;

/**
 * Decides when the next fsync of {@code appendfsync always} begins, so that one fsync serves all writing clients if possible.
 *
 * <p>After an fsync, its clients get their replies and send their next writes a moment later. Assume that the next fsync begins
 * with the first of these writes, or with the writes that came during the last fsync. Then the other clients have to wait for the
 * fsync after it. Two groups of clients would take turns, and each would wait for the fsyncs of the other. So the next fsync waits
 * until as many clients are waiting as there are in both groups. It waits no longer than half the duration of the last fsync. A
 * single client never waits for others. After an unusually slow fsync some clients may be gone, so no fsync waits longer than
 * {@link #REST_NANOS_MAX}.
 *
 * <p>The counts in this class are totals since the start: how often a client has begun to wait. One thread calls fsync. Any thread
 * may ask whether the next fsync has to begin.
 */
final class GroupCommit {

    /** Long enough for a client on another machine to send its next write. */
    static final long REST_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(10);

    private long covered;
    private long served;
    private long begunNanos;
    /** The next fsync begins when the count reaches this value, or at {@link #latestNanos}. */
    private volatile long goal;
    private volatile long latestNanos;

    /** @param nanos the current time, as in all methods of this class */
    GroupCommit(long nanos) {
        latestNanos = nanos;
    }

    /** An fsync begins. It serves all clients that were counted before the end of the log was read. */
    void begin(long count, long nanos) {
        served = count - covered;
        covered = count;
        begunNanos = nanos;
    }

    /** The fsync has ended, and its clients get their replies. */
    void end(long count, long nanos) {
        latestNanos = nanos + Math.min(REST_NANOS_MAX, (nanos - begunNanos) / 2);
        // a single client begins the next fsync by itself, so the thread needs no timer
        goal = count == covered && served == 1 ? count : count + served;
    }

    /** How long the next fsync still waits for clients at most; 0 if it has to begin now. */
    long restNanos(long count, long nanos) {
        return count >= goal ? 0 : Math.max(0, latestNanos - nanos);
    }
}
