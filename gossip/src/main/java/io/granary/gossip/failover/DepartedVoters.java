package io.granary.gossip.failover;

import io.granary.gossip.state.ClusterState;

/**
 * The voters that have lost their last slots so recently that their pledges may still be valid. If there are two, a majority of the
 * remaining voters may have no member in common with the majority of a lease. So no node wins an election until these pledges are over.
 */
final class DepartedVoters {
    private final ClusterState state;

    private int voters;
    private int departed;
    private long untilMs;

    DepartedVoters(ClusterState state) {
        this.state = state;
    }

    /** To be called after every input. */
    void step() {
        if (state.nowMs > untilMs) {
            departed = 0;
        }
        if (state.ownerCount() < voters) {
            departed += voters - state.ownerCount();
            untilMs = Math.max(untilMs, state.nowMs + 2 * Pledges.lengthMs(state));
        }
        voters = state.ownerCount();
    }

    boolean mayBackALease() {
        return departed >= 2;
    }
}
