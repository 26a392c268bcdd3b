package io.granary.node.system;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** Wakes a thread that waits for any of several events. An event that comes before the thread waits is not lost. */
public final class Signal {

    private final Semaphore events = new Semaphore(0);

    /** Reports an event. Thread-safe. */
    public void raise() {
        if (events.availablePermits() == 0) {
            events.release();
        }
    }

    /** Waits for the next event, or until the timeout. */
    public void await(long timeoutMs) throws InterruptedException {
        events.tryAcquire(timeoutMs, TimeUnit.MILLISECONDS);
        events.drainPermits();
    }
}
