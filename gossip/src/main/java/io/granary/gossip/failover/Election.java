package io.granary.gossip.failover;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.FailoverMode;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import org.jspecify.annotations.Nullable;

/**
 * The election by which this replica becomes the primary of its shard, after its primary has failed or an operator has requested a failover
 * (clusterHandleSlaveFailover in Redis's cluster_legacy.c; "Replica election and promotion" in the cluster specification).
 *
 * <p>VOTING. The replica increments the current epoch and requests a vote from every voter in that epoch. Each voter grants at most one
 * vote per epoch (see {@link Votes}), and failed voters count towards the size of the quorum. With a majority of the votes, the replica
 * takes the epoch as its config epoch, and claims the slots of its primary in it. A vote counts only in the epoch that it names, because a
 * late vote from an earlier election proves nothing about this one. (Redis counts it, and can therefore elect two nodes in one epoch.) The
 * winner grants no vote in the epoch that it has won.
 *
 * <p>CHOOSING THE CANDIDATE. The replica with the most data should win, without a split vote. In Redis, each replica waits at least half a
 * second, plus a second for each replica that it believes to be ahead, based on offsets that may be seconds old. Here, each replica first
 * pings its siblings (the other replicas of the shard), whose pongs carry their offsets. The first replica by {@link ElectionRank} requests
 * votes one round trip after it learned of the failure. The others wait {@link ElectionRank#RANK_MS} for each sibling that is ahead, and
 * longer for a Redis or Valkey sibling, which has a longer delay itself. Normally the election is over by then. With slow disks it is not,
 * and a second candidate would disrupt it, so a sibling that reports that it is campaigning gets more time. A sibling that does not reply
 * within {@link #OFFSET_POLL_MS} is ranked by its last message. Each of these times grows with the measured round trip.
 *
 * <p>ALL SLOTS OR NONE. The winner takes all confirmed slots of the primary. Otherwise it would share the shard with a primary that keeps
 * the rest. A voter that knows more slots than the candidate requests sends them before its vote, and the election restarts. It also
 * restarts when the primary itself reports them.
 *
 * <p>CONCURRENT ELECTIONS. Shards that lose their primaries together request votes one after another: see {@link ElectionSchedule}.
 *
 * <p>RETRIES. A voter may not know of the failure yet, may be unreachable, or may be bound by a pledge to the old primary. The replica
 * repeats its request to such voters in the same epoch, with exponential backoff. Once another candidate requests votes in the same epoch
 * or a higher one, no more votes can be expected. The election then restarts after a random delay, so that two candidates do not supersede
 * each other forever. It needs no such delay once the candidate of another shard has won its epoch.
 *
 * <p>DURABILITY. With {@code cluster-promise}, no acknowledged write is lost: see {@link CompletenessCheck}.
 *
 * <p>STALE DATA. A replica does not campaign if {@link DataAge} forbids it, or if its primary has restarted after a crash with at least as
 * much data as the replica (see {@link StepDown}).
 */
public final class Election {

    static final long OFFSET_POLL_MS = 100;

    /**
     * After a failed election, this replica waits RETRY_MS plus a random jitter. The maximum jitter is RETRY_JITTER_MS, doubled for each
     * failed election, at most MAX_RETRY_DOUBLINGS times.
     */
    private static final int RETRY_MS = 500;

    private static final int RETRY_JITTER_MS = 100;
    private static final int MAX_RETRY_DOUBLINGS = 6;

    /** The reason for a delayed failover is logged again after this interval. It is not logged in the first seconds of a failure. */
    private static final long LOG_INTERVAL_MS = 10_000;

    private static final long LOG_GRACE_MS = 5000;
    private static final long MANUAL_GRACE_MS = 1000;

    private final ClusterState state;
    private final Messages messages;
    private final ManualFailover manualFailover;
    private final OwnRole role;
    private final UnresolvedElections unresolved;
    private final Votes votes;
    private final CompletenessCheck completeness;
    private final ElectionRank rank;
    private final ElectionSchedule schedule;
    private @Nullable Candidacy candidacy;
    private long notBeforeMs;

