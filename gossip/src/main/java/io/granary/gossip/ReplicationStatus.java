package io.granary.gossip;

/**
 * The state of this node's replication.
 *
 * @param offset the replication offset: the end of what a primary has written, or a replica has applied
 * @param epoch the config epoch in which the history began that this offset belongs to, or {@link #NO_EPOCH}
 * @param silenceMs on a replica, the time since the last byte from its primary, or since the link broke if it is down; 0 on a
 *     primary
 * @param synced whether a replica has the data of a completed sync, perhaps with an earlier primary; true on a primary
 * @param linked whether a replica has been in step with the primary that it follows now; true on a primary
 * @param pops whether this process has had the delivery record of a pop
 */
public record ReplicationStatus(long offset, long epoch, long silenceMs, boolean synced, boolean linked, Log log, boolean pops) {

    /** The epoch of a history is not known. */
    public static final long NO_EPOCH = -1;

    /**
     * What stored in-sync sets need to know.
     *
     * @param term as the epoch, but that of the former history while a replica has not reached the beginning of its present one
     * @param syncedOffset with {@code appendfsync always}, the end of the log on disk; otherwise -1
     * @param loading whether the files of the start are not loaded yet
     */
    public record Log(long term, long syncedOffset, boolean loading) {}

    /** Without pops. */
    public ReplicationStatus(long offset, long epoch, long silenceMs, boolean synced, boolean linked, Log log) {
        this(offset, epoch, silenceMs, synced, linked, log, false);
    }

    /** Without files. */
    public ReplicationStatus(long offset, long epoch, long silenceMs, boolean synced, boolean linked) {
        this(offset, epoch, silenceMs, synced, linked, new Log(epoch, -1, false));
    }

    /** Without files, and without an epoch. */
    public ReplicationStatus(long offset, long silenceMs, boolean synced, boolean linked) {
        this(offset, NO_EPOCH, silenceMs, synced, linked);
    }

    /** The same data, before the first link to another primary. */
    public ReplicationStatus unlinked() {
        return new ReplicationStatus(offset, epoch, Long.MAX_VALUE, synced, false, log, pops);
    }

    /** The state of a node that has been neither a primary nor a replica yet. */
    public static final ReplicationStatus NONE = new ReplicationStatus(0, 0, false, false);

    /** A replica that never had a link to its primary: nothing is known of its data. */
    public static final ReplicationStatus UNLINKED = new ReplicationStatus(0, Long.MAX_VALUE, false, false);
}
