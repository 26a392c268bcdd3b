package io.granary.slots.command;

import io.granary.slots.keyspace.HeapShare;

/** The heap that the steps of one request occupy with collected rows. All requests together have a limit. */
public final class RowMemory implements AutoCloseable {

    /** The heap is taken in parts of this size. */
    private static final long PART_BYTES = 1 << 16;


    private final HeapShare share;
    private long taken;
    private long used;

    public RowMemory(HeapShare share) {
        this.share = share;
    }

    /** Takes heap for rows, or throws an error for the client. */
    public void take(long bytes) {
        used += bytes;
        if (used <= taken) {
            return;
        }
        long part = Math.max(PART_BYTES, used - taken);
        HeapRoom.take(share, part);
        taken += part;
    }

    public HeapShare share() {
        return share;
    }

    public long used() {
        return used;
    }

    /** Gives heap back to the same request. */
    public void give(long bytes) {
        used -= bytes;
    }

    @Override
    public void close() {
        share.give(taken);
        taken = 0;
        used = 0;
    }
}
