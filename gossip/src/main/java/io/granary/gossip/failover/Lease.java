package io.granary.gossip.failover;

import io.granary.gossip.BusHeader;
import io.granary.gossip.Output;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Node;
import java.util.Map;
import java.util.WeakHashMap;

/**
 * The write lease: the time until which this primary knows that no replica has been elected in its place. Until then it may
 * acknowledge writes.
 *
 * <p>THE DANGER. A primary that is cut off or stalled learns of its replacement late. In Redis it accepts writes for up to a
 * node timeout, and loses all of them when it hears of its successor.
 *
 * <p>THE RULE. In its answer to a ping, every voter pledges not to vote against the sender for some time ({@link Pledges}).
 * The voter counts the time from when it received the ping, and the primary from when it sent the ping. So the pledge ends
 * first for the primary. Their clocks need to agree only on the length of a second. If this primary votes, it counts itself.
 * While a majority keeps its pledges, no replica can have the votes of a majority, because at least one voter would
 * belong to both majorities.
 *
 * <p>WHICH VOTERS COUNT. The pledge of an owner whose own place is contested ({@link UnresolvedElections}) does not count.
 * A redis-server or Valkey node pledges nothing. Its answer counts for one node timeout, because it takes that long to
 * suspect a node, and a node is mostly replaced only when a majority suspects it. That is no guarantee: suspicions are kept
 * for two node timeouts. So in a mixed cluster the lease shortens the time in which writes can be lost, but does not end
 * it.
 *
 * <p>MANUAL FAILOVER. The replica gets its votes while pledges to this primary are still valid, and this primary may vote for
 * it, too. But the replica does not take over before this primary has paused its writes ({@link ManualFailover}). Until then
 * the lease remains valid.
 *
 * <p>CLOCKS may differ in speed by up to three percent. The rule fails if this node's clock stops while other clocks continue,
 * as in a suspended virtual machine whose monotonic clock stops.
 */
public final class Lease {

    /**
     * The lease ends earlier than the pledge by this fraction of its length, because clocks run at different speeds. It also
     * ends {@link #ROUNDING_MS} earlier, because both nodes round to a millisecond.
     */
    private static final int DRIFT_SHARE = 16;

    private static final long ROUNDING_MS = 2;

    /** The end of a lease without pledges. The primary may get pledges again, and then acknowledge what it has written before. */
    private static final long NO_PLEDGE_MS = 0;

    /**
     * Each answer of a voter moves the end of the lease a little. With many voters, the end is not computed anew for every
     * answer, but after a pause of one millisecond for each group of this many voters.
     */
    private static final int VOTERS_A_MS = 10;

    /**
     * The pledge of a voter not to vote against this node.
     *
     * @param epoch the config epoch that the voter had when it pledged
     */
    private record Pledge(long untilMs, long epoch) {}

    private final ClusterState state;
    private final UnresolvedElections unresolved;
    private final Map<Node, Pledge> pledges = new WeakHashMap<>();
    /** The end of the lease that the voters of an earlier version have given. */
    private long earlierUntilMs;
    private long toldMs = Long.MIN_VALUE;
    private long seenChanges = -1;

    /** Before this time, an answer alone does not cause a new computation of the lease. */
    private long nextMs;

    /**
     * The epoch in which this primary has agreed to its successor in a manual failover; 0 if there is none. The successor takes
     * over only after this primary has paused its writes.
     */
    private long agreedEpoch;

    private boolean answered;
    private boolean leading;
    private boolean paused;

    public Lease(ClusterState state, UnresolvedElections unresolved) {
        this.state = state;
        this.unresolved = unresolved;
    }

    /** A voter has answered a ping on this node's own link. Only the answer to the latest ping counts. */
    void answered(Node voter, BusHeader pong) {
        BusHeader.Stamp stamp = pong.stamp();
        if (stamp == null || stamp.answered() == 0 || stamp.answered() != voter.askedSequence) {
            return;
        }
        voter.askedSequence = 0;
        unresolved.answered(voter, pong, voter.askedMs);
        if (stamp.pledgeMs() > 0) {
            answered = true;
            long untilMs = voter.askedMs + stamp.pledgeMs() - stamp.pledgeMs() / DRIFT_SHARE - ROUNDING_MS;
            pledges.put(voter, new Pledge(untilMs, unresolved.epochAsOwner(pong)));
        }
    }

