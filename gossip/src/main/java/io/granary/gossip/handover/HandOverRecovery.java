package io.granary.gossip.handover;

import io.granary.gossip.SlotGrant;
import io.granary.gossip.nodesfile.NodesFile.OpenHandOver;
import io.granary.gossip.nodesfile.NodesFile.OpenHandOver.Stage;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Node;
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
 * <p>CLAIMS. A node that is elected in the target's place with the slots continues the claim in its own epoch, and writes
 * when it is sure in the same way. It does not continue the claim if it has started with less data than it had, or led the
 * shard before and has not been in sync since, or if its predecessor has not told it of the claim. Then it leaves the slots
 * to the source, which has their data and takes them back. What the predecessor may have written to them is lost. But if this
 * process has not heard the source yet, the grant may be over, and the source may have deleted the keys. So it waits for the source.
 */
final class HandOverRecovery {

    private final ClusterState state;
    private final RemoteGrants known;
    private final Grants grants;

    /** Claims that are not confirmed yet. This node continues with them one by one. */
    private final Deque<Claim> claims = new ArrayDeque<>();

    /**
     * A claim to continue.
     *
     * @param restored whether it is from before a restart
     * @param doubtful whether this node may lack the data, and continues only if the source has ended its grant
     */
    record Claim(OpenHandOver open, boolean restored, boolean doubtful) {}

    HandOverRecovery(ClusterState state, RemoteGrants known, Grants grants) {
        this.state = state;
        this.known = known;
        this.grants = grants;
    }

    /** A claim from before a restart; there may be several. */
    void restore(OpenHandOver claim) {
        claims.add(new Claim(claim, true, false));
    }

    List<OpenHandOver> stored() {
        return claims.stream().map(Claim::open).toList();
    }

    boolean isEmpty() {
        return claims.isEmpty();
    }

    SlotSet slots() {
        SlotSet slots = SlotSet.EMPTY;
        for (Claim claim : claims) {
            slots = slots.plus(claim.open().slots());
        }
        return slots;
    }

    @Nullable Claim next() {
        return claims.poll();
    }

    void clear() {
        claims.clear();
        state.failover.elected = false;
    }

    /** To be called after every input, as a primary. */
    void step() {
        if (!state.failover.elected) {
            return;
        }
        state.failover.elected = false;
        for (SlotGrant grant : known.toMyShard()) {
            if (state.myself.slots().containsAll(grant.slots())) {
                inheritClaim(grant);
            }
        }
        for (SlotGrant grant : known.inherit()) {
            if (grants.open() == null) {
                state.notice("My predecessor may have granted slots " + grant.slots() + " to " + grant.target());
                grants.restore(new OpenHandOver(Stage.GRANT, grant.job(), grant.slots(), grant.target(), grant.epoch()));
            }
        }
        state.changedDurably();
    }

    private void inheritClaim(SlotGrant grant) {
        boolean claimed = state.handOver.claimedByPrimary.isEmpty() || state.handOver.claimedByPrimary.containsAll(grant.slots());
        boolean complete = !state.data.outOfStep && (!state.data.startedWithLess || state.data.replication.linked() && claimed);
        OpenHandOver claim = new OpenHandOver(Stage.CLAIM, grant.job(), grant.slots(), grant.holder(), state.myself.configEpoch);
        Node source = state.node(grant.holder());
        if (complete) {
            claims.add(new Claim(claim, false, false));
        } else if (source != null && !known.hasHeard(source)) {
            state.notice("Slots " + grant.slots() + " wait until " + grant.holder() + " tells whether it still has their data");
            claims.add(new Claim(claim, true, true));
        } else {
            state.notice("Slots " + grant.slots() + " are left to " + grant.holder() + ", which has their data");
            state.release(grant.slots());
            state.dropKeys(grant.slots());
        }
    }
}
