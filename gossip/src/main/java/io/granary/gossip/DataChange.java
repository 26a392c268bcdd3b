package io.granary.gossip;

/** The events by which {@code RecoveryState} informs replication about this node's data: see docs/internals/protocols/recovery.md. */
public enum DataChange {

    /** This node has restarted, and knows no other node. Its history becomes a new branch. */
    RESTARTED_ALONE,

    /** At the start: the files may lack acknowledged writes. The data keeps the epoch of the files, and all syncs are refused. */
    DOUBTED,

    /** At the start: the files are probably complete. Only the syncs of cluster members are refused. */
    PRESUMED,

    /** No other node has more data, so this primary continues its files in its own epoch, and allows syncs. This precedes its lease. */
    ACCEPTED,

    /** Like {@link #ACCEPTED}, but no other node was reachable. The history becomes a new branch. */
    ACCEPTED_ALONE,

    /** The start is complete, so this node allows syncs in any role. This follows the output that sets its role. */
    STARTED,

    /** An operator has forced the promotion that follows, and has given up the writes that this node lacks. */
    FORCED,

    /** The data may belong to another shard. */
    NEWCOMER,

    /** The data belongs to this shard, but the nodes file does not say so yet, so no write counts as stored here. */
    ARRIVED,

    /** The nodes file says that the data belongs to this shard. */
    SETTLED
}
