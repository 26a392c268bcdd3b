package io.granary.gossip.ownership;

import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Node;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.List;

/**
 * Decides about the keys of MIGRATING slots, if this primary returns to the cluster and finds that other shards have all its slots.
 *
 * <p>If the target has only claimed too early, these keys are the only copy. If a successor has completed the moves and left the shard,
 * they are out of date, and a repair would bring deleted keys back. So the keys stay unless there is a sign of a successor: closed slots
 * have left too, or a replica has joined another shard. A replica does not do that by itself while a slot is open.
 */
public final class AbsentSource {

    private final ClusterState state;
    /** The replicas from before the absence, until they answer as replicas of this node without slots. */
    private final List<Node> replicas = new ArrayList<>();
    private boolean absent;
    private boolean lostClosedSlots;
    /** The last time at which this node had slots. */
    private long ownerMs;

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
        if (state.open.migrating.isEmpty() || !me.isPrimary() || me.isVoter() && state.downReason.isEmpty()) {
            absent = false;
            lostClosedSlots = false;
            replicas.clear();
        } else if (me.isVoter()) {
            if (!absent) {
                state.nodes().stream().filter(node -> node.primary == me).forEach(replicas::add);
            }
            absent = true;
            ownerMs = state.nowMs;
        } else if (lostClosedSlots || replicas.stream().anyMatch(this::followsAnotherShard)) {
            state.notice("The moves of this node have ended in its absence: its keys are out of date");
            state.dropKeys(SlotSet.of(state.open.migrating.keySet().stream().mapToInt(slot -> slot)));
            state.open.migrating.clear();
            state.changedDurably();
        } else {
            replicas.removeIf(node -> node.primary == me && node.answeredPingSentMs > ownerMs);
        }
    }

    private boolean followsAnotherShard(Node node) {
        return node.primary != null && !node.primary.shard().equals(state.myself.shard());
    }
}
