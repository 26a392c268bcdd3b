package io.granary.node.snapshot;

/** The load that clients put on the node. Background work uses it to leave them enough time. From any thread. */
public interface Demand {

    /** How many commands the node has run. */
    long commands();

    /** How long a request would have waited for its event loop at the time of the previous call. */
    long waitNanos();
}
