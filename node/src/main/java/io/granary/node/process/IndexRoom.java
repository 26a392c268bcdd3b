package io.granary.node.process;

import java.util.function.LongSupplier;

/**
 * By how much the {@link MemoryBudget} lets search indexes grow. They may enter the reserve, so that buffers give way to them. During one
 * shortage they also get a small overdraft, so that a search can still index the latest writes. From any thread.
 */
public final class IndexRoom {

    private static final long OVERDRAFT_BYTES_MAX = 1 << 20;

    private final MemoryBudget budget;
    private final LongSupplier indexBytes;
    /** The size of all indexes when the shortage began. */
    private volatile long beforeShortageBytes;

    public IndexRoom(MemoryBudget budget, LongSupplier indexBytes) {
        this.budget = budget;
        this.indexBytes = indexBytes;
    }

    /** The highest number without a limit. */
    public long bytes() {
        long room = budget.roomBytes(MemoryConsumer.INDEX);
        long used = indexBytes.getAsLong();
        if (budget.knownRoomBytes() > 0 || used < beforeShortageBytes) {
            beforeShortageBytes = used;
        }
        return Math.max(room, beforeShortageBytes + Math.min(OVERDRAFT_BYTES_MAX, budget.limit().keptBytes()) - used);
    }
}
