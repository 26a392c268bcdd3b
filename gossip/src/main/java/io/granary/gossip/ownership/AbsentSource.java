package io.granary.gossip.ownership;

import io.granary.gossip.failover.UnresolvedElections;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Node;
import io.granary.slots.SlotSet;
import java.util.HashSet;
import java.util.Set;

/**
 * Decides what happens to the keys of MIGRATING slots if this primary rejoins the cluster and finds that other shards own all its slots.
 *
 * <p>If the target has merely claimed too early, these keys are the only copy. If a successor has completed the migrations and left the
 * shard, they are stale, and a repair would bring deleted keys back. The keys therefore stay unless there is evidence of a successor:
 * closed slots have moved, too, or this node is contested and one of its replicas has left the shard. The voters remember the contest until
 * this node replies. This node then keeps it until all its replicas have replied ({@link UnresolvedElections}).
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

    /** Records that another shard has taken these slots of this node, which were not open. */
    void lost(SlotSet closed) {
        lostClosedSlots |= absent && !state.handOver.kept.containsAll(closed);
    }

    /** Called after every input. */
    public void step() {
        Node me = state.myself;
        boolean contested = UnresolvedElections.isContested(me, me.configEpoch());
        wasContested |= contested;
        if (state.isSource() && !me.ownsSlots() && (lostClosedSlots || (wasContested && replicas.stream().anyMatch(this::hasLeft)))) {
            state.notice("The slot migrations of this node were completed in its absence: deleting its stale keys");
            state.dropKeys(SlotSet.of(state.open.migrating.keySet().stream().mapToInt(slot -> slot)));
            state.open.migrating.clear();
            state.changedDurably();
        }
        absent = state.isSource() && (contested || state.data.isRecovering() || !state.downReason.isEmpty());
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
