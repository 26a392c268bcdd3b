package io.granary.slots.keyspace;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * The right to take the locks of stripes in any order, which one thread has at a time. A script needs it if it learns its slots only
 * while it runs: after its first write, it can release no lock.
 *
 * <p>The holder always gets its locks. A thread with one lock waits for no other. A thread that is collecting several locks has done no
 * work yet, so it releases them when the holder waits for one of them ({@link StripeLocks#lock}). The permit has no next holder until this
 * thread has all its locks. Otherwise a series of scripts could delay a failover for ever.
 */
public final class LockingPermit {

    private static final int NONE = -1;

    private final StripeLock lock = new StripeLock();
    private final AtomicInteger overtaken = new AtomicInteger();
    private volatile int awaited = NONE;

    /**
     * Takes the permit, unless that needs more than a fraction of a millisecond.
     *
     * @throws HeldLongException if a busy script has it
     */
    public boolean tryTake() {
        return overtaken.get() == 0 && lock.lockUnlessBusy();
    }

    /** The lock that the holder has. */
    public StripeLock lock() {
        return lock;
    }

    /** Announces the stripe for which the holder waits. */
    public void beginWait(int stripe) {
        awaited = stripe;
    }

    public void endWait() {
        awaited = NONE;
    }

    /** The stripe for which the holder waits; negative if there is none. */
    int awaited() {
        return awaited;
    }

    /** Adds to the number of threads that have released their locks for the holder, and still need them. */
    void countOvertaken(int more) {
        overtaken.addAndGet(more);
    }
}
