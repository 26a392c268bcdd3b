package io.granary.gossip.failover;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.FailoverOrder;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import org.jspecify.annotations.Nullable;

/**
 * How this replica becomes the primary of its shard: its primary has failed, or an operator has ordered a failover
 * (clusterHandleSlaveFailover in Redis's cluster_legacy.c; "Replica election and promotion" in the cluster specification).
 *
 * <p>THE VOTE. The replica adds one to the current epoch and asks all voters for a vote in that epoch. Each voter
 * gives at most one vote per epoch (see {@link Votes}). Failed voters count towards the majority. With a majority
 * of votes the epoch belongs to this node alone: it becomes its config epoch, and under it the node claims the slots of its
 * primary. A vote counts only for the epoch that it names. A late vote from an earlier election proves nothing about this
 * one. (Redis counts it, and can so elect two nodes in one epoch.) The winner gives no vote in the epoch that it has won.
 *
 * <p>WHICH REPLICA STANDS. The replica with the most data should win, and the votes should not be split. In Redis each
 * replica waits half a second or more, plus a second for each replica that it believes to be ahead, by offsets that may be
 * seconds old. Here the replicas compare before they stand: each asks its siblings for their offsets (a pong carries it).
 * The replica that is first by {@link ElectionRank} asks for votes at once, one round trip after it heard of the failure.
 * A replica that is behind waits {@link ElectionRank#RANK_MS} for each one ahead of it. It waits longer for a redis-server or Valkey
 * node, which waits that long itself. Normally the election is over by then. With slow disks it is not, and a second candidate
 * would spoil it. So a sibling that says that it stands gets more time. A sibling that does not answer within {@link #CENSUS_MS} is judged
 * by its last message.
 *
 * <p>ALL OR NOTHING. The successor takes all slots that the primary was sure of. Otherwise it would share the shard with a
 * primary that keeps the rest. A voter that knows of more slots than the candidate asks for says so before it votes. Then
 * the election begins anew. It also begins anew when the primary itself is heard.
 *
 * <p>SEVERAL SHARDS may lose their primaries at once. They ask for votes in turn: see {@link ShardTurns}.
 *
 * <p>ASKING AGAIN. A voter may not know of the failure yet, may be unreachable, or may have made a pledge to the old
 * primary. The replica asks voters without an answer again, in the same epoch, less and less often. When another candidate
 * asks for votes in the same epoch or a higher one, no more votes can be expected. Then this election begins anew after a
 * random delay, so that two candidates do not overtake each other for ever.
 *
 * <p>NO ACKNOWLEDGED WRITE IS LOST with {@code cluster-write-quorum majority}: see {@link Survey}.
 *
 * <p>WHEN THE DATA IS TOO OLD. A replica does not stand if {@link DataAge} forbids it. It does not stand either if its primary is
 * back after a crash with no less data than the replica has (see {@link StepDown}).
 */
public final class Election {

    static final long CENSUS_MS = 100;

    /**
     * After a failed election, this replica waits for RETRY_MS and a random time. The limit of the random time is
     * RETRY_LEAST_MS, doubled for each failed election, up to EXPIRED_MOST times.
     */
    private static final int RETRY_MS = 500;

    private static final int RETRY_LEAST_MS = 100;
    private static final int EXPIRED_MOST = 6;

    /** The reason for a delayed failover is logged again after this time. It is not logged in the first seconds of a failure. */
    private static final long COMPLAINT_MS = 10_000;

    private static final long COMPLAINT_GRACE_MS = 5000;
    private static final long MANUAL_GRACE_MS = 1000;

    private final ClusterState state;
    private final Messages messages;
    private final ManualFailover manualFailover;
    private final OwnRole role;
    private final UnresolvedElections unresolved;
    private final Votes votes;
    private final Survey survey;
    private final ElectionRank rank;
    private final ShardTurns turns;
    private @Nullable Candidacy candidacy;
    private long notBeforeMs;

    /** How many elections in a row were overtaken by another candidate. */
    private int timesOvertaken;
    private int expired;

    /** The latest reason for a delayed failover, also if it was not logged. */
    private String delay = "";
    private String complaint = "";
    private long complainedMs;

    public Election(ClusterState state, Messages messages, ManualFailover manualFailover, OwnRole role, FailoverSafety safety) {
        this.state = state;
        this.messages = messages;
        this.manualFailover = manualFailover;
        this.role = role;
        this.unresolved = safety.unresolved();
        this.votes = safety.votes();
        this.survey = new Survey(state, messages);
        this.rank = new ElectionRank(state);
        this.turns = new ShardTurns(state);
    }

    /** A node has sent a new message. If the node is a sibling, the message contains its offset. */
    public void heard(Node node) {
        if (candidacy != null) {
            candidacy.silentSiblings.remove(node);
            survey.heard(node);
        }
    }

