package io.granary.node.cluster;

/** The replicas of this node, as receivers of migrating and importing slots. */
public interface SlotReplicas {

    /** Whether there are replicas that need CLUSTER SETSLOT in the replication stream, and none that forbids it. */
    boolean understandSlots();

    /** Whether no replica reads the replication stream at this moment. */
    boolean areAbsent();

    /** Appends a request about a slot to the stream. Redirects wait for it as for a write. Returns false while a replica takes over. */
    boolean tell(byte[] request, int slot);

    /** The end of the stream. */
    long offset();

    /** Waits until all replicas that keep up have confirmed the requests. Returns false after the timeout. Not for an event loop. */
    boolean awaitAll(long timeoutMs);
}
