package io.granary.node.features.following.link;

import io.granary.node.features.following.FollowPlan;
import io.granary.node.system.Clock;

/**
 * Gives a number to each copy of a slot. A later copy has a higher number, also if another runner makes it. The numbers of two runners
 * never are equal, because they end with a number of the runner. From any thread.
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

    /** Another copy has this number. The next ones are higher. */
    synchronized void seen(long copyNumber) {
        last = Math.max(last, copyNumber >> FollowPlan.RUNNER_BITS);
    }
}
