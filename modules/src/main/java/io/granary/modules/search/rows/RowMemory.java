package io.granary.modules.search.rows;

import io.granary.slots.command.CommandException;
import io.granary.slots.keyspace.HeapShare;

/** The heap that the steps of one request occupy with collected rows. All requests together have a limit. */
public final class RowMemory implements AutoCloseable {

    /** The heap is taken in parts of this size. */
    private static final long PART_BYTES = 1 << 16;

    private static final int MEGABYTE = 1 << 20;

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
        if (!share.take(part)) {
            throw new CommandException("The groups and sorted rows of all searches need more than " + share.bytes() / MEGABYTE
                    + " MB. Use a narrower query, fewer fields, or a LIMIT behind SORTBY");
        }
        taken += part;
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
