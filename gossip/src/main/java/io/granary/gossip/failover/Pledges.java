package io.granary.gossip.failover;

import io.granary.gossip.BusHeader;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.ExtendedPledges;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;

/**
 * The voter's side of the leader lease. After this node has replied to a primary's ping, it neither votes against that primary nor reports
 * a refused connection to it for {@link #durationMs}, or longer if the primary requests that ({@link ExtendedPledges}). Only a replica
 * that waits for its primary to pause gets a vote at once. {@link Lease} explains what a pledge guarantees.
 *
 * <p>A new voter does not know the pledges of its predecessor, or of its own process before a restart. It therefore grants no vote until
 * such pledges have expired: for two default durations, and then as long as {@link EarlierPledges} says.
 *
 * <p>A primary gets a pledge only when its claim in its current config epoch is on this node's disk. Otherwise a crash could make all
 * voters forget a successor that has acknowledged writes, and they would re-elect its predecessor ({@link Reelection}).
 */
public final class Pledges {

    /** The duration of a pledge grows with the number of primaries, so that each sends a constant number of pings per second. */
    private static final long PER_PRIMARY_MS = 10;

    /**
     * A failover waits for pledges to expire, so they stop growing at this duration. In even larger clusters they last
     * {@link #MIN_PER_PRIMARY_MS} per primary, which limits the rate of pings.
     */
    private static final long DURATION_CAP_MS = 2000;

    private static final long MIN_PER_PRIMARY_MS = 4;

    /** The generation of the save that contains a primary's claim in a config epoch. */
    private record SavedClaim(long epoch, long generation) {}

    private final ClusterState state;
    private final UnresolvedElections unresolved;
    private final EarlierPledges inherited;

    /** When this node's pledge to each primary expires. */
    private final Map<Node, Long> expiryMs = new WeakHashMap<>();

    private final Map<Node, SavedClaim> claims = new WeakHashMap<>();

    /** The nodes that get no new pledge, because a vote against them waits for the last one to expire. */
    private Set<Node> refused = Set.of();

    /** When this node became a voter; -1 while it is none. */
    private long voterSinceMs = -1;
    private boolean votesAsOwner;

    public Pledges(ClusterState state, Messages messages, UnresolvedElections unresolved) {
        this.state = state;
        this.unresolved = unresolved;
        this.inherited = new EarlierPledges(state, messages);
    }

    /** The default duration of a pledge, which depends on the number of primaries with slots. */
    public static long durationMs(ClusterState state) {
        int primaries = state.ownerCount();
        long capMs = Math.max(DURATION_CAP_MS, MIN_PER_PRIMARY_MS * primaries);
        long scaledMs = Math.clamp(PER_PRIMARY_MS * primaries, ExtendedPledges.MIN_DURATION_MS, capMs);
        return Math.min(scaledMs, state.extendedPledges.maxDurationMs());
    }

    /** Called after every input. */
    void step() {
        // during a change of the voter list, a named voter may also inherit the vote of a slot owner
        boolean wasOwner = votesAsOwner;
        votesAsOwner = state.voters.includesAsOwner(state.myself);
        if (!state.voters.includes(state.myself)) {
            voterSinceMs = -1;
        } else if (voterSinceMs < 0 || (votesAsOwner && !wasOwner)) {
            voterSinceMs = state.nowMs;
            inherit();
        }
        state.failover.tookOver = false;
    }

    /** Honors the extended pledges that other voters have given so far, unless an operator has replaced these voters by force. */
    void inherit() {
        if (!state.voters.list().forced() && !state.failover.tookOver) {
            inherited.begin();
        }
    }

    EarlierPledges inherited() {
        return inherited;
    }

    void tick() {
        if (voterSinceMs >= 0) {
            state.owners().forEach(inherited::ask);
        }
    }

