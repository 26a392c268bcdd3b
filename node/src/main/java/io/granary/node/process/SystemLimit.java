package io.granary.node.process;

import io.granary.node.process.MemoryMeter.Refusal;

/**
 * The memory beyond which Linux kills the process: that of its cgroup, or of the machine. The data of a file or a primary may exceed
 * {@code memory-limit}, because the node must not lose them. Only this limit ends their load, with an error instead of an OOM kill.
 */
public record SystemLimit(MemoryBudget budget) {

    /** The OOM killer does not wait until the machine has no available memory at all. */
    private static final long MACHINE_MARGIN_BYTES = 16 << 20;

    /** Whether so many further bytes would exceed it, even after a garbage collection. */
    public boolean isExceededBy(long bytes) {
        return isGroupExceededBy(bytes) || budget.limit().machineAvailableBytes() < bytes + MACHINE_MARGIN_BYTES;
    }

    /** As {@link #isExceededBy}, for the cgroup alone. It usually reads only counters. */
    public boolean isGroupExceededBy(long bytes) {
        if (!lacks(bytes)) {
            return false;
        }
        budget.ledger().releaseForRequest(Refusal.AFTER_WRITE);
        return lacks(bytes);
    }

    private boolean lacks(long bytes) {
        long limitBytes = budget.limit().systemBytes();
        if (limitBytes == Long.MAX_VALUE) {
            return false;
        }
        budget.ledger().invalidateIfOld();
        return budget.ledger().usedBytes() + bytes > limitBytes;
    }
}
