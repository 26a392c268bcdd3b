package io.granary.gossip.state;

import io.granary.gossip.ReplicationStatus;
import org.jspecify.annotations.Nullable;

/** The failover in which this node takes part, as the replica that takes over or as the primary that hands over. */
public final class OwnFailover {

    /** Whether this node is a candidate that has requested votes. */
    public boolean campaigning;

    /** Whether this node was elected during the current input. */
    public boolean elected;

    /** Whether CLUSTER FAILOVER TAKEOVER has promoted this node during the current input. */
    public boolean tookOver;

    /** The term that this node has won during the current input, even as a primary; otherwise {@link ReplicationStatus#NO_EPOCH}. */
    public long wonTerm = ReplicationStatus.NO_EPOCH;

    /** Whether an operator has forced a failover or a voter list, and unreachable nodes may still be members of the shard. */
    public boolean forced;

    /** Whether this primary was re-elected, and the voters have no record of the new term yet. */
    public boolean awaitsRecord;

    /** The primary that this node has replaced, until that is on disk and may be announced; null otherwise. */
    public @Nullable Node replacedPrimary;

    /** The generation of the save that records this former primary as a replica. */
    public long demotedFrom;

    /** The replica that is taking over in a manual failover and has asked this primary to pause its writes; null otherwise. */
    public @Nullable Node successor;

    /**
     * The offset at which this primary's replication stream ends while its writes are paused for a manual failover; -1 if they
     * are not paused.
     */
    public long pausedOffset = -1;
}
