package io.granary.node.http;

import io.granary.gossip.ClusterView;
import io.granary.node.condition.NodeCondition;
import io.granary.node.process.Shutdown;
import io.granary.node.replication.LinkPhase;
import io.granary.node.replication.Replication;
import io.granary.node.replication.ReplicationState;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Checks whether clients can use the node: it has loaded its data, its cluster is up, and a replica is in sync with its
 * primary.
 */
public final class Readiness {

    private final NodeCondition condition;
    private final Replication replication;
    private final Supplier<ClusterView> view;
    private final BooleanSupplier choosesRole;
    private final Shutdown shutdown;

    /**
     * Creates the check.
     *
     * @param view the cluster view; null without a cluster
     * @param choosesRole whether the node is still on its way into the cluster of its seeds
     */
    public Readiness(
            NodeCondition condition, Replication replication, Supplier<ClusterView> view, BooleanSupplier choosesRole, Shutdown shutdown) {
        this.condition = condition;
        this.replication = replication;
        this.view = view;
        this.choosesRole = choosesRole;
        this.shutdown = shutdown;
    }

    /** The reason why the node is not ready; empty if it is. */
    String reason() {
        if (condition.halted()) {
            return "stopped after an internal fault";
        }
        if (shutdown.isRequested()) {
            return "shutting down";
        }
        if (condition.loading()) {
            return "loading the dataset";
        }
        if (condition.arriving()) {
            return "getting the users, functions and settings of its cluster";
        }
        ReplicationState state = replication.state();
        if (state.isReplica() && !state.connected()) {
            return state.phase() == LinkPhase.SYNC
                    ? "a full sync with the primary is under way" : "the link to the primary is down";
        }
        ClusterView cluster = view.get();
        if (cluster == null) {
            return "";
        }
        if (!cluster.ok()) {
            return "the cluster is down: " + cluster.downReason();
        }
        // An update takes a ready node for a copy of its shard. A node that has lost its volume is none before it follows a primary.
        return choosesRole.getAsBoolean() && cluster.ownedBy(cluster.myself()).isEmpty() ? "choosing its role in the cluster" : "";
    }
}
