package io.granary.node.cluster;

import io.granary.node.system.Clock;
import java.util.concurrent.TimeUnit;

/**
 * Whether clients write or read linearizably, so that the write lease has to be renewed. The lease of an idle node rests until the next
 * such request. Used only on the bus thread.
 */
final class LeaseDemand {

    /** After this time without a write, the lease is renewed only for the next write. */
    private static final long REST_NANOS = TimeUnit.SECONDS.toNanos(5);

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
     * Looks again.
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
        needed = nanos - usedNanos < REST_NANOS;
        return needed != before;
    }
}
