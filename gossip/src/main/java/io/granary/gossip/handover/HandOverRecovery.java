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
 * Recovers the hand-overs between this shard and others that were open when this node replaced its predecessor.
 *
 * <p>GRANTS. The slots belong to this node if no voter knew the target's claim, and otherwise to the target. This node has their keys,
 * because nothing was written to them after the grant. The grant therefore stays open, and the slots accept no writes until it is finished.
 * This node reclaims the slots as soon as a majority knows that it owns them, and no election is unresolved that a replica of the target
 * could have won with them. If the target owns them, this node queries the primary of the target's shard.
 *
 * <p>CLAIMS. A node that replaces the target and was elected with the slots keeps them, like all its other slots. It cannot know whether
 * the target's claim was confirmed. It therefore resumes the claim in its own epoch, and writes once that is confirmed in the same way. So
 * does a target whose nodes file lacked the claim.
 */
final class HandOverRecovery {

    private final ClusterState state;
    private final RemoteGrants known;
    private final Grants grants;

    /** The claims that are not confirmed yet. This node resumes them one by one. */
    private final Deque<OpenHandOver> claims = new ArrayDeque<>();

    HandOverRecovery(ClusterState state, RemoteGrants known, Grants grants) {
        this.state = state;
        this.known = known;
        this.grants = grants;
    }

    /** Restores a claim from before a restart; there may be several. */
    void restore(OpenHandOver claim) {
        claims.add(claim);
    }

    List<OpenHandOver> stored() {
        return List.copyOf(claims);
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

    /** Called after every input while this node is a primary. */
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
