package io.granary.gossip;

/** What replication must know about the data of this node. {@code RecoveryState} decides it: docs/internals/protocols/recovery.md. */
public enum DataChange {

    /** This node has restarted, and knows no node that it could ask. Its history becomes a new branch. */
    RESTARTED_ALONE,

    /** At the start: the files may lack acknowledged writes. The data keep the epoch of the files, and all syncs are refused. */
    DOUBTED,

    /** At the start: the files are probably complete. Only the syncs of members are refused. */
    PRESUMED,

    /** No other node has more, so this primary continues its files in its own epoch, and allows syncs. This precedes its lease. */
    ACCEPTED,

    /** As {@link #ACCEPTED}, but no other node could be asked. The history becomes a new branch. */
    ACCEPTED_ALONE,

    /** The start is over, so this node allows syncs in any role. This follows the order to follow or to lead. */
    STARTED,

    /** The data may be those of another shard. */
    NEWCOMER,

    /** The data are those of this shard, but the nodes file does not say so yet. So no write counts as stored here. */
    ARRIVED,

    /** The nodes file says that the data are those of this shard. */
    SETTLED
}
