package io.granary.node.system;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** A point in time at which a wait ends. */
public record Deadline(Clock clock, long atNanos) {

    public static Deadline inMs(Clock clock, long ms) {
        return inNanos(clock, TimeUnit.MILLISECONDS.toNanos(ms));
    }

    public static Deadline inNanos(Clock clock, long nanos) {
        return new Deadline(clock, clock.nanos() + nanos);
    }

    /**
     * Polls a condition, at least once. Not for an event loop.
     *
     * @return false if the deadline passes first, or if the thread is interrupted; it then stays interrupted
     */
    public boolean await(long pollNanos, BooleanSupplier condition) {
        return await(pollNanos, condition, () -> false);
    }

    /** As {@link #await(long, BooleanSupplier)}, but also returns false when the wait has become pointless. */
    public boolean await(long pollNanos, BooleanSupplier condition, BooleanSupplier pointless) {
        while (!condition.getAsBoolean()) {
            if (clock.nanos() - atNanos >= 0 || pointless.getAsBoolean() || Thread.currentThread().isInterrupted()) {
                return false;
            }
            LockSupport.parkNanos(pollNanos);
        }
        return true;
    }
}
