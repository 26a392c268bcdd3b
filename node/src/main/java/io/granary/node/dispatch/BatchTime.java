package io.granary.node.dispatch;

import io.granary.node.system.Clock;

/**
 * The time that the commands of one event loop see. It is read once for each batch, and again after commands that take long.
 * The class also measures the commands: each one is timed from the end of the one before it.
 */
public final class BatchTime {

    /** The highest age of the time that commands of a batch see, in nanoseconds. */
    private static final long NOW_NANOS_MAX = 1_000_000;

    private final Clock clock;
    private long nowMs;
    private long nowReadNanos;
    private long lapNanos;

    BatchTime(Clock clock) {
        this.clock = clock;
    }

    void begin() {
        begin(clock.unixMs());
    }

    /** Begins a script. The time does not advance while the script runs. */
    void begin(long scriptNowMs) {
        nowMs = scriptNowMs;
        lapNanos = clock.nanos();
        nowReadNanos = lapNanos;
    }

    /** Takes over the time of another dispatcher that runs commands of the same batch. */
    void continueFrom(BatchTime other) {
        nowMs = other.nowMs;
        lapNanos = other.lapNanos;
        nowReadNanos = other.nowReadNanos;
    }

    /** The time that the commands see. */
    public long nowMs() {
        return nowMs;
    }

    /** When the last call ended, or the batch began: where the time of the next one begins, in monotonic nanoseconds. */
    public long lapNanos() {
        return lapNanos;
    }

    /** Ends a lap; returns how long it has taken in nanoseconds. */
    public long lap() {
        long began = lapNanos;
        lapNanos = clock.nanos();
        return lapNanos - began;
    }

    /**
     * Moves the beginning of the current lap back, so that it includes earlier ones: the time of EXEC includes all its
     * commands.
     */
    void lapSince(long nanos) {
        lapNanos = nanos;
    }

    /** Reads the clock again if the batch has run for long. */
    public void refresh() {
        if (lapNanos - nowReadNanos >= NOW_NANOS_MAX) {
            nowMs = clock.unixMs();
            nowReadNanos = lapNanos;
        }
    }
}
