package io.granary.gossip.state;

/** How far this node relies on the nodes file with which it has started; see {@code Recall}. */
public enum OwnMemory {
    /** This node has no write quorum, and has not heard yet whether the cluster has got the promise since. */
    UNCHECKED,
    /** This node asks the others what it may have forgotten. Meanwhile it does not serve, vote, promise or confirm. */
    RECALLING,
    TRUSTED
}
