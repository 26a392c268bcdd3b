package io.granary.slots.memory;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.concurrent.locks.LockSupport;

/**
 * A lock that is held only for a few dozen instructions. A thread that has to wait first spins, then yields, and then parks. The lock
 * is not re-entrant, and must not be held during a system call.
 *
 * <p>A long wait means that the holder has lost its core. Waiters that kept running would use up the container's processor time, which the
 * holder needs. They park for a time that doubles, and nothing wakes them, so a release stays a single store.
 */
public class SpinLock {

    private static final int SPINS = 256;
    private static final int YIELDS = 8;
    private static final long PARK_NANOS_MIN = 10_000;
    private static final long PARK_NANOS_MAX = 500_000;
    private static final VarHandle TAKEN;

    static {
        try {
            TAKEN = MethodHandles.lookup().findVarHandle(SpinLock.class, "taken", int.class);
        } catch (ReflectiveOperationException e) {
            throw new ExceptionInInitializerError(e);
        }
    }

    private int taken;

    public final void lock() {
        if (!TAKEN.compareAndSet(this, 0, 1)) {
            spin();
        }
    }

    private void spin() {
        for (int i = 0; i < SPINS + YIELDS; i++) {
            if (take()) {
                return;
            }
            if (i < SPINS) {
                Thread.onSpinWait();
            } else {
                Thread.yield();
            }
        }
        park();
    }

    private void park() {
        boolean interrupted = false;
        for (long nanos = PARK_NANOS_MIN; !take(); nanos = Math.min(2 * nanos, PARK_NANOS_MAX)) {
            LockSupport.parkNanos(this, nanos);
            // an interrupted thread would not park
            interrupted |= Thread.interrupted();
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        // The thread may have used up a wake-up that was meant for its next wait.
        LockSupport.unpark(Thread.currentThread());
    }

    private boolean take() {
        return (int) TAKEN.getOpaque(this) == 0 && TAKEN.compareAndSet(this, 0, 1);
    }

    public final void unlock() {
        TAKEN.setRelease(this, 0);
    }
}
