package io.granary.gossip.ownership;

import io.granary.gossip.failover.UnresolvedElections;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Node;
import io.granary.slots.SlotSet;
import java.util.HashSet;
import java.util.Set;

/**
 * Decides about the keys of MIGRATING slots, if this primary returns to the cluster and finds that other shards have all its slots.
 *
 * <p>If the target has only claimed too early, these keys are the only copy. If a successor has completed the moves and left the shard,
 * they are out of date, and a repair would bring deleted keys back. So the keys stay unless there is a sign of a successor: closed slots
 * have left too, or this node is contested and one of its replicas has left the shard. The voters remember the contest until this node
 * answers. This node then keeps it until all its replicas have answered ({@link UnresolvedElections}).
 */
public final class AbsentSource {

    private final ClusterState state;
    /** During an absence, this includes the former replicas. */
    private final Set<Node> replicas = new HashSet<>();

    private boolean absent;
    private boolean lostClosedSlots;
    private boolean wasContested;

    public AbsentSource(ClusterState state) {
        this.state = state;
    }

    /** Another shard has taken these slots of this node, which were not open. */
    void lost(SlotSet closed) {
        lostClosedSlots |= absent && !state.handOver.kept.containsAll(closed);
    }

    /** To be called after every input. */
    public void step() {
        Node me = state.myself;
        boolean contested = UnresolvedElections.bars(me, me.configEpoch());
        wasContested |= contested;
        if (state.isSource() && !me.ownsSlots() && (lostClosedSlots || (wasContested && replicas.stream().anyMatch(this::hasLeft)))) {
            state.notice("The moves of this node have ended in its absence: its keys are out of date");
            state.dropKeys(SlotSet.of(state.open.migrating.keySet().stream().mapToInt(slot -> slot)));
            state.open.migrating.clear();
            state.changedDurably();
        }
        absent = state.isSource() && (contested || state.data.recalls() || !state.downReason.isEmpty());
        if (!absent) {
            lostClosedSlots = false;
            wasContested = false;
            replicas.clear();
        }
        if (state.isSource()) {
            state.nodes().stream().filter(node -> node.primary == me).forEach(replicas::add);
        }
    }

    private boolean hasLeft(Node replica) {
        return state.node(replica.id) != replica || !replica.shard().equals(state.myself.shard());
    }
}
