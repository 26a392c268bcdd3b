package io.granary.node.formation;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.gossip.ReplicaPriority;
import io.granary.node.formation.SpreadPlan.Move;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/** The reports of all {@linkplain #members members} at one moment, and the failovers that follow from them. */
record SpreadSurvey(ClusterView view, Map<NodeId, SpreadReport> reports) {

    /** The nodes that have not failed, in the order of their IDs. */
    static List<NodeView> members(ClusterView view) {
        return view.nodes().stream().filter(node -> !node.is(NodeFlag.FAIL) && !node.is(NodeFlag.HANDSHAKE) && !node.is(NodeFlag.NOADDR))
                .sorted(Comparator.comparing(NodeView::id)).toList();
    }

    static List<NodeId> primaries(ClusterView view) {
        return view.ranges().stream().map(range -> range.owner().id()).distinct().sorted().toList();
    }

    Set<String> machinesWithPrimaries() {
        return primaries(view).stream().map(primary -> of(primary).machine()).collect(Collectors.toSet());
    }

    long waitMs() {
        return reports.values().stream().mapToLong(SpreadReport::waitMs).max().orElse(0);
    }

    /** Whether no failover would help, even if all were allowed. */
    boolean isEven() {
        return plan().next(moves()).isEmpty();
    }

    /** The next failovers that help and are allowed, in their order. */
    List<Move> next() {
        Set<String> avoided = reports.values().stream().flatMap(report -> report.avoided().stream()).collect(Collectors.toSet());
        return plan().next(moves().stream()
                .filter(move -> of(move.replica()).maySucceed(node(move.replica()), of(move.primary())))
                .filter(move -> !avoided.contains(of(move.replica()).machine()) && rank(move.replica()) <= rank(move.primary()))
                .sorted(Comparator.comparingLong(move -> rank(move.replica()))).toList());
    }

    private long rank(NodeId id) {
        return ReplicaPriority.rank(node(id).priority());
    }

    private NodeView node(NodeId id) {
        return Objects.requireNonNull(view.node(id));
    }

    private SpreadPlan plan() {
        Map<NodeId, Location> locations = new HashMap<>();
        members(view).forEach(node -> locations.put(node.id(), new Location(node.zone(), of(node.id()).machine())));
        return new SpreadPlan(primaries(view), locations);
    }

    private List<Move> moves() {
        return primaries(view).stream().flatMap(primary -> view.replicasOf(primary).stream().map(node -> new Move(primary, node.id())))
                .filter(move -> reports.containsKey(move.replica())).toList();
    }

    private SpreadReport of(NodeId node) {
        return Objects.requireNonNull(reports.get(node));
    }
}
