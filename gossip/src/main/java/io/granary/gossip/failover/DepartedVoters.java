package io.granary.gossip.failover;

import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;

/**
 * Counts the voters that lost their last slots so recently that their pledges may still be valid. With two such voters, a majority of the
 * remaining voters may not intersect the majority behind a lease. No node wins an election until these pledges have expired.
 */
final class DepartedVoters {
    private final ClusterState state;
    private final EarlierPledges extended;

    private int voters;
    private int departed;
    private long untilMs;

    DepartedVoters(ClusterState state, Messages messages) {
        this.state = state;
        this.extended = new EarlierPledges(state, messages);
    }

    /** Called after every input. */
    void step() {
        Node primary = state.myself.primary;
        if (state.nowMs > untilMs && (primary == null || primary.behind || !extended.mayBack(primary))) {
            departed = 0;
        }
        if (state.ownerCount() < voters) {
            departed += voters - state.ownerCount();
            untilMs = Math.max(untilMs, state.nowMs + 2 * Pledges.durationMs(state));
            extended.begin();
        }
        voters = state.ownerCount();
    }

    void tick() {
        Node primary = state.myself.primary;
        if (primary != null) {
            extended.ask(primary);
        }
    }

    EarlierPledges extendedPledges() {
        return extended;
    }

    boolean mayStillBackLease() {
        return departed >= 2;
    }
}
