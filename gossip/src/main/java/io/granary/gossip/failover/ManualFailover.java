package io.granary.gossip.failover;

import io.granary.gossip.BusHeader;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.Output;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.FailoverMode;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import org.jspecify.annotations.Nullable;

/**
 * The failover that an operator starts with CLUSTER FAILOVER while the primary is healthy (clusterHandleManualFailover and related
 * functions in Redis's cluster_legacy.c). It loses no write, although replication is asynchronous.
 *
 * <p>STEPS. (1) The replica holds an election in which the voters vote although the primary is up (FORCE_ACK). (2) After it has won, it
 * sends MFSTART to its primary. (3) The primary pauses its writes. When the last running write has finished, the replication stream ends at
 * a fixed offset, which the primary's messages carry from then on, with the flag PAUSED. (4) The replica applies the stream up to that
 * offset and takes over. (5) When the primary learns of its successor, it becomes a replica and redirects the paused clients.
 *
 * <p>WHY THE VOTES COME FIRST. Redis pauses first, so writes wait during the whole failover. Here they wait only during the last steps. The
 * vote request states that the candidate will not take over before its primary has paused. A pledge to the primary therefore does not
 * forbid the vote ({@link Pledges}), and the primary continues to acknowledge writes under its {@link Lease}. If a voter runs Redis or
 * Valkey, the pause comes first here as well. Such a voter makes no pledges, and after a vote it refuses to vote about the same primary for
 * two node timeouts, even if the first election has failed.
 *
 * <p>POPS. The votes end the renewal of the lease. A reply that the primary has not confirmed by then leaves only after the hand-over, when
 * the successor also returns the popped element. So a replica that has seen pops first requests the pause, and the primary reports it when
 * its replies have arrived. The steps above follow, and the report has to be repeated after the votes ({@link #onNoMajority}).
 *
 * <p>TIMEOUTS. Each side times out five seconds after the pause was requested, plus one round trip on the replica and two on the primary.
 * The replica times out first, also because it started first. The pause itself may last twice as long, so that it outlasts any election
 * that started during it. If the replica crashes, the primary resumes its writes after its timeout, as soon as it is no longer contested
 * ({@link Reelection}).
 *
 * <p>WITH FORCE, the replica does not contact its primary, which may be down, and starts an election at once with the data that it has.
 * Only an operator can judge which writes may be lost.
 */
public final class ManualFailover {

    private static final long TIMEOUT_MS = 5000;

    /** The votes of a forced failover also wait for the pledges to the primary, which last three round trips. */
    private static final int ELECTION_ROUND_TRIPS = 4;

    /** With longer round trips, the wait for pops and the election may not both fit into one pause. */
    private static final long POPS_ROUND_TRIP_MS_MAX = 500;

    private final ClusterState state;
    private final Messages messages;

    /** When this side times out; -1 while there is no manual failover. */
    private long deadlineMs = -1;

    /** On a replica: the offset at which the stream of its paused primary ends; -1 until the primary has sent it. */
    private long primaryOffset = -1;

    private boolean forced;

    /** On a replica: whether its primary has to pause its writes before the election. */
    private boolean pausesFirst;

    /** On a replica: whether the election waits until the primary has delivered the replies to its pops. */
    private boolean awaitsPops;

    /**
     * On a replica: the link on which it has sent MFSTART, or null. {@code requestEpoch} is the current epoch at the time when it began to
     * wait for the pause.
     */
    private @Nullable Link requestLink;

    private long requestEpoch;

    /** On a replica: whether it now accepts the PAUSED flag of its primary. */
    private boolean awaitsPause;

    /** On a replica: whether it has applied the whole stream of its paused primary. */
    private boolean caughtUp;

    private boolean resume;

    public ManualFailover(ClusterState state, Messages messages) {
        this.state = state;
        this.messages = messages;
    }

    /**
     * The mode of the manual failover for which this replica may campaign now. A manual failover ends if the primary fails before this
     * replica has caught up. The replica then holds a normal election, in which the voters honor their pledges to the primary.
     */
    FailoverMode mode() {
        if (deadlineMs < 0 || state.nowMs > deadlineMs || state.failover.successor != null) {
            return FailoverMode.NONE;
        }
        if (forced) {
            return FailoverMode.FORCED;
        }
        Node primary = state.myself.primary;
        boolean eligible = caughtUp || (!pausesFirst && !awaitsPops && primary != null && !primary.is(NodeFlag.FAIL));
        return eligible ? FailoverMode.COORDINATED : FailoverMode.NONE;
    }

    /** Starts a failover that this replica coordinates with its primary, to which it has a link. */
    void begin() {
        reset();
        deadlineMs = state.nowMs + electionTimeoutMs();
        state.notice("Manual failover user request accepted.");
        pausesFirst = state.voters.all().stream().anyMatch(node -> node != state.myself && node.isForeign());
        awaitsPops = !pausesFirst && state.data.replication().pops() && state.voters.roundTripMs() <= POPS_ROUND_TRIP_MS_MAX;
        if (pausesFirst || awaitsPops) {
            requestPause();
        }
    }

