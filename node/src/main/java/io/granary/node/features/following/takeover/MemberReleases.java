package io.granary.node.features.following.takeover;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.features.following.link.LinkServices;
import io.granary.node.features.following.link.Parallel;
import io.granary.node.network.NodeConnection;
import io.granary.node.shared.SharedFollowing;
import io.granary.slots.command.CommandException;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Proves that no member of the cluster runs a release before 0.3.0. As the next runner, such a node would undo a {@link TakeOver} without
 * an {@link UndoCheck}, and as an owner it would obey a runner that was replaced. Both sides could then accept writes.
 */
final class MemberReleases {
    private static final int ANSWER_MS = 2000;
    /** The entry of the shared document with the IDs of the members that run 0.4.0 or later. Older nodes only pass it on. */
    private static final String ENTRY = "current-members";

    private MemberReleases() {}

    /** Stores what the bus has told, because the next runner does not hear a member that is down. Called once a second by the runner. */
    static void remember(LinkServices services) {
        SharedFollowing shared = services.following().shared();
        List<String> current = current(services);
        try {
            if (!current.equals(shared.entries().get(ENTRY))) {
                shared.set(Map.of(ENTRY, current));
            }
        } catch (CommandException _) {
            // the node reports that it cannot save the document, and tries it again
        }
    }

    private static List<String> current(LinkServices services) {
        ClusterView view = services.view().get();
        Map<NodeId, Boolean> older = services.olderMembers().get();
        Set<String> stored = Set.copyOf(services.following().shared().entries().getOrDefault(ENTRY, List.of()));
        return view.nodes().stream().map(NodeView::id)
                .filter(id -> id.equals(view.myself().id()) || !older.getOrDefault(id, !stored.contains(id.toString())))
                .map(NodeId::toString).sorted().toList();
    }

    /** The bus tells only whether a node is older than 0.4.0. So such a node must answer, as must one that no runner has heard. */
    static void require(LinkServices services) throws IOException {
        List<String> current = current(services);
        List<NodeView> doubtful = services.view().get().nodes().stream()
                .filter(node -> !node.is(NodeFlag.HANDSHAKE) && !current.contains(node.id().toString())).toList();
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
