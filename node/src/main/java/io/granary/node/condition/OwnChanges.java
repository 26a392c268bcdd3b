package io.granary.node.condition;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/**
 * The changes of data that this node makes without a client: it stores slots that arrive, deletes the keys of slots that it has lost,
 * and tells its replicas of both. They wait while writes are paused, because a replica takes over with exactly the part of the
 * replication log that it was told.
 *
 * <p>A change is announced before it checks for a pause, and a pause is set before this class is asked for running changes. So either
 * the change sees the pause, or the thread that has set the pause sees the change. {@link PauseBarrier} does the same for clients.
 */
public final class OwnChanges implements AutoCloseable {

    private static final long POLL_NANOS = 200_000;

    private final NodeCondition condition;
    private final AtomicInteger running = new AtomicInteger();
    private volatile boolean closed;

    public OwnChanges(NodeCondition condition) {
        this.condition = condition;
    }

    /** Begins a change. Returns false if it has to wait. Otherwise the caller must call {@link #end} after the change. */
    public boolean begin() {
        running.incrementAndGet();
        if (!condition.paused() && !closed) {
            return true;
        }
        end();
        return false;
    }

    /** As {@link #begin}, but waits for the end of a pause. Returns false if the node ends. Not for an event loop. */
    public boolean await() {
        while (!closed) {
            if (begin()) {
                return true;
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
        return false;
    }

    public void end() {
        running.decrementAndGet();
    }

    /** Waits for the changes that were running when a pause was set. The caller must not hold the lock of a slot. */
    public void settle() {
        while (running.get() > 0) {
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    /** Whether this node is a replica. Its primary makes the changes then. */
    public boolean ofPrimary() {
        return condition.replica();
    }

    /** The node ends: no further change begins. */
    @Override
    public void close() {
        closed = true;
    }
}
