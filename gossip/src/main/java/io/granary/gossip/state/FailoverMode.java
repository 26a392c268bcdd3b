package io.granary.gossip.state;

/** The kind of manual failover that an operator has requested for this replica. */
public enum FailoverMode {
    NONE,

    /** The replica takes over after its primary has paused its writes. */
    COORDINATED,

    /** The replica takes over as soon as a majority has voted for it. */
    FORCED
}
