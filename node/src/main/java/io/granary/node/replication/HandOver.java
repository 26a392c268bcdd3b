package io.granary.node.replication;

/** Receives the result of FAILOVER, in which a replica is asked to become the primary before this node follows it. */
public interface HandOver {

    /** The replica has become the primary, and this node follows it. */
    void done();

    /** The replica has refused. This node still follows it until it is reconfigured. */
    void rejected();
}
