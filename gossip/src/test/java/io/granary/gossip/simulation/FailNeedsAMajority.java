package io.granary.gossip.simulation;

import io.granary.gossip.BusMessage;
import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.gossip.Output;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A node declares another node as FAIL only if most voters have lost contact with that node. The voters are those in the
 * view of the declaring node, and only recent reports count. A primary that has lost its data reports itself.
 */
final class FailNeedsAMajority implements Invariant {

    private record Suspicion(NodeId observer, NodeId suspect) {}

    /** The latest view of a node, and when it was published. */
    private record Seen(SimulatedNode node, ClusterView view, long atMs) {}

    private final Map<NodeId, Seen> latest = new HashMap<>();

    /** The suspicions that no latest view shows. */
    private final Map<Suspicion, Long> lastSuspectedMs = new HashMap<>();

    /** The FAIL messages of each node, until its view shows why it has sent them. */
    private final Map<SimulatedNode, BusMessage.Fail> called = new HashMap<>();

    @Override
    public void sees(SimulatedNode node, ClusterView before, ClusterView view, long nowMs) {
        NodeId me = view.myself().id();
        Seen last = latest.put(me, new Seen(node, view, nowMs));
        List<NodeView> others = last == null ? List.of() : last.view.nodes();
        for (int i = 0; i < others.size(); i++) {
            NodeView other = others.get(i);
            boolean same = i < view.nodes().size() && view.nodes().get(i) == other;
            if (!same && isFailing(other)) {
                lastSuspectedMs.put(new Suspicion(me, other.id()), before == null ? last.atMs : nowMs);
            }
        }
    }

    private static boolean isFailing(NodeView node) {
        return node != null && (node.is(NodeFlag.PFAIL) || node.is(NodeFlag.FAIL));
    }

    private boolean hasSuspected(NodeId observer, NodeId suspect, long sinceMs) {
        Seen seen = latest.get(observer);
        return lastSuspectedMs.getOrDefault(new Suspicion(observer, suspect), -1L) >= sinceMs
                || seen != null && (seen.node.isListening() || seen.atMs >= sinceMs) && isFailing(seen.view.node(suspect));
    }

    @Override
    public void does(SimulatedNode node, Output output, long nowMs) {
        if (output instanceof Output.Send(long _, BusMessage message) && message.header().stamp().behind()) {
            lastSuspectedMs.put(new Suspicion(node.view().myself().id(), node.view().myself().id()), nowMs);
        }
        if (output instanceof Output.Send(long _, BusMessage.Fail fail)) {
            called.put(node, fail);
        } else if (output instanceof Output.Publish(ClusterView view) && called.containsKey(node)) {
            check(node, view, called.remove(node), nowMs);
        }
    }

    private void check(SimulatedNode node, ClusterView view, BusMessage.Fail fail, long nowMs) {
        // one message may both report a suspicion to the caller and move slots from one voter to another
        Set<NodeId> before = voters(node.view());
        Set<NodeId> after = voters(view);
        Set<NodeId> between = new HashSet<>(before);
        between.addAll(after);
        if (Stream.of(before, between, after).noneMatch(voters -> haveLost(voters, node, fail, nowMs))) {
            Invariant.violated("%s calls %s failed, but most of the voters have not lost it", node, fail.node());
        }
    }

    private static Set<NodeId> voters(ClusterView view) {
        return Set.copyOf(view.voters().electorates().getLast().members());
    }

    /** Whether most of these voters have lost contact with the node. */
    private boolean haveLost(Set<NodeId> voters, SimulatedNode node, BusMessage.Fail fail, long nowMs) {
        // a report is sent, travels, and then counts for twice the node timeout
        long since = nowMs - 4 * node.settings().nodeTimeoutMs() - 10_000;
        // the sender of the FAIL message has lost contact too, even if its view does not show this yet
        long agreed = voters.stream()
                .filter(voter -> voter.equals(fail.header().sender()) || hasSuspected(voter, fail.node(), since))
                .count();
        return agreed >= voters.size() / 2 + 1;
    }
}
