package io.granary.gossip.failover;

import io.granary.gossip.BusHeader;
import io.granary.gossip.Output;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.ExtendedPledges;
import io.granary.gossip.state.Node;
import java.util.Map;
import java.util.WeakHashMap;

/**
 * The leader lease: the time until which this primary knows that no replica has replaced it, and may acknowledge writes.
 *
 * <p>PROBLEM. A partitioned or stalled primary learns of its replacement late. In Redis, it accepts writes for up to a node timeout, and
 * loses all of them when it learns of its successor.
 *
 * <p>RULE. In its reply to a ping, each voter pledges not to vote against the sender for some time ({@link Pledges}). The voter measures
 * that time from when it received the ping, and the primary from when it sent it, so the pledge expires first at the primary. The clocks
 * need to agree only on their rate. A primary that is a voter counts itself. While a majority keeps its pledges, no replica can collect a
 * majority of votes, because any two majorities intersect.
 *
 * <p>DISTANCE. A pledge is useless if it expires before its pong arrives, so the primary requests a longer one from a distant voter
 * ({@link ExtendedPledges}). It keeps pinging at the usual rate, and each reply counts from the time of its own ping.
 *
 * <p>WHICH VOTERS COUNT. The pledge of a slot owner that is itself contested ({@link UnresolvedElections}) does not count. A Redis or
 * Valkey node makes no pledges. Its reply counts for one node timeout, because it takes that long to mark a node as PFAIL, and a node is
 * usually replaced only after a majority has done so. This is no guarantee, because failure reports stay valid for two node timeouts. In a
 * mixed cluster, the lease therefore shortens the window in which writes can be lost, but does not close it.
 *
 * <p>MANUAL FAILOVER. The replica gets its votes while the pledges to this primary are still valid, and this primary may vote for it, too.
 * The lease remains safe, because the replica does not take over before this primary has paused its writes ({@link ManualFailover}).
 *
 * <p>CLOCKS may drift by up to three percent. The lease is unsafe if this node's clock stops while other clocks continue, as in a suspended
 * virtual machine whose monotonic clock stops.
 */
public final class Lease {

    /**
     * The lease is shorter than the pledge by the pledge's length divided by this number, to allow for clock drift. It is also
     * {@link #ROUNDING_MS} shorter, because both nodes round to milliseconds.
     */
    private static final int DRIFT_DIVISOR = 16;

    private static final long ROUNDING_MS = 2;

    /** The expiry of a lease without pledges. The primary may get pledges again, and then acknowledge its earlier writes. */
    private static final long NO_PLEDGE_MS = 0;

    /**
     * Each reply of a voter extends the lease a little. To save work in a large cluster, the expiry is recomputed at most once per
     * interval, which lasts one millisecond for each group of this many voters.
     */
    private static final int VOTERS_PER_MS = 10;

    /**
     * The pledge of a voter not to vote against this node.
     *
     * @param epoch the config epoch that the voter had when it pledged
     */
    private record Pledge(long untilMs, long epoch) {}

    private final ClusterState state;
    private final UnresolvedElections unresolved;
    private final Map<Node, Pledge> pledges = new WeakHashMap<>();
    /** The expiry of the lease that an earlier version of the voter list has granted. */
    private long previousExpiryMs;
    private long publishedExpiryMs = Long.MIN_VALUE;
    private long seenChanges = -1;

    /** Before this time, a reply alone does not cause the lease to be recomputed. */
    private long nextRecomputeMs;

    /**
     * The epoch in which this primary has consented to its successor in a manual failover; 0 if there is none. The successor takes over
     * only after this primary has paused its writes.
     */
    private long consentEpoch;

    private boolean renewed;
    private boolean leading;
    private boolean paused;

    public Lease(ClusterState state, UnresolvedElections unresolved) {
        this.state = state;
        this.unresolved = unresolved;
    }

    /** Handles a voter's reply to a ping that was sent at the given time. */
    void onPong(Node voter, BusHeader pong, long pingSentMs) {
        int pledgeMs = pong.requireStamp().pledgeMs();
        if (pledgeMs == 0) {
            return;
        }
        renewed = true;
        Pledge pledge = new Pledge(pingSentMs + pledgeMs - pledgeMs / DRIFT_DIVISOR - ROUNDING_MS, unresolved.epochAsOwner(pong));
        Pledge earlier = pledges.get(voter);
        // an earlier pledge may be longer
        if (earlier == null || earlier.epoch != pledge.epoch || earlier.untilMs < pledge.untilMs) {
            pledges.put(voter, pledge);
        }
    }

    /** Handles the pong of a Redis or Valkey voter. */
    void onForeignPong() {
        renewed = true;
    }

