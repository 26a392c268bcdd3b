package io.granary.gossip.handover;

import io.granary.gossip.SlotGrant;
import io.granary.gossip.nodesfile.NodesFile.OpenHandOver;
import io.granary.gossip.nodesfile.NodesFile.OpenHandOver.Stage;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.RemoteGrants;
import io.granary.slots.SlotSet;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The hand-overs between this shard and others that were open when this node was elected in its predecessor's place.
 *
 * <p>GRANTS. The slots belong to this node if no voter had heard of the target's claim, otherwise to the target. This node
 * has their keys, as nothing was written to them after the grant. So the grant stays open, and no write begins before it is
 * over. This node takes the slots back as soon as a majority knows that it owns them and no election is open that a replica
 * of the target could have won with them. If the target owns them, this node asks the primary of the target's shard.
 *
 * <p>CLAIMS. A node that is elected in the target's place with the slots keeps them, as it keeps all other slots. It cannot know whether
 * the target was sure. So it continues the claim in its own epoch, and writes when it is sure in the same way. So does a target
 * whose nodes file lacked the claim.
 */
final class HandOverRecovery {

    private final ClusterState state;
    private final RemoteGrants known;
    private final Grants grants;

    /** Claims that are not confirmed yet. This node continues with them one by one. */
    private final Deque<OpenHandOver> claims = new ArrayDeque<>();

    HandOverRecovery(ClusterState state, RemoteGrants known, Grants grants) {
        this.state = state;
        this.known = known;
        this.grants = grants;
    }

    /** A claim from before a restart; there may be several. */
    void restore(OpenHandOver claim) {
        claims.add(claim);
    }

    /** Release 0.2 hides a claim that is stored with a lower epoch than the config epoch. */
    List<OpenHandOver> stored() {
        return claims.stream()
                .map(open -> new OpenHandOver(Stage.CLAIM, open.job(), open.slots(), open.other(), state.myself.configEpoch()))
                .toList();
    }

    boolean isEmpty() {
        return claims.isEmpty();
    }

    SlotSet slots() {
        SlotSet slots = SlotSet.EMPTY;
        for (OpenHandOver claim : claims) {
            slots = slots.plus(claim.slots());
        }
        return slots;
    }

    @Nullable OpenHandOver next() {
        return claims.poll();
    }

    void clear() {
        claims.clear();
        state.failover.elected = false;
    }

    /** To be called after every input, as a primary. */
    void step() {
        if (!state.handOver.regained.isEmpty()) {
            List<SlotGrant> toMe = known.stored().stream().filter(grant -> grant.target().equals(state.myself.id)).toList();
            continueClaims(toMe, state.handOver.regained);
            state.handOver.regained = SlotSet.EMPTY;
        }
        if (!state.failover.elected) {
            return;
        }
        state.failover.elected = false;
        continueClaims(known.toMyShard(), state.myself.slots());
        for (SlotGrant grant : known.inherit()) {
            if (!grants.haveComeBack(grant.slots())) {
                state.notice("My predecessor may have granted slots " + grant.slots() + " to " + grant.target());
                grants.restore(new OpenHandOver(Stage.GRANT, grant.job(), grant.slots(), grant.target(), grant.epoch()));
            }
        }
        state.changedDurably();
    }

    private void continueClaims(List<SlotGrant> granted, SlotSet mine) {
        for (SlotGrant grant : granted) {
            if (mine.containsAll(grant.slots())) {
                claims.add(new OpenHandOver(Stage.CLAIM, grant.job(), grant.slots(), grant.holder(), grant.epoch()));
            }
        }
    }
}
