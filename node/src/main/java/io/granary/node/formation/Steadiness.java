package io.granary.node.formation;

import io.granary.gossip.NodeId;
import java.util.Collections;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Decides how long the cluster has to be unchanged before primaries move: one node timeout. The time doubles whenever a node that has
 * just returned is the next one to fail, so that a machine that keeps failing does not keep getting primaries.
 */
final class Steadiness {

    private static final int DOUBLINGS_MAX = 7;
    /** A node that has run for so long has a clean record. */
    private static final long PROBATION_MS = TimeUnit.MINUTES.toMillis(10);

    private final Set<NodeId> returned = new HashSet<>();
    private Set<NodeId> failed = Set.of();
    private long returnedMs;
    private long changedMs;
    private int doublings;

    /** The cluster has changed, and these nodes are failed now. */
    void changed(long nowMs, Set<NodeId> failedNow) {
        changedMs = nowMs;
        if (!failed.containsAll(failedNow) && !returned.isEmpty()) {
            boolean again = !Collections.disjoint(returned, failedNow) && nowMs - returnedMs <= PROBATION_MS;
            doublings = again ? Math.min(DOUBLINGS_MAX, doublings + 1) : 0;
            returned.clear();
        }
        if (returned.addAll(failed.stream().filter(node -> !failedNow.contains(node)).toList())) {
            returnedMs = nowMs;
        }
        failed = failedNow;
    }

    long waitMs(long nowMs, long nodeTimeoutMs) {
        long afterReturnMs = returned.isEmpty() ? 0 : returnedMs + (nodeTimeoutMs << doublings) - nowMs;
        return Math.max(0, Math.max(changedMs + nodeTimeoutMs - nowMs, afterReturnMs));
    }
}