    /** A redis-server or Valkey voter has answered a ping. */
    void answeredByForeign() {
        answered = true;
    }

    /** The node now runs redis-server or Valkey, which keeps no pledge of Granary. */
    void becameForeign(Node node) {
        pledges.remove(node);
    }

    /**
     * This node votes for a candidate, or has no vote. The election does not end the lease if the candidate leads only after this primary
     * has paused its writes, and no earlier election is open.
     */
    void agreeTo(Node candidate, BusHeader request) {
        if (request.spares(state.myself.id) && (!isContested() || unresolved.agrees(state.myself, candidate, request.currentEpoch()))) {
            agreedEpoch = request.currentEpoch();
            seenChanges = -1;
        }
    }

    /** Pledges of different versions never add up. The lease keeps its end, unless it had none: the new voters could not outwait that. */
    void votersChanged() {
        earlierUntilMs = toldMs == Long.MAX_VALUE ? NO_PLEDGE_MS : toldMs;
        dropPledges();
    }

    private void dropPledges() {
        pledges.clear();
        state.nodes().forEach(node -> node.askedSequence = 0);
    }

    /** Whether a replica may have replaced this primary without its consent. */
    boolean isContested() {
        Node me = state.myself;
        return UnresolvedElections.bars(me, state.storedConfigEpoch) && me.contestedEpoch != agreedEpoch;
    }

    /** To be called after every input, after the view was updated. Reports the end of the lease if it has changed. */
    void step() {
        forgetOldPledges();
        if (seenChanges == state.changes() && (!answered || state.nowMs < nextMs)) {
            return;
        }
        nextMs = state.nowMs + state.ownerCount() / VOTERS_A_MS;
        answered = false;
        seenChanges = state.failover.succeeded == null && state.storedConfigEpoch == state.myself.configEpoch() ? state.changes() : -1;
        long untilMs = untilMs();
        if (untilMs != toldMs) {
            toldMs = untilMs;
            state.out.add(new Output.Lease(untilMs));
        }
    }

    /**
     * Drops all pledges if this node has changed its role, or has ended a pause of its writes for a failover. The voters gave
     * their pledges to the primary that it was before, so it has to ask them again.
     */
    private void forgetOldPledges() {
        boolean leads = state.myself.ownsSlots();
        boolean pausedNow = state.failover.pausedOffset >= 0;
        seenChanges = leads != leading || paused != pausedNow ? -1 : seenChanges;
        if (leads != leading || (paused && !pausedNow)) {
            dropPledges();
            earlierUntilMs = NO_PLEDGE_MS;
            agreedEpoch = 0;
        }
        leading = leads;
        paused = pausedNow;
    }

    /**
     * The end of the lease. While this primary pauses its writes for a failover, the lease keeps its last end, although the
     * voters take back their pledges when they hear of the pause. The successor has all writes from before the pause, so this
     * primary may still acknowledge them.
     */
    private long untilMs() {
        Node me = state.myself;
        if (me.isReplica()) {
            return Long.MIN_VALUE;
        }
        if (!me.ownsSlots()) {
            // MIGRATE must not send keys that a successor may have moved
            return state.isSource() && UnresolvedElections.bars(me, me.configEpoch()) ? NO_PLEDGE_MS : Long.MAX_VALUE;
        }
        if (state.failover.pausedOffset >= 0) {
            return toldMs;
        }
        if (!state.data.mayServe()) {
            return Long.MIN_VALUE;
        }
        // the only voter needs no pledge, so nothing else makes it wait until its election is on disk
        if (isContested() || state.failover.succeeded != null || state.failover.awaitsRecord) {
            return NO_PLEDGE_MS;
        }
        return Math.max(earlierUntilMs, state.voters.majorityUntilMs(this::endMs, this::countsAsOwner));
    }

    private boolean countsAsOwner(Node voter) {
        Pledge pledge = pledges.get(voter);
        return pledge == null || UnresolvedElections.countsAsOwner(voter, pledge.epoch);
    }

    private long endMs(Node voter) {
        if (voter == state.myself) {
            return Long.MAX_VALUE;
        }
        if (voter.newest == null && !state.voters.list().isNamed()) {
            return voter.answeredPingSentMs == 0 ? NO_PLEDGE_MS : voter.answeredPingSentMs + state.settings.nodeTimeoutMs();
        }
        Pledge pledge = pledges.get(voter);
        return pledge == null ? NO_PLEDGE_MS : pledge.untilMs;
    }
}
