package io.granary.gossip.handover;

import io.granary.gossip.BusHeader;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.nodesfile.NodesFile.OpenHandOver;
import io.granary.gossip.nodesfile.NodesFile.OpenHandOver.Stage;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Node;
import io.granary.gossip.state.RemoteGrants;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The claims that this node has inherited from a target, and whose data it may lack.
 *
 * <p>THE DANGER. If the source still has its grant, it has all keys, and should take the slots back. If it has ended the grant, it has
 * deleted the keys, and this node may have the only copy. This node cannot tell which is true, because its news of the grant may be old.
 * A grant also ends when the source has taken the slots back. This node has a greater epoch, so its claim would then beat a rightful owner.
 *
 * <p>THE RULE. This node keeps the keys, but tells no node of the slots and does not write to them. It gives them up if the source asks
 * for the outcome, or if another primary claims them as a result of the hand-over. It goes on with the claim when the grant is over and
 * the other primaries have answered since then.
 */
final class DoubtfulClaims {

    private final ClusterState state;
    private final RemoteGrants known;

    /** Each has the epoch of its grant, which is lower than the config epoch of this node. */
    private final List<OpenHandOver> claims = new ArrayList<>();

    /** The last time at which one of the grants was open. */
    private long openMs;

    DoubtfulClaims(ClusterState state, RemoteGrants known) {
        this.state = state;
        this.known = known;
    }

    void add(OpenHandOver claim) {
        claims.add(claim);
        openMs = state.nowMs;
        update();
    }

    List<OpenHandOver> stored() {
        return List.copyOf(claims);
    }

    /** The source asks for the outcome of a job. Returns whether this node has given the slots up. */
    boolean decline(String job) {
        for (OpenHandOver claim : claims) {
            if (claim.job().equals(job) && known.isOpen(job)) {
                giveUp(claim.slots(), claim.other() + ", which has their data");
                return true;
            }
        }
        return false;
    }

    /** A primary has sent its claims. */
    void heard(Node primary, BusHeader header) {
        for (OpenHandOver claim : stored()) {
            boolean owns = primary.shard().equals(state.myself.shard())
                    ? seemsNotElected() && header.configEpoch() >= claim.epoch()
                    : header.configEpoch() > claim.epoch();
            if (owns) {
                giveUp(claim.slots().and(header.slots()), primary + ", which claims them");
            }
        }
    }

    /** Whether this node tells of no slot at all. Then its predecessor does not count as replaced, and may go on writing. */
    private boolean seemsNotElected() {
        return state.myself.slots().equals(state.handOver.doubted);
    }

    private void giveUp(SlotSet slots, String heir) {
        if (!slots.isEmpty()) {
            state.notice("Slots " + slots + " are left to " + heir);
            state.release(slots);
            state.dropKeys(slots);
            state.changedDurably();
            update();
        }
    }

    /** To be called after every input, as a primary. */
    void step() {
        if (claims.isEmpty()) {
            return;
        }
        update();
        if (isGrantOpen()) {
            openMs = state.nowMs;
        }
    }

    private boolean isGrantOpen() {
        return claims.stream().anyMatch(claim -> known.isOpen(claim.job()));
    }

    /** Removes and returns a claim with which this node may go on; null if there is none. */
    @Nullable OpenHandOver next() {
        if (claims.isEmpty() || isGrantOpen() || state.nodes().stream().anyMatch(this::isAwaited)) {
            return null;
        }
        OpenHandOver claim = claims.removeFirst();
        update();
        return claim;
    }

    /** Whether a node may own the slots unknown to this one. The source may have taken them back and given them to any primary. */
    private boolean isAwaited(Node node) {
        boolean gone = node.is(NodeFlag.FAIL) && !node.isVoter() && !seemsNotElected();
        return node != state.myself && node.isPrimary() && !gone && node.answeredPingSentMs <= openMs;
    }

    void clear() {
        claims.clear();
        state.handOver.doubted = SlotSet.EMPTY;
    }

    /** Forgets the slots that this node has lost. */
    private void update() {
        claims.replaceAll(claim ->
                new OpenHandOver(Stage.CLAIM, claim.job(), claim.slots().and(state.myself.slots()), claim.other(), claim.epoch()));
        claims.removeIf(claim -> claim.slots().isEmpty());
        state.handOver.doubted = claims.stream().map(OpenHandOver::slots).reduce(SlotSet.EMPTY, SlotSet::plus);
    }
}
