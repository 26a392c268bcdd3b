package io.granary.node.formation;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The machines of the members, as far as this node knows them: its own {@code machine-name}, and that of each seed that has answered. */
final class Machines {

    static final String DIRECTIVE = "machine-name";

    private final Map<String, String> byNodeId = new HashMap<>();

    Machines(String own, ClusterView view, List<SeedReport> reports) {
        SeedReport.answers(reports).forEach(told -> byNodeId.put(told.self().id(), told.machine()));
        byNodeId.put(view.myself().id().hex(), own);
    }

    Location location(NodeView node) {
        return Location.of(node.zone(), byNodeId.getOrDefault(node.id().hex(), ""), node.ip());
    }
}
