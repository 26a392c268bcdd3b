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
import java.util.stream.Stream;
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
 * when it is sure in the same way. It may lack the data if it has started with less data than it had, or led the
 * shard before and has not been in sync since, or if its predecessor has not told it of the claim. Then it leaves the slots
 * to the source, if the source still has their data ({@link DoubtfulClaims}). What the predecessor may have written to them is lost.
 */
final class HandOverRecovery {

    private final ClusterState state;
    private final RemoteGrants known;
    private final Grants grants;
    private final DoubtfulClaims doubtful;

    /** Claims that are not confirmed yet. This node continues with them one by one. */
    private final Deque<Claim> claims = new ArrayDeque<>();

    /**
     * A claim to continue.
     *
     * @param restored whether it is from before a restart, or was doubtful
     */
    record Claim(OpenHandOver open, boolean restored) {}

    HandOverRecovery(ClusterState state, RemoteGrants known, Grants grants, DoubtfulClaims doubtful) {
        this.state = state;
        this.known = known;
        this.grants = grants;
        this.doubtful = doubtful;
    }

    /** A claim from before a restart; there may be several. */
    void restore(OpenHandOver claim) {
        claims.add(new Claim(claim, true));
    }

    /** Only a doubtful claim is stored with a lower epoch than the config epoch of this node. */
    List<OpenHandOver> stored() {
        Stream<OpenHandOver> complete = claims.stream().map(Claim::open)
                .map(open -> new OpenHandOver(Stage.CLAIM, open.job(), open.slots(), open.other(), state.myself.configEpoch));
        return Stream.concat(complete, doubtful.stored().stream()).toList();
    }

    boolean isEmpty() {
        return claims.isEmpty() && state.handOver.doubted.isEmpty();
    }

    SlotSet slots() {
        SlotSet slots = state.handOver.doubted;
        for (Claim claim : claims) {
            slots = slots.plus(claim.open().slots());
        }
        return slots;
    }

    @Nullable Claim next() {
        OpenHandOver settled = doubtful.next();
        return settled == null ? claims.poll() : new Claim(settled, true);
    }

    /** As {@link DoubtfulClaims#decline}. */
    boolean decline(String job) {
        return doubtful.decline(job);
    }

    void clear() {
        claims.clear();
        doubtful.clear();
        state.failover.elected = false;
    }

    /** To be called after every input, as a primary. */
    void step() {
        doubtful.step();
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
        OpenHandOver claim = new OpenHandOver(Stage.CLAIM, grant.job(), grant.slots(), grant.holder(), grant.epoch());
        if (complete) {
            claims.add(new Claim(claim, false));
        } else {
            state.notice("Slots " + grant.slots() + " wait until " + grant.holder() + " tells whether it still has their data");
            doubtful.add(claim);
        }
    }
}
