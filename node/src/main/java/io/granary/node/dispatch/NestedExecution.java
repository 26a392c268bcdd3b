package io.granary.node.dispatch;

import io.granary.node.transaction.CommandQueue;
import java.util.BitSet;

/**
 * Runs commands inside the one that runs now, which is EXEC or runs a script. That command holds the locks of all their keys,
 * and all their changes are one unit in the replication log. Each dispatcher has one instance.
 */
public interface NestedExecution {

    /**
     * Whether the transaction must be refused after EXEC has taken its locks, because its slot or the role of primary has moved.
     * Writes the error.
     */
    boolean redirectIfMoved();

    /** Runs the queued commands in their order, and writes a reply for each. */
    void run(CommandQueue queue);

    /** Serves the clients that wait for keys which the commands have changed. The locks of the stripes are still held. */
    void serveWaiting(BitSet stripes);
}
