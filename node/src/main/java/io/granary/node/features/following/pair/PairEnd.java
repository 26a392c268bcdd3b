package io.granary.node.features.following.pair;

import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.link.LinkServices;
import io.granary.node.replication.replicas.Replicas;
import io.granary.node.system.Deadline;

/** Stops the log for the other site when the pair ends at this node, or another pair replaces it. */
final class PairEnd {

    private static final long CLOSED_MS = 5000;
    private static final long POLL_NANOS = 500_000;

    private final LinkServices services;
    private final Replicas replicas;
    /** The ID of the current pair; empty for none. */
    private String pair = "";

    PairEnd(LinkServices services, Replicas replicas) {
        this.services = services;
        this.replicas = replicas;
    }

    /** Returns when the links are closed, because the operator's next command may be FLUSHALL. For one thread at a time. */
    void planned(FollowPlan plan) {
        boolean ended = !pair.isEmpty() && !pair.equals(plan.pair());
        pair = plan.pair();
        if (ended && !Deadline.inMs(services.clock(), CLOSED_MS).await(POLL_NANOS, replicas.disconnectDistant())) {
            services.log().warning("A link of the ended pair is still open, because its event loop is busy");
        }
    }
}