    /** The number of consecutive elections that another candidate has superseded. */
    private int timesSuperseded;
    private int failedElections;

    /** The latest reason for a delayed failover, even if it was not logged. */
    private String delayReason = "";
    private String loggedReason = "";
    private long loggedMs;

    public Election(ClusterState state, Messages messages, ManualFailover manualFailover, OwnRole role, FailoverSafety safety) {
        this.state = state;
        this.messages = messages;
        this.manualFailover = manualFailover;
        this.role = role;
        this.unresolved = safety.unresolved();
        this.votes = safety.votes();
        this.completeness = new CompletenessCheck(state, messages);
        this.rank = new ElectionRank(state);
        this.schedule = new ElectionSchedule(state);
    }

    /** Handles the newest message of a node. The message of a sibling contains its offset. */
    public void onMessage(Node node) {
        if (candidacy != null) {
            candidacy.pendingSiblings.remove(node);
            completeness.onMessage(node);
        }
    }

    /** Handles any heartbeat. The heartbeat that precedes a vote has waited for a save, so it may not be the sender's newest message. */
    public void onHeartbeat(BusMessage.Heartbeat heartbeat) {
        if (candidacy != null && candidacy.hasRequestedVotes()) {
            completeness.onHeartbeat(heartbeat, candidacy.epoch());
        }
    }

    /** Handles the vote request of another candidate. */
    public void onCompetingRequest(Node competitor, BusHeader request) {
        if (competitor.primary != null && competitor.primary != state.myself.primary) {
            schedule.onVoteRequest(competitor.primary, request.currentEpoch());
        }
        if (candidacy != null) {
            candidacy.onCompetingRequest(competitor, request);
        }
    }

    /** Handles a vote for this node, which is valid in the epoch of its header. */
    public void onVote(Node voter, BusHeader vote) {
        if (candidacy == null || !candidacy.onVote(voter, vote)) {
            state.verbose("Vote of " + voter + " for epoch " + vote.currentEpoch() + " came too late");
        }
    }

    /** Restarts the election, because the voter list has a new version. */
    public void votersChanged() {
        end();
    }

    /** Advances the election. Called after every input. */
    public void step() {
        decide();
        if (candidacy == null || !candidacy.hasMajority()) {
            manualFailover.onNoMajority();
        }
        state.failover.campaigning = candidacy != null && candidacy.hasRequestedVotes();
    }

    private void decide() {
        Node primary = state.myself.primary;
        if (primary == null || !needsFailover(primary)) {
            end();
            timesSuperseded = 0;
            failedElections = 0;
            // the next failure or manual failover must not inherit the backoff of these elections
            notBeforeMs = Math.min(notBeforeMs, state.nowMs + RETRY_MS);
            delayReason = "";
            loggedReason = "";
            return;
        }
        if (candidacy != null && (candidacy.primary != primary || candidacy.mode != manualFailover.mode() || hasSuccessor(primary))) {
            end();
        }
        if (candidacy != null && candidacy.hasRequestedVotes() && candidacy.isStale()) {
            state.notice("Restarting the election: my master has new slots or a new config epoch");
            begin(primary);
        } else if (candidacy != null && !candidacy.isManual() && candidacy.isLostToOtherShard()) {
            end();
        }
        // This replica counts another vote of its primary only after it has briefly stopped campaigning, which resolves the contest. A
        // forced failover does not need that vote.
        boolean mayBegin = state.nowMs >= notBeforeMs || manualFailover.mode() == FailoverMode.FORCED;
        if (candidacy == null && mayBegin && (isManual() || (!hasSuccessor(primary) && hasAllWrites(primary) && isFresh(primary)))) {
            begin(primary);
        }
        if (candidacy != null) {
            proceed(candidacy);
        }
    }

