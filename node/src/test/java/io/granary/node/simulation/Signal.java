package io.granary.node.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Wakes the threads that wait for a change. */
final class Signal {

    private final List<Thread> waiting = new ArrayList<>(1);

    void fire() {
        waiting.forEach(LockSupport::unpark);
    }

    /**
     * Waits until a condition holds. Returns false after the timeout, or if the thread is interrupted.
     *
     * @param timeoutMs 0 for none
     */
    boolean await(BooleanSupplier condition, long timeoutMs) {
        Host host = Simulation.current().scheduler().host();
        long begunNanos = host.nanos();
        Thread thread = Thread.currentThread();
        while (!condition.getAsBoolean()) {
            long leftNanos = timeoutMs == 0 ? Long.MAX_VALUE : TimeUnit.MILLISECONDS.toNanos(timeoutMs) - (host.nanos() - begunNanos);
            if (leftNanos <= 0 || thread.isInterrupted()) {
                return false;
            }
            waiting.add(thread);
            LockSupport.parkNanos(leftNanos);
            waiting.remove(thread);
        }
        return true;
    }
}
