package io.granary.gossip.failover;

import io.granary.gossip.state.ClusterState;

/**
 * Counts the voters that lost their last slots so recently that their pledges may still be valid. With two such voters, a majority of the
 * remaining voters may not intersect the majority behind a lease. No node wins an election until these pledges have expired.
 */
final class DepartedVoters {
    private final ClusterState state;

    private int voters;
    private int departed;
    private long untilMs;

    DepartedVoters(ClusterState state) {
        this.state = state;
    }

    /** Called after every input. */
    void step() {
        if (state.nowMs > untilMs) {
            departed = 0;
        }
        if (state.ownerCount() < voters) {
            departed += voters - state.ownerCount();
            untilMs = Math.max(untilMs, state.nowMs + 2 * Pledges.durationMs(state));
        }
        voters = state.ownerCount();
    }

    boolean mayStillBackLease() {
        return departed >= 2;
    }
}