    /** Drops the pledge of a node that now runs Redis or Valkey, which does not honor it. */
    void becameForeign(Node node) {
        pledges.remove(node);
    }

    /**
     * Called when this node votes for a candidate, or is no voter. The election does not end the lease if the candidate takes over only
     * after this primary has paused its writes, and no earlier election is unresolved.
     */
    void consentTo(Node candidate, BusHeader request) {
        if (request.awaitsPauseOf(state.myself.id)
                && (!isContested() || unresolved.consents(state.myself, candidate, request.currentEpoch()))) {
            consentEpoch = request.currentEpoch();
            seenChanges = -1;
        }
    }

    /**
     * Pledges of different versions of the voter list are never combined. The lease keeps its expiry, unless it was unlimited: the new
     * voters could never wait for that to expire.
     */
    void votersChanged() {
        previousExpiryMs = publishedExpiryMs == Long.MAX_VALUE ? NO_PLEDGE_MS : publishedExpiryMs;
        dropPledges();
    }

    private void dropPledges() {
        pledges.clear();
        state.nodes().forEach(node -> node.pendingPings.clear());
    }

    /** Whether a replica may have replaced this primary without its consent. */
    boolean isContested() {
        Node me = state.myself;
        return UnresolvedElections.isContested(me, state.storedConfigEpoch) && me.contestedEpoch != consentEpoch;
    }

    /** Outputs the expiry of the lease if it has changed. Called after every input, after the view was updated. */
    void step() {
        dropStalePledges();
        if (seenChanges == state.changes() && (!renewed || state.nowMs < nextRecomputeMs)) {
            return;
        }
        nextRecomputeMs = state.nowMs + state.ownerCount() / VOTERS_PER_MS;
        renewed = false;
        seenChanges = state.failover.replacedPrimary == null && state.storedConfigEpoch == state.myself.configEpoch()
                ? state.changes() : -1;
        long untilMs = expiryMs();
        if (untilMs != publishedExpiryMs) {
            publishedExpiryMs = untilMs;
            state.out.add(new Output.Lease(untilMs));
        }
    }

    /**
     * Drops all pledges if this node has changed its role, or has resumed its writes after a pause for a failover. The voters pledged to
     * its former role, so it must request new pledges.
     */
    private void dropStalePledges() {
        boolean leads = state.myself.ownsSlots();
        boolean pausedNow = state.failover.pausedOffset >= 0;
        seenChanges = leads != leading || paused != pausedNow ? -1 : seenChanges;
        if (leads != leading || (paused && !pausedNow)) {
            dropPledges();
            previousExpiryMs = NO_PLEDGE_MS;
            consentEpoch = 0;
        }
        leading = leads;
        paused = pausedNow;
    }

    /**
     * The expiry of the lease. While this primary pauses its writes for a failover, the lease keeps its last expiry, although the voters
     * withdraw their pledges when they learn of the pause. The successor has all writes from before the pause, so this primary may still
     * acknowledge them.
     */
    private long expiryMs() {
        Node me = state.myself;
        if (me.isReplica()) {
            return Long.MIN_VALUE;
        }
        if (!me.ownsSlots()) {
            // MIGRATE must not send keys that a successor may have moved
            return state.isSource() && UnresolvedElections.isContested(me, me.configEpoch()) ? NO_PLEDGE_MS : Long.MAX_VALUE;
        }
        if (state.failover.pausedOffset >= 0) {
            return publishedExpiryMs;
        }
        if (!state.data.mayServe()) {
            return Long.MIN_VALUE;
        }
        // a sole voter needs no pledge, so only this check makes it wait until its election is on disk
        if (isContested() || state.failover.replacedPrimary != null || state.failover.awaitsRecord) {
            return NO_PLEDGE_MS;
        }
        return Math.max(previousExpiryMs, state.voters.majorityUntilMs(this::pledgeExpiryMs, this::countsAsOwner));
    }

    private boolean countsAsOwner(Node voter) {
        Pledge pledge = pledges.get(voter);
        return pledge == null || UnresolvedElections.countsAsOwner(voter, pledge.epoch);
    }

    private long pledgeExpiryMs(Node voter) {
        if (voter == state.myself) {
            return Long.MAX_VALUE;
        }
        if (voter.lastStamp == null && !state.voters.list().isNamed()) {
            return voter.answeredPingSentMs == 0 ? NO_PLEDGE_MS : voter.answeredPingSentMs + state.settings.nodeTimeoutMs();
        }
        Pledge pledge = pledges.get(voter);
        return pledge == null ? NO_PLEDGE_MS : pledge.untilMs;
    }
}
