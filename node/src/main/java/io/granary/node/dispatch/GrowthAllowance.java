package io.granary.node.dispatch;

import io.granary.node.condition.MemoryGuard;
import io.granary.node.process.Grant;
import io.granary.node.process.MemoryBudget;
import io.granary.node.process.MemoryConsumer;
import io.granary.slots.keyspace.Keyspace;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Bounds the data that workers add to a full node. As in Redis, {@code maxmemory} stops neither XREADGROUP nor a script that begins with a
 * removal, so that a full queue can drain. Close to the reserve, these requests run only while the data have not grown by more than a small
 * allowance. So workers that remove as much as they add continue under any pressure. The same bound applies to the first
 * expiry of a key. From any thread.
 */
final class GrowthAllowance {

    private static final long NONE = Long.MAX_VALUE;

    private final MemoryBudget budget;
    private final Keyspace keyspace;
    private final MemoryGuard guard;
    private final AtomicLong dataBytesMax = new AtomicLong(NONE);

    GrowthAllowance(MemoryBudget budget, Keyspace keyspace, MemoryGuard guard) {
        this.budget = budget;
        this.keyspace = keyspace;
        this.guard = guard;
    }

    /** Whether such a request has to be refused. */
    boolean isExhausted() {
        if (budget.knownRoomBytes(MemoryConsumer.WRITE) >= 0 || guard.freeBytes(0) >= 0) {
            if (dataBytesMax.get() != NONE) {
                dataBytesMax.set(NONE);
            }
            return false;
        }
        long dataBytes = keyspace.usedMemory();
        dataBytesMax.compareAndSet(NONE, dataBytes + budget.limit().keptBytes() / 2);
        return dataBytes > dataBytesMax.get() && budget.request(MemoryConsumer.WRITE, 0) != Grant.NOW;
    }
}
