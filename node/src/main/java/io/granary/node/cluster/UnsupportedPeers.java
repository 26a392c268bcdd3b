package io.granary.node.cluster;

import io.granary.gossip.BusHeader;
import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.node.log.Complaints;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import io.granary.node.system.Clock;
import io.granary.node.system.VersionFloor;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The bus peers whose release is below the {@link VersionFloor}. This node ignores their messages and does not dial them. Its pings would
 * make it look alive to them, so they would not replace it although it cannot serve.
 *
 * <p>A refused member connects again with its next tick. So an entry stays fresh until the member stops or is upgraded.
 */
final class UnsupportedPeers {

    private static final long REMEMBERED_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final Supplier<ClusterView> view;
    private final Clock clock;
    private final Complaints complaints;
    /** The time of the last refused message, by {@link BusGuard#target}. Only nodes of the view have an entry. */
    private final Map<String, Long> refusedNanos = new ConcurrentHashMap<>();

    UnsupportedPeers(Supplier<ClusterView> view, Clock clock, Complaints complaints) {
        this.view = view;
        this.clock = clock;
        this.complaints = complaints;
    }

    /** Records a refused message. Its sender may be a member, a node in a handshake, or an unknown node. */
    void refuse(String peerIp, BusHeader header) {
        String source = BusGuard.target(peerIp, header.busPort());
        List<String> targets = view.get().nodes().stream()
                .filter(node -> node.id().equals(header.sender()) || BusGuard.target(node).equals(source))
                .map(BusGuard::target).toList();
        if (targets.stream().noneMatch(this::contains)) {
            complaints.add("Refused node " + header.sender() + " at " + peerIp + ":" + header.port() + ", which " + VersionFloor.REFUSAL);
        }
        refusedNanos.keySet().removeIf(target -> !contains(target));
        targets.forEach(target -> refusedNanos.put(target, clock.nanos()));
    }

    /** Whether the node at a {@link BusGuard#target} was refused a moment ago. */
    boolean contains(String target) {
        Long refused = refusedNanos.get(target);
        return refused != null && clock.nanos() - refused < REMEMBERED_NANOS;
    }

    /** Thread-safe. */
    void report(ProblemReport report) {
        for (NodeView node : view.get().nodes()) {
            if (contains(BusGuard.target(node))) {
                report.add(Problem.of(ProblemCode.RELEASE_TOO_OLD, Effect.AT_RISK,
                        "refuses " + node.address() + ", which " + VersionFloor.REFUSAL).with(List.of(node.address())));
            }
        }
    }
}
