package io.granary.node.formation;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.formation.SeedReport.Told;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The machines of the members, as far as this node knows them: its own {@code machine-name}, and that of each seed that has answered. */
final class Machines {

    static final String DIRECTIVE = "machine-name";

    private final ClusterView view;
    private final Map<String, String> byNodeId = new HashMap<>();

    Machines(String own, ClusterView view, List<SeedReport> reports) {
        this.view = view;
        for (SeedReport report : reports) {
            if (report instanceof Told told) {
                byNodeId.put(told.self().id(), told.machine());
            }
        }
        byNodeId.put(view.myself().id().hex(), own);
    }

    Location location(NodeView node) {
        return Location.of(node.zone(), machine(node), node.ip());
    }

    /**
     * Whether the primaries would be spread more evenly if this node took over from its primary. If a machine with most of the primaries
     * dies, the others cannot elect a replica.
     */
    boolean spreadsPrimariesByTakingOver() {
        NodeId id = view.myself().primary();
        NodeView primary = id == null ? null : view.node(id);
        return primary != null && primariesOnMachineOf(primary) > primariesOnMachineOf(view.myself()) + 1;
    }

    private long primariesOnMachineOf(NodeView node) {
        String machine = machine(node);
        return machine.isEmpty() ? 0
                : view.nodes().stream().filter(other -> machine(other).equals(machine) && !view.ownedBy(other).isEmpty()).count();
    }

    private String machine(NodeView node) {
        return byNodeId.getOrDefault(node.id().hex(), "");
    }
}
