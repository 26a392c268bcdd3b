package io.granary.slots.keyspace;

import org.jspecify.annotations.Nullable;

/**
 * Runs the steps of a {@link SnapshotWalk} that need the lock of a slot. While the walk waits for a lock, the owner of that lock may run
 * the step instead, as in flat combining. Otherwise a snapshot could free no memory until the end of a script that needs this memory.
 */
final class LockedSteps {

    private record Step(StripeLock lock, Runnable work) {}

    private final Keyspace keyspace;
    /** Only a thread that holds its lock runs it, and then clears this field. */
    private volatile @Nullable Step waiting;
    private volatile @Nullable RuntimeException failure;

    LockedSteps(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    /** Returns when the work has run. On the thread that walks. */
    void run(int slot, Runnable work) {
        StripeLock lock = keyspace.lock(slot);
        waiting = new Step(lock, work);
        try {
            if (lock.lockUnless(() -> waiting == null)) {
                try {
                    help();
                } finally {
                    lock.unlock();
                }
            }
        } finally {
            waiting = null;
        }
        RuntimeException thrown = failure;
        if (thrown != null) {
            failure = null;
            throw thrown;
        }
    }

    /** Runs the waiting step if this thread holds its lock, and returns whether it has. */
    boolean help() {
        Step step = waiting;
        if (step == null || !step.lock().heldByCurrentThread()) {
            return false;
        }
        try {
            step.work().run();
        } catch (RuntimeException thrown) {
            failure = thrown;
        } catch (Error fault) {
            // the snapshot must fail even if the script survives
            failure = new IllegalStateException(fault);
            throw fault;
        } finally {
            waiting = null;
        }
        return true;
    }
}
