package io.granary.gossip;

/**
 * A point in the replication log of a shard, as the term and the index of an entry in Raft.
 *
 * @param term the epoch in which the history began that the offset belongs to, or {@link ReplicationStatus#NO_EPOCH}
 */
public record LogPosition(long term, long offset) {

    public static final LogPosition NONE = new LogPosition(ReplicationStatus.NO_EPOCH, 0);

    public boolean hasTerm() {
        return term != ReplicationStatus.NO_EPOCH;
    }

    /** Whether the log has no entry. A node with obsolete files reports offset 1. */
    public boolean isEmpty() {
        return offset <= 1;
    }

    /** If a term is unknown, only the offsets are compared. */
    public boolean isAfter(LogPosition other) {
        return hasTerm() && other.hasTerm() && term != other.term ? term > other.term : offset > other.offset;
    }

    /** Whether this position is certainly not before the other one. */
    public boolean reaches(LogPosition other) {
        return hasTerm() && other.hasTerm() && !other.isAfter(this);
    }
}