    /** Why this replica has not replaced its failed primary; empty if the primary has not failed, or resumes its role by itself. */
    public String delayReason() {
        Node primary = state.myself.primary;
        if (primary == null || !primary.is(NodeFlag.FAIL) || primary.slotCount() == 0 || completeness.yieldsTo(primary)) {
            return "";
        }
        if (!needsFailover(primary)) {
            return "cluster-replica-no-failover forbids it";
        }
        if (state.out.failure() != null) {
            return "it cannot write its nodes file";
        }
        return delayReason.isEmpty() ? "the election has not ended" : delayReason.replaceFirst("\\.$", "");
    }

    private boolean needsFailover(Node primary) {
        // A primary without slots needs no lease, so it is replaced only while it reports that it serves no clients.
        if (primary.slotCount() == 0 && !primary.behind) {
            return false;
        }
        return isManual()
                || (primary.is(NodeFlag.FAIL) && !state.settings.replicas().noFailover() && !completeness.yieldsTo(primary));
    }

    private boolean isManual() {
        return manualFailover.mode() != FailoverMode.NONE;
    }

    private boolean isFresh(Node primary) {
        boolean fresh = DataAge.permitsElection(state, primary);
        if (!fresh) {
            reportDelay(primary, "Disconnected from master for longer than allowed. "
                    + "Please check the 'cluster-replica-validity-factor' configuration option.");
        }
        return fresh;
    }

    /**
     * Whether another node of the shard has won the primary's slots, apart from those of open hand-overs. Voters that have missed that
     * election would elect a second primary for the remaining slots. This replica therefore waits for a message from the winner
     * ({@link OwnRole#followLeaderOfShard}).
     */
    private boolean hasSuccessor(Node primary) {
        Node successor = primary.succeededEpoch > primary.configEpoch() && !isManual() ? role.successorExceptHandOvers(primary) : null;
        if (successor != null) {
            reportDelay(primary, "Node " + successor + " has replaced my master, and has sent me no message yet.");
        }
        return successor != null;
    }

    private boolean hasAllWrites(Node primary) {
        String reason = completeness.ineligibilityReason(primary);
        if (reason != null) {
            reportDelay(primary, reason);
        }
        return reason == null;
    }

    private void begin(Node primary) {
        end();
        Candidacy started = new Candidacy(state, messages, unresolved, votes, primary, manualFailover.mode());
        candidacy = started;
        completeness.begin();
        if (started.isManual()) {
            return;
        }
        for (Node node : state.nodes()) {
            Link link = node.openLink();
            if (link != null && rank.isCompetitor(node)) {
                started.pendingSiblings.add(node);
                messages.probe(link);
            }
        }
        state.notice("Start of election delayed for " + (rank.delayMs(timesSuperseded) + schedule.delayMs(primary))
                + " milliseconds (rank #"
                + rank.rank() + ", offset " + state.myself.offset + ").");
    }

    private void end() {
        if (candidacy != null) {
            candidacy.end();
            candidacy = null;
        }
    }

    private void proceed(Candidacy current) {
        if (!current.hasRequestedVotes()) {
            if (isDue(current) && state.out.failure() == null) {
                current.start(timesSuperseded);
            } else {
                pollSiblingsAhead();
            }
        } else if (current.hasExpired()) {
            // An expired election is lost, even with all votes. The votes may have been queued while this process was stalled, and the
            // other nodes no longer expect this replica to win.
            Node unresponsive = current.hasMajority() ? completeness.unresponsive(current.primary) : null;
            reportDelay(current.primary,
                    "Failover attempt expired." + (unresponsive == null ? "" : " " + CompletenessCheck.mayBeAheadMessage(unresponsive)));
            timesSuperseded = current.isSuperseded() ? timesSuperseded + 1 : 0;
            notBeforeMs = state.nowMs + backoffMs(current.isSuperseded() && !current.isManual());
            end();
        } else if (current.hasMajority()) {
            if (current.isManual() ? manualFailover.mayTakeOver() : completeness.isProven(current.primary)) {
                win(current);
            }
        } else if (current.isRetryDue() && state.out.failure() == null) {
            reportDelay(current.primary, "Waiting for votes, but majority still not reached.");
            current.retry();
        }
    }

