package io.granary.node.system;

import java.util.concurrent.TimeUnit;

/** Tells any thread for how long an operation has been running. One thread at a time starts and stops it. */
public final class Stopwatch {

    private final Clock clock;
    private volatile boolean running;
    private volatile long startNanos;

    public Stopwatch(Clock clock) {
        this.clock = clock;
    }

    public void start() {
        startNanos = clock.nanos();
        running = true;
    }

    public void stop() {
        running = false;
    }

    /** 0 if no operation runs. */
    public long runningMs() {
        long nowNanos = clock.nanos();
        return running ? Math.max(0, TimeUnit.NANOSECONDS.toMillis(nowNanos - startNanos)) : 0;
    }
}
