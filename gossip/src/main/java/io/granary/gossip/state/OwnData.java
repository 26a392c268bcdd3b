package io.granary.gossip.state;

import io.granary.gossip.ReplicationStatus;

/** How complete the data of this node is. It decides whether this node may lead its shard. */
public final class OwnData {

    /** The last known state of this node's replication. */
    public ReplicationStatus replication = ReplicationStatus.NONE;

    /**
     * Whether this node came from another shard and has not been in sync with its new primary yet. Then its data belongs to the
     * old shard.
     */
    public boolean newcomer;

    /** Whether this node is a primary that has lost data and waits for a replica to replace it; see {@code StepDown}. */
    public boolean behind;
}
