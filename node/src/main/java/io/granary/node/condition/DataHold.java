package io.granary.node.condition;

import io.granary.node.process.MemoryBudget;
import io.granary.node.system.Clock;
import java.util.concurrent.TimeUnit;

/**
 * Keeps writes from refilling the memory that a cache has freed for a claim. They evict keys at this size, but are never refused for it.
 * The size rises again as the memory becomes unused. It ends some seconds after the last claim, so a client that stalls has to give way to
 * the data. From any thread.
 */
final class DataHold {

    private static final long NONE = Long.MAX_VALUE;
    private static final long DURATION_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final MemoryBudget budget;
    private final Clock clock;
    private volatile long bytes = NONE;
    private long renewedNanos;

    DataHold(MemoryBudget budget, Clock clock) {
        this.budget = budget;
        this.clock = clock;
    }

    /** The highest number if there is no hold. */
    long bytes() {
        return bytes;
    }

    synchronized void renew(long dataBytes) {
        bytes = Math.min(bytes, dataBytes);
        renewedNanos = clock.nanos();
    }

    void follow(long dataBytes) {
        if (bytes != NONE) {
            rise(dataBytes);
        }
    }

    private synchronized void rise(long dataBytes) {
        bytes = clock.nanos() - renewedNanos > DURATION_NANOS || !budget.isLimited() ? NONE
                : Math.max(bytes, dataBytes + budget.knownRoomBytes() - budget.claims().waitingBytes() - budget.limit().keptBytes() / 2);
    }

    /** Returns whether there was a hold. */
    synchronized boolean end() {
        boolean held = bytes != NONE;
        bytes = NONE;
        return held;
    }
}