    /** Polls the siblings that are ahead. Their vote requests wait for a save, but a pong reports at once that they are campaigning. */
    private void pollSiblingsAhead() {
        for (Node node : state.nodes()) {
            Link link = node.openLink();
            if (link != null && node.lastStamp != null && rank.isAhead(node) && state.nowMs - node.lastPingMs >= ElectionRank.RANK_MS / 2) {
                messages.probe(link, false);
            }
        }
    }

    private boolean isDue(Candidacy current) {
        return current.isManual() || (hasPolled(current) && state.nowMs >= turnMs(current) && unresolved.canBeWon());
    }

    private boolean hasPolled(Candidacy current) {
        for (Node sibling : current.pendingSiblings) {
            if (state.nowMs - current.startedMs < OFFSET_POLL_MS + sibling.roundTrip.ms()) {
                return false;
            }
        }
        return true;
    }

    /** When this replica may request votes. A sibling that is ahead gets the shard's turn, no matter how long the shard has waited. */
    private long turnMs(Candidacy current) {
        long siblingsMs = rank.delayMs(timesSuperseded);
        long afterOtherShardMs = Math.min(siblingsMs, Math.max(1, rank.rank()) * (ElectionRank.RANK_MS + rank.distanceMs()));
        long turnMs = Math.max(current.startedMs + siblingsMs, schedule.lastRequestMs() + afterOtherShardMs)
                + schedule.delayMs(current.primary);
        if (siblingsMs == 0 && rank.hasForeignCompetitor()) {
            // That sibling ignores the schedule, and would win with less data while this replica waits for a whole round.
            return Math.min(turnMs, current.startedMs + schedule.delayFromSmallestMs(current.primary) + ElectionRank.RANK_MS / 2);
        }
        return turnMs;
    }

    /**
     * The delay before the next election. It is random, and its maximum grows with each failed election. Otherwise the repeated elections
     * of several shards could livelock.
     */
    private int backoffMs(boolean superseded) {
        failedElections = Math.min(failedElections + 1, MAX_RETRY_DOUBLINGS);
        int maxJitterMs = (RETRY_JITTER_MS << failedElections) + 2 * (int) state.voters.roundTripMs();
        return (superseded ? 0 : RETRY_MS) + state.random.nextInt(maxJitterMs);
    }

    private void win(Candidacy won) {
        Node me = state.myself;
        state.notice("Failover election won: I'm the new master.");
        if (me.configEpoch() < won.epoch()) {
            state.takeConfigEpoch(won.epoch());
            state.notice("configEpoch set to " + won.epoch() + " after successful failover");
        }
        // The old primary may have voted in this epoch, so a vote of its successor would be the shard's second one.
        state.votedIn(won.epoch());
        unresolved.contestShardOf(me, won.epoch());
        end();
        notBeforeMs = 0;
        state.failover.forced |= won.mode == FailoverMode.FORCED;
        role.replace(won.primary, won.slots());
    }

    /** Records why there is no new primary yet, and logs the reason if the delay persists. */
    private void reportDelay(Node primary, String reason) {
        delayReason = reason;
        boolean inGracePeriod = candidacy != null && candidacy.isManual()
                ? state.nowMs < candidacy.startedMs + MANUAL_GRACE_MS
                : state.nowMs < primary.failedMs + state.settings.nodeTimeoutMs() + LOG_GRACE_MS;
        if (inGracePeriod || (reason.equals(loggedReason) && state.nowMs - loggedMs < LOG_INTERVAL_MS)) {
            return;
        }
        loggedReason = reason;
        loggedMs = state.nowMs;
        state.notice("Currently unable to failover: " + reason);
        if (candidacy != null) {
            state.notice("Needed quorum: " + state.voters.quorum() + ". Number of votes received so far: " + candidacy.voteCount());
        }
    }
}
