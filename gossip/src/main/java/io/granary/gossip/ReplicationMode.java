package io.granary.gossip;

/** Whether a node waits for its replicas as a primary, according to its last message. */
public enum ReplicationMode {
    /** The node is this one, has sent no message to this process, or is a restarted primary that has yet to settle its role. */
    UNKNOWN,
    /** Redis and Valkey never wait. */
    FOREIGN,
    /** The node runs release 0.7, in which {@code cluster-promise} is off by default, and it is off. */
    ASYNCHRONOUS_BY_DEFAULT,
    ASYNCHRONOUS,
    SYNCHRONOUS
}
