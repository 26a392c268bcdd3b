package io.granary.gossip.simulation;

import io.granary.gossip.ClusterView;
import io.granary.gossip.Input;
import io.granary.gossip.LogPosition;
import io.granary.gossip.NodeId;
import io.granary.gossip.Unreachable;
import io.granary.gossip.insync.QuorumContext;
import io.granary.gossip.insync.StoredQuorum;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The write quorum of a simulated primary: which replicas it knows, and up to which offset it may acknowledge writes. */
final class SimulatedQuorum implements QuorumContext {

    private final SimulatedNode node;
    private final Simulation simulation;
    private final Map<SimulatedNode, Acknowledgement> acknowledgements = new HashMap<>();

    /** Null unless the node is a primary. */
    private @Nullable StoredQuorum rules;
    private @Nullable NodeId predecessor;
    private long reached;
    private boolean otherZones;
    /** After this time without progress, a replica is silent. */
    private long silentMs = Long.MAX_VALUE;
    private long activeSinceMs;
    /** The end of the log at the last update. */
    private long seenOffset = Long.MAX_VALUE;

    /** The last acknowledged offset of a replica in one session, and when the replica has last advanced or had the whole log. */
    private record Acknowledgement(String session, long offset, long progressMs) {}

    SimulatedQuorum(SimulatedNode node, Simulation simulation) {
        this.node = node;
        this.simulation = simulation;
    }

    /** Only replicas in another zone count. */
    SimulatedQuorum ofOtherZones() {
        otherZones = true;
        return this;
    }

    /** A replica is excluded after this time without progress. */
    SimulatedQuorum excludingAfter(long ms) {
        silentMs = ms;
        return this;
    }

    /** The process has ended. */
    void forget() {
        rules = null;
        predecessor = null;
        reached = 0;
        acknowledgements.clear();
    }

    /** Updates the set of counted replicas, as a node does ten times a second. */
    void look(ClusterView view) {
        if (!view.myself().isPrimary()) {
            predecessor = view.myself().primary();
            if (rules != null) {
                rules = null;
                acknowledgements.clear();
            }
            reached = 0;
            return;
        }
        if (rules == null) {
            rules = new StoredQuorum(this, predecessor);
            predecessor = null;
            activeSinceMs = node.clockMs();
        }
        rules.update(view, node.inSync());
        seenOffset = offset();
    }

    /** A replica has fetched new writes. Before that, it had the log up to this offset. */
    void fetched(SimulatedNode replica, long offset, boolean anew) {
        Acknowledgement last = acknowledgements.get(replica);
        long progressMs = last == null || offset != last.offset || offset == offset() ? node.clockMs() : last.progressMs;
        acknowledgements.put(replica, new Acknowledgement(replica.replication().session(), offset, progressMs));
        if (rules != null && (anew || last == null || !last.session.equals(replica.replication().session()))) {
            rules.connected();
        }
        if (rules != null) {
            rules.acknowledged();
        }
    }

    /** Whether the primary may acknowledge writes up to this offset. */
    boolean covers(long offset) {
        return offset <= reached;
    }

    private @Nullable Acknowledgement connected(SimulatedNode replica) {
        Acknowledgement last = acknowledgements.get(replica);
        boolean same = last != null && last.session.equals(replica.replication().session()) && replica.replication().aims(node);
        return same && replica.server() != Server.REDIS ? last : null;
    }

    @Override
    public Set<NodeId> followers() {
        return simulation.nodes().stream().filter(each -> connected(each) != null).map(SimulatedNode::id).collect(Collectors.toSet());
    }

    @Override
    public long acknowledged(NodeId replica) {
        for (SimulatedNode each : simulation.nodes()) {
            Acknowledgement last = each.id().equals(replica) ? connected(each) : null;
            if (last != null) {
                return last.offset;
            }
        }
        return 0;
    }

    @Override
    public boolean countsOtherZones() {
        return otherZones;
    }

    @Override
    public boolean isUnresponsive(NodeId replica) {
        long progressMs = acknowledgements.entrySet().stream().filter(each -> each.getKey().id().equals(replica))
                .mapToLong(each -> each.getValue().progressMs).findAny().orElse(activeSinceMs);
        return node.clockMs() - progressMs > silentMs || node.inSync().unreachable().get(replica) == Unreachable.REFUSES;
    }

    @Override
    public boolean isCaughtUp(NodeId replica) {
        return acknowledged(replica) >= seenOffset && !isUnresponsive(replica);
    }

    @Override
    public long minReplicas() {
        return 0;
    }

    private long offset() {
        return node.replication().offset();
    }

    @Override
    public LogPosition position() {
        return new LogPosition(node.replication().term(), offset());
    }

    @Override
    public boolean requestAcks() {
        return node.replication().ask();
    }

    @Override
    public boolean makeDurable(long offset) {
        return true;
    }

    @Override
    public void submit(Input input) {
        int life = node.incarnation();
        simulation.timeline().in(1, () -> {
            if (life == node.incarnation()) {
                node.give(input);
            }
        });
    }

    @Override
    public void onCommit(long offset) {
        reached = offset;
    }
}