    /** Starts a failover without contacting the primary. */
    void force() {
        reset();
        deadlineMs = state.nowMs + electionTimeoutMs();
        forced = true;
        state.notice("Forced failover user request accepted.");
    }

    private long electionTimeoutMs() {
        return TIMEOUT_MS + ELECTION_ROUND_TRIPS * state.voters.roundTripMs();
    }

    /**
     * Called when this replica has a majority of votes. Returns whether it may take over now. If its primary must pause its writes first,
     * requests the pause.
     */
    boolean mayTakeOver() {
        if (!forced && !caughtUp) {
            requestPause();
        }
        return forced || caughtUp;
    }

    /**
     * Called while this replica has no majority of votes. Only these votes prevent a restarted primary from getting a new lease. An earlier
     * pause therefore proves nothing in the next election, and the primary must report its pause again.
     */
    void onNoMajority() {
        if (!pausesFirst && !awaitsPops) {
            resetPause();
        }
    }

    private void resetPause() {
        awaitsPause = false;
        primaryOffset = -1;
        caughtUp = false;
    }

    /** Sends MFSTART to the primary, once per connection. */
    private void requestPause() {
        Node primary = state.myself.primary;
        Link link = primary == null ? null : primary.openLink();
        if (link == null || (link == requestLink && awaitsPause)) {
            return;
        }
        awaitsPause = true;
        requestEpoch = state.currentEpoch();
        // A paused primary repeats its offset by itself. Another request would extend its pause.
        if (link != requestLink) {
            // a primary of another server or release resumes its writes after the fixed time
            long distanceMs = link.peer().extendsPledges ? link.peer().roundTrip.ms() : 0;
            deadlineMs = requestLink == null ? state.nowMs + TIMEOUT_MS + distanceMs : deadlineMs;
            requestLink = link;
            messages.startManualFailover(link);
        } else {
            // the pong is faster than the primary's next tick
            messages.probe(link, false);
        }
    }

    /** Handles MFSTART. This primary accepts it only from its own replicas. */
    public void onPauseRequest(Node replica) {
        if (replica.primary != state.myself || !state.myself.isPrimary()) {
            return;
        }
        reset();
        long timeoutMs = TIMEOUT_MS + 2 * replica.roundTrip.ms();
        deadlineMs = state.nowMs + timeoutMs;
        state.failover.successor = replica;
        resume = false;
        state.notice("Manual failover requested by replica " + replica + ".");
        state.out.add(new Output.PauseWrites(2 * timeoutMs));
    }

    /** Called when all running writes have finished. The replication stream ends at this offset. */
    public void paused(long offset) {
        if (state.failover.successor != null) {
            state.failover.pausedOffset = offset;
            pingSuccessor();
        }
    }

    /**
     * Handles the newest message of a node. Once the primary has paused at this replica's request, its messages contain the offset that the
     * replica must reach.
     */
    public void onMessage(Node sender, BusHeader header) {
        boolean awaited = awaitsPause && primaryOffset < 0 && sender == state.myself.primary;
        if (!awaited || !header.has(BusHeader.PAUSED) || header.currentEpoch() < requestEpoch) {
            return;
        }
        if (awaitsPops) {
            awaitsPops = false;
            resetPause();
        } else {
            primaryOffset = header.offset();
            state.notice("Received replication offset for paused master manual failover: " + primaryOffset);
            state.out.add(new Output.AwaitOffset(primaryOffset));
            step();
        }
    }

    /** Called when this replica may have applied more of the replication stream. */
    public void step() {
        ReplicationStatus own = state.data.replication();
        if (!caughtUp && primaryOffset >= 0 && own.linked() && own.offset() >= primaryOffset) {
            caughtUp = true;
            state.notice("All master replication stream processed, manual failover can start.");
        }
    }

    public void tick() {
        if (deadlineMs >= 0 && state.nowMs > deadlineMs) {
            state.warning("Manual failover timed out.");
            reset();
        } else if (state.failover.pausedOffset >= 0) {
            pingSuccessor();
        } else if (awaitsPops) {
            // the link may be a new one
            requestPause();
        }
    }

    private void pingSuccessor() {
        Node successor = state.failover.successor;
        Link link = successor == null ? null : successor.openLink();
        if (link != null) {
            messages.ping(link);
        }
    }

    /** Ends the manual failover on this node, whether it has succeeded or not. */
    void reset() {
        resume |= state.failover.successor != null;
        deadlineMs = -1;
        state.failover.successor = null;
        forced = false;
        pausesFirst = false;
        awaitsPops = false;
        requestLink = null;
        resetPause();
        state.failover.pausedOffset = -1;
    }

    /** Resumes paused writes. Called after the view was updated, because the new view may redirect them to another node. */
    public void publishResume() {
        if (resume) {
            resume = false;
            state.out.add(new Output.ResumeWrites());
        }
    }
}
