package io.granary.node.cluster;

/** The replicas of this node, as receivers of migrating and importing slots. */
public interface SlotReplicas {

    /** Whether there are replicas, and all of them understand CLUSTER SETSLOT in the replication stream. */
    boolean understandSlots();

    /** Whether no replica reads the replication stream at this moment. */
    boolean areAbsent();

    /** Appends a request to the replication stream. Returns false while nothing may be appended, because a replica takes over. */
    boolean tell(byte[] request);

    /** Waits until all replicas that keep up have confirmed the requests. Returns false after the timeout. Not for an event loop. */
    boolean awaitAll(long timeoutMs);
}
