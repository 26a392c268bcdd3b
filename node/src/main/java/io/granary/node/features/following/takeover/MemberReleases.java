package io.granary.node.features.following.takeover;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.features.following.link.LinkServices;
import io.granary.node.features.following.link.Parallel;
import io.granary.node.network.NodeConnection;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/**
 * Proves that no member of the cluster runs a release before 0.3.0. As the next runner, such a node would undo a {@link TakeOver} without
 * an {@link UndoCheck}, and as an owner it would obey a runner that was replaced. Both sides could then accept writes.
 */
final class MemberReleases {
    private static final int ANSWER_MS = 2000;

    private MemberReleases() {}

    /** The bus tells only whether a node is older than 0.4.0. So such a node must answer, as must one that was never heard. */
    static void require(LinkServices services) throws IOException {
        ClusterView view = services.view().get();
        Map<NodeId, Boolean> older = services.olderMembers().get();
        List<NodeView> doubtful = view.nodes().stream().filter(node -> !node.id().equals(view.myself().id())
                && !node.is(NodeFlag.HANDSHAKE) && older.getOrDefault(node.id(), true)).toList();
        Parallel.atEach(doubtful, services.faults(), node -> {
            try (NodeConnection connection = services.nodes().begin(node)) {
                connection.order(ANSWER_MS, "CLUSTER", "FOLLOW", "SITE");
            } catch (IOException failure) {
                throw new IOException("node " + node.address() + " may run a release before 0.3.0, with which both sides could accept "
                        + "writes (" + failure.getMessage() + "). Start or upgrade it, or remove it with 'granary del-node'", failure);
            }
        });
    }
}
