package io.granary.gossip.state;

import io.granary.gossip.ReplicationStatus;
import org.jspecify.annotations.Nullable;

/** The failover in which this node takes part, as the replica that takes over or as the primary that hands over. */
public final class OwnFailover {

    /** Whether this node stands for election. */
    public boolean standing;

    /** Whether this node was elected with the input at hand. */
    public boolean elected;

    /** The term that this node has won with the input at hand, also as a primary; otherwise {@link ReplicationStatus#NO_EPOCH}. */
    public long wonTerm = ReplicationStatus.NO_EPOCH;

    /** Whether an operator has forced a failover or a list of voters, and unreachable nodes may still be members of the shard. */
    public boolean forced;

    /** Whether this primary was elected anew, and the voters have no record of the new term yet. */
    public boolean awaitsRecord;

    /** The primary that this node has replaced, until that is on disk and other nodes may be told; null otherwise. */
    public @Nullable Node succeeded;

    /** The save which says that this former primary is a replica. */
    public long demotedFrom;

    /** The replica that is taking over in a manual failover and has asked this primary to pause its writes; null otherwise. */
    public @Nullable Node successor;

    /**
     * The offset at which this primary's replication stream ends while its writes are paused for a manual failover; -1 if they
     * are not paused.
     */
    public long pausedOffset = -1;
}
