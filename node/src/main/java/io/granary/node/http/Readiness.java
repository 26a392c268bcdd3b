package io.granary.node.http;

import io.granary.gossip.ClusterView;
import io.granary.node.condition.NodeCondition;
import io.granary.node.problem.Problem;
import io.granary.node.problem.Problems;
import io.granary.node.process.Shutdown;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Checks whether clients can use the node: it has loaded its data, its cluster is up, a replica is in sync with its primary, and no other
 * site has replaced its data. Other problems, such as a full disk, leave a node ready: it still serves reads, and no other node can serve
 * its slots. For the same reason, a primary with slots or without a cluster is ready during its JIT warm-up.
 *
 * @param view the cluster view; null without a cluster
 * @param choosesRole whether the node is still on its way into the cluster of its seeds
 */
public record Readiness(
        NodeCondition condition, Problems problems, Supplier<ClusterView> view, BooleanSupplier choosesRole, Shutdown shutdown) {

    /** The reason why the node is not ready; empty if it is. */
    String reason() {
        // These two states are usual for a moment, so they become problems only later. A probe must see them at once.
        if (shutdown.isRequested()) {
            return "shutting down";
        }
        if (condition.arriving()) {
            return "getting the users, functions and settings of its cluster";
        }
        Optional<Problem> problem = problems.now().stream().map(Problems.Open::problem).filter(Readiness::makesUnready).findFirst();
        if (problem.isPresent()) {
            return "the node " + problem.get().cause();
        }
        ClusterView cluster = view.get();
        if (cluster != null && !cluster.ok()) {
            return "the cluster is down: " + cluster.downReason();
        }
        if (cluster == null ? !condition.replica() : !cluster.ownedBy(cluster.myself()).isEmpty()) {
            return "";
        }
        // An update takes a ready node for a copy of its shard. A node that has lost its volume is none before it follows a primary.
        if (cluster != null && choosesRole.getAsBoolean()) {
            return "choosing its role in the cluster" + (cluster.voters().list().isNamed() ? ", or getting its vote" : "");
        }
        return condition.warmingUp() ? "rehearsing" : "";
    }

    private static boolean makesUnready(Problem problem) {
        return switch (problem.code()) {
            case HALTED, LOADING, REPLICA_LINK, SITE_CLOSED -> true;
            default -> false;
        };
    }
}
