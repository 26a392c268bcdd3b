package io.granary.node.snapshot;

import java.util.concurrent.TimeUnit;

/**
 * Calculates how long a slot migration rests after a turn, as a multiple of the turn's duration. It rests only while clients suffer.
 *
 * <p>The effect of a turn on clients depends on the machine. There is none if some cores are idle. So the effect is measured: after each
 * turn, the node tells how long a request waits for its event loop. Clients suffer if this wait is long on average, and if they are there
 * to notice it. The commands per second times the wait give the number of requests that wait at a time (Little's law). For a tool that
 * polls an idle node, this number is near 0. For a single client that sends one request after the other, it is near 1.
 *
 * <p>Clients also wait if they saturate the node themselves, or if other programs need the machine. So the multiple has a limit.
 */
final class Restraint {

    private static final long TOLERABLE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final double WAITING_REQUESTS_LEAST = 0.5;
    private static final int RESTS_MOST = 8;
    private static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private int rests;
    private long periodBeganNanos;
    private long servedBefore;
    private long waitsNanos;
    private int waits;

    /** @param served the number of commands so far */
    Restraint(long nowNanos, long served) {
        periodBeganNanos = nowNanos;
        servedBefore = served;
    }

    /**
     * The multiple for the turn that has just ended.
     *
     * @param waitNanos how long a request has waited lately
     */
    int rests(long nowNanos, long served, long waitNanos) {
        waitsNanos += waitNanos;
        waits++;
        long nanos = nowNanos - periodBeganNanos;
        if (nanos >= PERIOD_NANOS) {
            double meanNanos = (double) waitsNanos / waits;
            boolean suffering = meanNanos > TOLERABLE_NANOS && (served - servedBefore) * meanNanos / nanos >= WAITING_REQUESTS_LEAST;
            rests = suffering ? Math.clamp(2L * rests, 1, RESTS_MOST) : rests / 2;
            periodBeganNanos = nowNanos;
            servedBefore = served;
            waitsNanos = 0;
            waits = 0;
        }
        return rests;
    }
}
