package io.granary.tools.upgrade;

import io.granary.tools.client.Access;
import io.granary.tools.cluster.ClusterUnhealthy;
import io.granary.tools.cluster.Difference;
import io.granary.tools.cluster.NodeReport;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The users, functions and settings that a node shares with its cluster. Release 0.7 shares nothing by default, so a downgraded node can
 * return without them. It must not take over then.
 *
 * @param items see {@link Difference#sharedBy}
 */
record SharedState(Map<String, String> items) {

    /** The two releases have different defaults for these. */
    private static final Set<String> OTHER_DEFAULTS = Set.of("setting cluster-shared", "setting appendonly", "setting appendfsync");

    /** Reads the state of a node that is about to restart. */
    static SharedState of(NodeReport node, Access access) {
        return new SharedState(node.isGranary() && !node.runsPreviousRelease() ? Difference.sharedBy(node, access) : Map.of());
    }

    /** Requires that the node still has this state if its restart was a downgrade. */
    void requireKept(NodeReport restarted, Access access) throws ClusterUnhealthy {
        if (items.isEmpty() || !restarted.runsPreviousRelease()) {
            return;
        }
        List<String> lost = Difference.lostBy(restarted, items, access).stream().filter(item -> !OTHER_DEFAULTS.contains(item)).toList();
        if (!lost.isEmpty()) {
            throw new ClusterUnhealthy("after its downgrade, " + restarted.address() + " differs from the other nodes in "
                    + String.join(", ", lost) + ". Add 'cluster-shared users functions settings' to the configuration of all nodes, and "
                    + "restart this node. To give the shared values up, add --ignore-unsaved");
        }
    }
}