    /** Returns for how many milliseconds this node will not vote against the sender of a ping; 0 for no pledge. */
    public int grant(Node primary, BusHeader ping) {
        primary.renewsLease = primary.ownsSlots() && state.voters.names(state.myself)
                && state.nowMs - primary.pingReceivedMs < durationMs(state);
        primary.pingReceivedMs = state.nowMs;
        if (!isEligible(primary, ping) || !storeClaim(primary)) {
            return 0;
        }
        long durationMs = durationMs(state);
        int requestedMs = ping.requireStamp().pledgeMs();
        if (requestedMs > durationMs && state.extendedPledges.areAllowed()) {
            durationMs = Math.min(requestedMs, state.extendedPledges.maxDurationMs());
        }
        expiryMs.merge(primary, state.nowMs + durationMs, Math::max);
        return (int) durationMs;
    }

    /** Whether the sender of a ping would get a pledge as soon as the running save completes. */
    public boolean awaitsSave(Node primary, BusHeader ping) {
        return isEligible(primary, ping) && !storeClaim(primary) && state.out.failure() == null;
    }

    /** Starts to save the claim of a primary if its epoch is new. Returns whether the claim is on disk. */
    private boolean storeClaim(Node primary) {
        SavedClaim claim = claims.get(primary);
        if (claim == null || claim.epoch != primary.configEpoch()) {
            claim = new SavedClaim(primary.configEpoch(), state.out.saveAll());
            claims.put(primary, claim);
        }
        return state.out.isStored(claim.generation) && state.records.isFenceStored();
    }

    /**
     * The sender of a ping gets no pledge if a vote against it is pending, or if another node may own its slots. Neither does a sender that
     * has paused its writes: it needs none, and its successor would have to wait.
     */
    private boolean isEligible(Node primary, BusHeader ping) {
        return state.voters.includes(state.myself)
                && ping.stamp() != null
                && ping.isPrimary()
                && primary.ownsSlots()
                && !primary.paused
                && !ping.has(BusHeader.PAUSED)
                && !ping.stamp().behind()
                && !refused.contains(primary)
                && !UnresolvedElections.isContested(primary, ping.configEpoch())
                && unresolved.mayVoteOrPledge()
                && !state.handOver.abstains
                && state.data.mayVote()
                // the source cannot know of a claim that is not announced yet
                && ownsWhatItClaims(primary, ping.with(ping.slots().minus(state.open.unannounced())));
    }

    /** From now on, refuses pledges to exactly these nodes. */
    void refuseTo(Set<Node> nodes) {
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

    /** Whether this node's pledge to a node is still valid. */
    public boolean isBoundTo(Node node) {
        return mayUsePledges(node) && state.nowMs <= expiryMs.getOrDefault(node, 0L);
    }

    private boolean protects(Node node) {
        return isBoundTo(node) || (mayUsePledges(node) && node.ownsSlots() && inherited.mayBack(node));
    }

    private boolean mayUsePledges(Node node) {
        return state.voters.includes(state.myself) && !node.paused && !node.behind;
    }

    /**
     * Whether a vote for a candidate would break a pledge to its primary, or to an owner of a slot that it claims. The pledge
     * to the primary does not forbid the vote if the candidate will wait until the primary has paused its writes.
     */
    boolean forbidsVote(Node candidate, BusHeader request) {
        if (!state.data.mayVote() || state.nowMs <= voterSinceMs + 2 * durationMs(state)) {
            return true;
        }
        // no voter confirms the claim of a node that is behind, so only its replica can continue that claim
        if (state.handOver.abstains && candidate.primary != state.myself) {
            return true;
        }
        Node primary = candidate.primary;
        if (primary != null && protects(primary) && !request.awaitsPauseOf(primary.id)) {
            return true;
        }
        for (Node node : state.nodes()) {
            if (node != candidate && node != primary && protects(node) && node.slots().intersects(request.slots())) {
                return true;
            }
        }
        return false;
    }
}
