package io.granary.gossip.failover;

import io.granary.gossip.BusHeader;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Node;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;

/**
 * What this node, as a voter, has pledged to primaries. After it has answered a primary's ping, it does not vote against
 * that primary and reports no refused connection of it for a time ({@link #lengthMs}). Only a replica that waits for its
 * primary to hand over gets a vote at once. {@link Lease} explains what a pledge is worth.
 *
 * <p>A new voter does not know what its predecessor has pledged, or its own process before a restart. So it votes for no
 * candidate until such pledges are over.
 *
 * <p>A primary gets a pledge only when its claim is on this node's disk, in its present config epoch. Otherwise a crash could make all
 * voters forget a successor that has acknowledged writes, and they would elect its predecessor anew ({@link Reelection}).
 */
public final class Pledges {

    private static final long LEAST_MS = 250;

    /** The length of a pledge grows with the number of primaries, so that each sends a constant number of pings in a second. */
    private static final long PER_PRIMARY_MS = 10;

    /**
     * A failover waits for the pledges, so they stop growing at this length. In still larger clusters they last {@link
     * #PER_PRIMARY_LEAST_MS} for each primary: more than the pause between two pings of release 0.1, which knows no such limit.
     */
    private static final long USUAL_MOST_MS = 2000;

    private static final long PER_PRIMARY_LEAST_MS = 4;

    /** The save that has the claim of a primary in a config epoch. */
    private record SavedClaim(long epoch, long generation) {}

    private final ClusterState state;
    private final UnresolvedElections unresolved;

    /** Until when this node has pledged not to vote against each primary. */
    private final Map<Node, Long> untilMs = new WeakHashMap<>();

    private final Map<Node, SavedClaim> claims = new WeakHashMap<>();

    /** The nodes that get no pledge, because a vote against them waits for the end of the last one. */
    private Set<Node> refused = Set.of();

    /** Since when this node is a voter; -1 while it is none. */
    private long voterSinceMs = -1;
    private boolean votesAsOwner;

    public Pledges(ClusterState state, UnresolvedElections unresolved) {
        this.state = state;
        this.unresolved = unresolved;
    }

    /** How long pledges are, by the number of primaries with slots. */
    public static long lengthMs(ClusterState state) {
        return Math.min(longestMs(state), Math.max(USUAL_MOST_MS, PER_PRIMARY_LEAST_MS * state.ownerCount()));
    }

    /** How long the pledges of a node of any release may be. */
    private static long longestMs(ClusterState state) {
        long wantedMs = Math.max(LEAST_MS, PER_PRIMARY_MS * state.ownerCount());
        return Math.min(Math.min(wantedMs, state.settings.nodeTimeoutMs()), BusHeader.Stamp.PLEDGE_LIMIT_MS);
    }

    /** To be called after every input. */
    void step() {
        // while the list changes, a named voter may inherit the vote of an owner, too
        boolean wasOwner = votesAsOwner;
        votesAsOwner = state.voters.includesAsOwner(state.myself);
        if (!state.voters.includes(state.myself)) {
            voterSinceMs = -1;
        } else if (voterSinceMs < 0 || (votesAsOwner && !wasOwner)) {
            voterSinceMs = state.nowMs;
        }
    }

    /** Returns for how many milliseconds this node will not vote against the sender of a ping; 0 for no pledge. */
    public int give(Node primary, BusHeader ping) {
        primary.renewsLease = primary.ownsSlots() && state.voters.names(state.myself)
                && state.nowMs - primary.pingReceivedMs < lengthMs(state);
        primary.pingReceivedMs = state.nowMs;
        if (!deserves(primary, ping) || !storeClaim(primary)) {
            return 0;
        }
        long lengthMs = lengthMs(state);
        untilMs.merge(primary, state.nowMs + lengthMs, Math::max);
        return (int) lengthMs;
    }

    /** Whether only a running save keeps the sender of a ping from getting a pledge. */
    public boolean awaitsSave(Node primary, BusHeader ping) {
        return deserves(primary, ping) && !storeClaim(primary) && state.out.failure() == null;
    }

    /** Begins to save the claim of a primary if its epoch is new. Returns whether the claim is on disk. */
    private boolean storeClaim(Node primary) {
        SavedClaim claim = claims.get(primary);
        if (claim == null || claim.epoch != primary.configEpoch()) {
            claim = new SavedClaim(primary.configEpoch(), state.out.saveAll());
            claims.put(primary, claim);
        }
        return state.out.isStored(claim.generation) && state.records.isFenceStored();
    }

    /**
     * The sender of a ping gets no pledge if a vote against it is already waiting, or if another node may own its slots. A sender that has
     * paused its writes gets none either: it does not need one, and its successor would have to wait.
     */
    private boolean deserves(Node primary, BusHeader ping) {
        return state.voters.includes(state.myself)
                && ping.stamp() != null
                && ping.isPrimary()
                && primary.ownsSlots()
                && !primary.paused
                && !ping.has(BusHeader.PAUSED)
                && !ping.stamp().behind()
                && !refused.contains(primary)
                && !UnresolvedElections.bars(primary, ping.configEpoch())
                && unresolved.mayGiveWord()
                && !state.handOver.abstains
                && state.data.mayVote()
                // the source cannot have heard of a claim that is not stored
                && ownsWhatItClaims(primary, ping.with(ping.slots().minus(state.open.unstored)));
    }

    /** Refuses pledges to these nodes, and to no others, from now on. */
    void giveNoMoreTo(Set<Node> nodes) {
        refused = nodes;
    }

    /**
     * Returns false if this node knows another owner of a slot that the message claims, in the same config epoch or a greater
     * one. A predecessor of the sender does not count.
     */
    boolean ownsWhatItClaims(Node primary, BusHeader ping) {
        if (primary.slots().equals(ping.slots())) {
            return true;
        }
        for (Node owner : state.ownersOf(ping.slots().minus(state.abandoned()))) {
            if (owner != primary && !owner.isPredecessorOf(primary) && owner.configEpoch() >= ping.configEpoch()) {
                return false;
            }
        }
        return true;
    }

    /** Whether this node is still bound by a pledge to that node. */
    public boolean bind(Node node) {
        return state.voters.includes(state.myself) && !node.paused && !node.behind && state.nowMs <= untilMs.getOrDefault(node, 0L);
    }

    /**
     * Whether a vote for a candidate would break a pledge to its primary, or to an owner of a slot that it claims. The pledge
     * to the primary does not forbid the vote if the candidate will wait until the primary has paused its writes.
     */
    boolean forbid(Node candidate, BusHeader request) {
        if (!state.data.mayVote() || state.nowMs <= voterSinceMs + 2 * longestMs(state)) {
            return true;
        }
        // no voter confirms the claim of a node that is behind, so only its replica can continue that claim
        if (state.handOver.abstains && candidate.primary != state.myself) {
            return true;
        }
        Node primary = candidate.primary;
        if (primary != null && bind(primary) && !request.spares(primary.id)) {
            return true;
        }
        for (Node node : state.nodes()) {
            if (node != candidate && node != primary && bind(node) && node.slots().intersects(request.slots())) {
                return true;
            }
        }
        return false;
    }
}
