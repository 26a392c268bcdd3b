package io.granary.gossip.state;

import io.granary.gossip.NodeId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The table of all known nodes, including this one, with cached results that would otherwise need a scan. */
final class NodeTable {

    private final Map<NodeId, Node> byId = new HashMap<>();
    private final List<Node> nodes = new ArrayList<>();
    private final List<Node> nodesToRead = Collections.unmodifiableList(nodes);
    private int contested;

    /** Null if they must be recomputed. */
    private @Nullable List<Node> owners;

    /** In the order in which they were added. */
    List<Node> all() {
        return nodesToRead;
    }

    @Nullable Node find(NodeId id) {
        return byId.get(id);
    }

    void add(Node node) {
        byId.put(node.id, node);
        nodes.add(node);
        changed();
    }

    void remove(Node node) {
        nodes.remove(node);
        byId.remove(node.id);
        contest(node, 0);
        changed();
    }

    void rename(Node node, NodeId id) {
        byId.remove(node.id);
        node.id = id;
        byId.put(id, node);
        changed();
    }

    /** Called when a node was added or removed, or its role or slots have changed. */
    void changed() {
        owners = null;
    }

    /** The primaries with slots. This is the same object until the next change. */
    List<Node> owners() {
        if (owners == null) {
            List<Node> found = new ArrayList<>();
            for (Node node : nodes) {
                if (node.ownsSlots()) {
                    found.add(node);
                }
            }
            owners = Collections.unmodifiableList(found);
        }
        return owners;
    }

    /** Marks a node as contested in this epoch, or clears the mark with 0. */
    void contest(Node node, long epoch) {
        contested += (epoch > 0 ? 1 : 0) - (node.contestedEpoch > 0 ? 1 : 0);
        node.contestedEpoch = epoch;
    }

    List<Node> contested() {
        if (contested == 0) {
            return List.of();
        }
        List<Node> found = new ArrayList<>(contested);
        for (Node node : nodes) {
            if (node.contestedEpoch > 0) {
                found.add(node);
            }
        }
        return Collections.unmodifiableList(found);
    }
}