    /** A heartbeat has arrived. The one before a vote has waited for a disk, so it need not be the sender's newest message. */
    public void told(BusMessage.Heartbeat heartbeat) {
        if (candidacy != null && candidacy.isAsking()) {
            survey.told(heartbeat, candidacy.epoch());
        }
    }

    /** Another candidate asks for votes. */
    public void rivalAsked(Node rival, BusHeader request) {
        if (rival.primary != null && rival.primary != state.myself.primary) {
            turns.asked(rival.primary, request.currentEpoch());
        }
        if (candidacy != null) {
            candidacy.rivalAsked(request);
        }
    }

    /** A node has voted for this one in the epoch that the message names. */
    public void voted(Node voter, BusHeader vote) {
        if (candidacy == null || !candidacy.voted(voter, vote)) {
            state.verbose("Vote of " + voter + " for epoch " + vote.currentEpoch() + " came too late");
        }
    }

    /** The list of voters has another version, so the election begins anew. */
    public void votersChanged() {
        end();
    }

    /** To be called after every input: does what is due. */
    public void step() {
        decide();
        if (candidacy == null || !candidacy.hasMajority()) {
            manualFailover.lacksMajority();
        }
        state.failover.standing = candidacy != null && candidacy.isAsking();
    }

    private void decide() {
        Node primary = state.myself.primary;
        if (primary == null || !isWanted(primary)) {
            end();
            timesOvertaken = 0;
            expired = 0;
            // the next failure, or an operator's order, does not wait for the long pause of these elections
            notBeforeMs = Math.min(notBeforeMs, state.nowMs + RETRY_MS);
            delay = "";
            complaint = "";
            return;
        }
        if (candidacy != null && (candidacy.primary != primary || candidacy.order != manualFailover.order() || hasSuccessor(primary))) {
            end();
        }
        if (candidacy != null && candidacy.isAsking() && candidacy.primaryHasMore()) {
            state.notice("My primary has got slots or an epoch that I have not asked for: the election begins anew");
            begin(primary);
        }
        // A primary that has voted for this replica can vote again when this replica has not stood for a moment. By force, its vote does
        // not matter.
        boolean mayBegin = state.nowMs >= notBeforeMs || manualFailover.order() == FailoverOrder.FORCED;
        if (candidacy == null && mayBegin && (isOrdered() || (!hasSuccessor(primary) && isComplete(primary) && isFresh(primary)))) {
            begin(primary);
        }
        if (candidacy != null) {
            proceed(candidacy);
        }
    }

    /** Why this replica has not replaced its failed primary; empty if its primary has not failed, or leads again by itself. */
    public String hindrance() {
        Node primary = state.myself.primary;
        if (primary == null || !primary.is(NodeFlag.FAIL) || primary.slotCount() == 0 || survey.yieldsTo(primary)) {
            return "";
        }
        if (!isWanted(primary)) {
            return "cluster-replica-no-failover forbids it";
        }
        if (state.out.failure() != null) {
            return "it cannot write its nodes file";
        }
        return delay.isEmpty() ? "the election has not ended" : delay.replaceFirst("\\.$", "");
    }

    private boolean isWanted(Node primary) {
        // A primary without slots needs no lease, so it is replaced only while it says that it serves no client.
        if (primary.slotCount() == 0 && !primary.behind) {
            return false;
        }
        return isOrdered()
                || (primary.is(NodeFlag.FAIL) && !state.settings.replicas().noFailover() && !survey.yieldsTo(primary));
    }

    private boolean isOrdered() {
        return manualFailover.order() != FailoverOrder.NONE;
    }

    private boolean isFresh(Node primary) {
        boolean fresh = DataAge.permitsElection(state, primary);
        if (!fresh) {
            complain(primary, "Disconnected from master for longer than allowed. "
                    + "Please check the 'cluster-replica-validity-factor' configuration option.");
        }
        return fresh;
    }

    /**
     * Whether another node of the shard has won the primary's slots, except those of open hand-overs. Voters that have missed that node
     * would elect a second primary for the rest. So this replica waits until it hears that node ({@link OwnRole#followLeaderOfShard}).
     */
    private boolean hasSuccessor(Node primary) {
        Node successor = primary.succeededEpoch > primary.configEpoch() && !isOrdered() ? role.successorBesideHandOvers(primary) : null;
        if (successor != null) {
            complain(primary, "Node " + successor + " has replaced my master, and I have not heard from it yet.");
        }
        return successor != null;
    }

    private boolean isComplete(Node primary) {
        String obstacle = survey.obstacle(primary);
        if (obstacle != null) {
            complain(primary, obstacle);
        }
        return obstacle == null;
    }

    private void begin(Node primary) {
        end();
        Candidacy begun = new Candidacy(state, messages, unresolved, votes, primary, manualFailover.order());
        candidacy = begun;
        survey.begin();
        if (begun.isOrdered()) {
            return;
        }
        for (Node node : state.nodes()) {
            Link link = node.openLink();
            if (link != null && rank.isRival(node)) {
                begun.silentSiblings.add(node);
                messages.inquire(link);
            }
        }
        state.notice("Start of election delayed for " + (rank.delayMs(timesOvertaken) + turns.delayMs(primary)) + " milliseconds (rank #"
                + rank.rank() + ", offset " + state.myself.offset + ").");
    }

