package io.granary.node.features.following.link;

import io.granary.node.features.following.FollowPlan;
import io.granary.node.system.Clock;

/**
 * Generates the number of each copy of a slot, which acts as a fencing token. A later copy has a higher number, even if another runner
 * makes it. The numbers of two runners are never equal, because they end with a number of the runner. Thread-safe.
 */
final class CopyNumbers {

    private final Clock clock;
    private final int runner;
    private long last;

    /** @param runner differs from that of other nodes */
    CopyNumbers(Clock clock, int runner) {
        this.clock = clock;
        this.runner = runner & ((1 << FollowPlan.RUNNER_BITS) - 1);
    }

    synchronized long next() {
        last = Math.max(clock.unixMs(), last + 1);
        return FollowPlan.copyNumberAt(last) | runner;
    }

    /** Records the number of another copy. The next numbers are higher. */
    synchronized void seen(long copyNumber) {
        last = Math.max(last, copyNumber >> FollowPlan.RUNNER_BITS);
    }
}
