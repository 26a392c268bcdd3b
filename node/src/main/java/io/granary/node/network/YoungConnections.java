package io.granary.node.network;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * Limits the number of new connections that one young collection has to copy. From any thread.
 *
 * <p>A connection has about 65 objects, most of them Netty's, and nearly all that it allocates survives. So a burst of connections would
 * fill the young generation with live objects, and cause one long pause. An early collection divides that pause into several short ones.
 * Closed connections cost a collection nothing, and do not count.
 */
final class YoungConnections {

    /** They fit into a survivor space. Copying them and their predecessors takes about 10 ms on a slow core. */
    static final int PER_COLLECTION = 500;

    private final Runnable collection;
    /** The open connections among those that have arrived since the last early collection. */
    private volatile AtomicInteger cohort = new AtomicInteger();

    YoungConnections(Runnable collection) {
        this.collection = collection;
    }

    /** Counts a new connection. Returns the counter that the caller decrements when the connection is closed. */
    AtomicInteger opened() {
        AtomicInteger open = cohort;
        if (open.incrementAndGet() == PER_COLLECTION) {
            cohort = new AtomicInteger();
            collection.run();
        }
        return open;
    }
}
