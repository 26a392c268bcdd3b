package io.granary.node.process;

import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/** The highest sample of the last three to four seconds. One thread adds samples, and any thread reads. */
final class RecentMaximum {

    private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The maximum of each period, as a ring. The time before the first sample is unknown, so it has the highest number. */
    private final long[] periods = {Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE};
    private int current;
    private long begunNanos;
    private volatile long value = Long.MAX_VALUE;

    RecentMaximum(long nowNanos) {
        begunNanos = nowNanos;
    }

    /** A pause of the process ends only one period, so that a single sample never decides. */
    void add(long sample, long nowNanos) {
        if (nowNanos - begunNanos >= PERIOD_NANOS) {
            begunNanos = nowNanos;
            current = (current + 1) % periods.length;
            periods[current] = sample;
        }
        periods[current] = Math.max(periods[current], sample);
        value = Arrays.stream(periods).max().orElseThrow();
    }

    long value() {
        return value;
    }
}
