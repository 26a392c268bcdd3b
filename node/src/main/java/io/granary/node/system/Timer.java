package io.granary.node.system;

/** Runs short tasks later, on an event loop. */
public interface Timer {

    /** From any thread. A node that is stopping may drop the task. */
    void after(long delayNanos, Runnable task);
}
