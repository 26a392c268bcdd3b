package io.granary.node.replication.replicas;

/** The acknowledged offsets and the state of a replica. */
interface ReplicaProgress {

    /** Whether the replica was sent its whole snapshot, or needs none. */
    boolean isOnline();

    /** Whether the replica has acknowledged an offset. Before that, it may lack even the data of offset 0. */
    boolean hasAcknowledged();

    /** Whether the replica is loading its first data. Then it sends signs of life, but no offset. */
    boolean isLoading();

    /** The offset that the replica has acknowledged. */
    long ackedOffset();

    /** The offset up to which the append-only file of the replica is on disk; 0 if it has no such file. */
    long fsyncedOffset();

    /** Seconds since the last message of the replica; 0 before it is online. */
    long lagSeconds();
}