    private void end() {
        if (candidacy != null) {
            candidacy.end();
            candidacy = null;
        }
    }

    private void proceed(Candidacy own) {
        if (!own.isAsking()) {
            if (isDue(own) && state.out.failure() == null) {
                own.ask(timesOvertaken);
            } else {
                watchSiblingsAhead();
            }
        } else if (own.isOver()) {
            // An election that has expired is lost, even with all votes. The votes may have waited while this process was
            // stalled, and the other nodes no longer count on this replica.
            Node silent = own.hasMajority() ? survey.silent(own.primary) : null;
            complain(own.primary, "Failover attempt expired." + (silent == null ? "" : " " + Survey.doubtAbout(silent)));
            timesOvertaken = own.isOvertaken() ? timesOvertaken + 1 : 0;
            notBeforeMs = state.nowMs + pauseMs(own.isOvertaken() && !own.isOrdered());
            end();
        } else if (own.hasMajority()) {
            if (own.isOrdered() ? manualFailover.mayLead() : survey.isProven(own.primary)) {
                win(own);
            }
        } else if (own.isTimeToAskAgain() && state.out.failure() == null) {
            complain(own.primary, "Waiting for votes, but majority still not reached.");
            own.askAgain();
        }
    }

    /** The request of a sibling waits for its disk, but its answer to a ping says at once whether it stands. */
    private void watchSiblingsAhead() {
        for (Node node : state.nodes()) {
            Link link = node.openLink();
            if (link != null && node.newest != null && rank.isAhead(node) && state.nowMs - node.askedMs >= ElectionRank.RANK_MS / 2) {
                messages.inquire(link, false);
            }
        }
    }

    private boolean isDue(Candidacy own) {
        long waitedMs = state.nowMs - own.begunMs;
        boolean counted = own.silentSiblings.isEmpty() || waitedMs >= CENSUS_MS;
        return own.isOrdered() || (counted && state.nowMs >= turnMs(own) && unresolved.canBeWon());
    }

    /**
     * When this replica may ask. If a sibling is ahead, the turn of the shard is that sibling's, however long the shard has waited for it.
     */
    private long turnMs(Candidacy own) {
        long siblingsMs = rank.delayMs(timesOvertaken);
        long afterOtherShardMs = Math.min(siblingsMs, Math.max(1, rank.rank()) * ElectionRank.RANK_MS);
        long turnMs = Math.max(own.begunMs + siblingsMs, turns.lastAskedMs() + afterOtherShardMs) + turns.delayMs(own.primary);
        if (siblingsMs == 0 && rank.hasForeignRival()) {
            // That sibling waits for no turn, and would win with less data while this replica waits for a whole round.
            return Math.min(turnMs, own.begunMs + turns.delayFromSmallestMs(own.primary) + ElectionRank.RANK_MS / 2);
        }
        return turnMs;
    }

    /**
     * How long to wait before the next election. The delay is random and its limit grows with each failed election. Otherwise,
     * repeated elections of several shards could keep each other from being won.
     */
    private int pauseMs(boolean overtaken) {
        expired = Math.min(expired + 1, EXPIRED_MOST);
        return (overtaken ? 0 : RETRY_MS) + state.random.nextInt(RETRY_LEAST_MS << expired);
    }

    private void win(Candidacy won) {
        Node me = state.myself;
        state.notice("Failover election won: I'm the new master.");
        if (me.configEpoch() < won.epoch()) {
            state.takeConfigEpoch(won.epoch());
            state.notice("configEpoch set to " + won.epoch() + " after successful failover");
        }
        // The old primary may have voted in this epoch. A vote of its successor would be a second one of the same shard.
        state.votedIn(won.epoch());
        unresolved.decided(me, won.epoch());
        end();
        notBeforeMs = 0;
        state.failover.forced |= won.order == FailoverOrder.FORCED;
        role.succeed(won.primary, won.slots());
    }

    /** Says why there is no new primary yet, when that lasts. */
    private void complain(Node primary, String reason) {
        delay = reason;
        boolean young = candidacy != null && candidacy.isOrdered()
                ? state.nowMs < candidacy.begunMs + MANUAL_GRACE_MS
                : state.nowMs < primary.failedMs + state.settings.nodeTimeoutMs() + COMPLAINT_GRACE_MS;
        if (young || (reason.equals(complaint) && state.nowMs - complainedMs < COMPLAINT_MS)) {
            return;
        }
        complaint = reason;
        complainedMs = state.nowMs;
        state.notice("Currently unable to failover: " + reason);
        if (candidacy != null) {
            state.notice("Needed quorum: " + state.voters.quorum() + ". Number of votes received so far: " + candidacy.votes());
        }
    }
}
