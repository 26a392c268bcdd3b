package io.granary.node.network;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The nodes at whose address the latest connection has reached another node. From any thread. */
public final class TakenAddresses {

    /** A finding ends after this time if no connection confirms it. */
    private static final long VALID_NANOS = TimeUnit.SECONDS.toNanos(30);

    private record Finding(String address, String stranger, long nanos) {}

    private final Map<NodeId, Finding> findings = new ConcurrentHashMap<>();

    /** @param failure why a connection to a node has failed; null if it has succeeded */
    void dialled(NodeView node, @Nullable Throwable failure) {
        if (failure instanceof NodeLogin.WrongNode wrong) {
            findings.put(node.id(), new Finding(node.address(), wrong.stranger(), System.nanoTime()));
        } else {
            findings.remove(node.id());
        }
    }

    /** Whether another node has the address of this one. */
    public boolean includes(NodeView node) {
        Finding finding = findings.get(node.id());
        return finding != null && finding.address().equals(node.address()) && System.nanoTime() - finding.nanos() < VALID_NANOS;
    }

    /** @param view null without cluster mode */
    public void report(@Nullable ClusterView view, ProblemReport report) {
        findings.forEach((id, finding) -> {
            NodeView node = view == null ? null : view.node(id);
            if (node == null || !includes(node)) {
                findings.remove(id, finding);
            } else {
                report.add(Problem.of(ProblemCode.ADDRESS_TAKEN, Effect.AT_RISK,
                        "finds " + finding.stranger() + " at the address of node " + id.hex() + ", and sends it no requests")
                        .with(List.of(finding.address())));
            }
        });
    }
}
