package io.granary.node.cluster;

import io.granary.node.system.Clock;
import java.util.concurrent.TimeUnit;

/**
 * Whether clients write or read linearizably, so that the write lease must be renewed. An idle node lets its lease expire until the next
 * such request. Used only on the bus thread.
 */
final class LeaseDemand {

    /** After this time without a write, the lease is renewed only for the next write. */
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Clock clock;
    private long usedNanos;
    private boolean needed = true;

    LeaseDemand(Clock clock) {
        this.clock = clock;
        usedNanos = clock.nanos();
    }

    /** Whether clients have written in the last seconds. */
    boolean needed() {
        return needed;
    }

    /**
     * Updates the demand.
     *
     * @param used whether a client has written since the last call
     * @return whether {@link #needed} has changed
     */
    boolean update(boolean used) {
        long nanos = clock.nanos();
        if (used) {
            usedNanos = nanos;
        }
        boolean before = needed;
        needed = nanos - usedNanos < IDLE_NANOS;
        return needed != before;
    }
}
