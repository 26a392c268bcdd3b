package io.granary.node.scripting;

import io.granary.node.process.MemoryBudget;
import io.granary.node.process.MemoryConsumer;
import io.granary.node.process.MemoryLimit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Bounds the number of scripts that may write at the same time. After its first write, each of them is entitled to
 * {@link MemoryLimit#unitBytes}, and nothing tells beforehand whether it needs them. The reserve covers one script: the holder of the
 * {@code LockingPermit}. Each further one needs a share of the same size in the free memory. From any thread.
 */
final class ReserveShares {

    private final AtomicInteger taken = new AtomicInteger();

    /** Returns false if the script needs the permit instead. */
    boolean tryTake(MemoryBudget budget) {
        if (taken.incrementAndGet() * budget.limit().unitBytes() <= budget.knownRoomBytes(MemoryConsumer.WRITE)) {
            return true;
        }
        release();
        return false;
    }

    void release() {
        taken.decrementAndGet();
    }
}
