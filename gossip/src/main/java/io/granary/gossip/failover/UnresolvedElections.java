package io.granary.gossip.failover;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.GossipEntry;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.PingExtension;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.GossipSection;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import java.util.Map;
import java.util.WeakHashMap;

/**
 * Tracks the <em>contested</em> nodes: nodes that may have been replaced in an election whose result is still unknown.
 *
 * <p>PROBLEM. A voter does not know who has won. The candidate may have won, and then stalled, been partitioned or crashed before it
 * announced the result. Until the result is known, neither the old primary nor its successor can be trusted. If the old primary got
 * pledges, it would acknowledge writes that are lost when the successor resumes. If its own votes and pledges counted, one shard could vote
 * twice: the old primary in one majority, and its successor in another.
 *
 * <p>RULE. A node that votes for a candidate in epoch E marks every other node of the candidate's shard as contested in E. A contested node
 * gets no pledges, and its own votes and pledges do not count, unless its config epoch is greater than E. The winner of E therefore counts,
 * because E supersedes every earlier election. The old primary does not count until it has been re-elected in a greater epoch
 * ({@link Reelection}), which cancels the result of E.
 *
 * <p>A NAMED VOTER has no successor that could vote a second time, so its votes and pledges count while it is contested.
 *
 * <p>PROPAGATION. Every heartbeat to a Granary node lists the contested nodes. So does a message before every vote, on the same connection.
 * The receiver of a vote thus knows what the voter knew, and the winner of an election knows what its voters knew. The next save stores the
 * list, and a vote waits for that save.
 *
 * <p>RESOLUTION. A replica replies to a later ping as a <em>follower</em> if it is neither campaigning nor waiting to save an election that
 * it has won. It has then won no election up to E, and will win none, because the ping has carried E. That resolves its contest. The
 * contest of a primary is resolved when all other nodes of its shard have replied as followers, and that of any node when it has a greater
 * config epoch. A Redis replica does not report whether it is campaigning, but its elections expire after two node timeouts.
 */
public final class UnresolvedElections {

    /** The number of contested nodes that fit into one heartbeat. With more, this node grants no pledges and no votes. */
    static final int MAX_CONTESTED = GossipSection.MAX_ENTRIES;

    /** The minimum interval between pings to a node whose reply may resolve a contest. */
    private static final long PING_INTERVAL_MS = 90;
    /** Replaces the config epoch of a voter that has replied only as a named voter. */
    static final long NO_OWNER = -1;

    /** What this node knows about the elections in the shard of a node. */
    private static final class Elections {

        /** The epoch of the first unresolved election that contests the node. {@link Node#contestedEpoch} is that of the last. */
        private long sinceEpoch;

        /** When this node recorded the last of these elections. */
        private long recordedMs;

        /** The elections up to this epoch are resolved: no other node has replaced the node in them, or the result is known. */
        private long resolvedEpoch;
        private long resolvedMs;

        /** When this node sent the last ping to which the node replied as a follower; 0 for a primary. */
        private long followerAtMs;
    }

    private final ClusterState state;
    private final Messages messages;
    private final DepartedVoters departed;
    private final Map<Node, Elections> elections = new WeakHashMap<>();
    /** The last report that this node is contested in an epoch that it has resolved. */
    private long reportedEpoch;
    private long reportedContestedMs;

    public UnresolvedElections(ClusterState state, Messages messages) {
        this.state = state;
        this.messages = messages;
        this.departed = new DepartedVoters(state, messages);
    }

    private Elections of(Node node) {
        return elections.computeIfAbsent(node, _ -> new Elections());
    }

    /** Called when this node starts. The contests in the nodes file count as recorded now. */
    public void started() {
        for (Node node : state.contested()) {
            of(node).sinceEpoch = node.contestedEpoch;
            of(node).recordedMs = state.nowMs;
        }
    }

    /** Whether a node with this config epoch is contested, so that its votes and pledges do not count. */
    public static boolean isContested(Node node, long configEpoch) {
        return node.contestedEpoch > 0 && configEpoch <= node.contestedEpoch;
    }

    /** The config epoch in which a vote or pledge counts among the slot owners. A named voter may become an owner after its reply. */
    long epochAsOwner(BusHeader answer) {
        return state.voters.list().isNamed() && (!answer.isPrimary() || answer.slots().isEmpty()) ? NO_OWNER : answer.configEpoch();
    }

    static boolean countsAsOwner(Node node, long epochAsOwner) {
        return epochAsOwner != NO_OWNER && !isContested(node, epochAsOwner);
    }

    /** Marks the other nodes of a shard as contested, because this node has voted for one of its nodes, or has won itself. */
    void contestShardOf(Node winner, long epoch) {
        String shard = winner.shard();
        for (Node node : state.nodes()) {
            if (node != winner && node.shard().equals(shard)) {
                markContested(node, epoch);
            }
        }
    }

    /** Adopts the contest that another member reports about a node. */
    public void onGossip(GossipEntry entry) {
        Node node = entry.contestedEpoch() == 0 ? null : state.node(entry.id());
        if (node != null && !node.is(NodeFlag.HANDSHAKE) && entry.contestedEpoch() > of(node).resolvedEpoch) {
            markContested(node, entry.contestedEpoch());
        } else if (node == state.myself && entry.contestedEpoch() >= state.myself.configEpoch()) {
            reportedEpoch = entry.contestedEpoch();
            reportedContestedMs = state.nowMs;
        }
    }

    /** Adopts the contests of an old voter. This new voter may have resolved them only because it did not know the whole shard. */
    public void adoptContests(BusMessage.Heartbeat heartbeat) {
        for (PingExtension extension : heartbeat.extensions()) {
            if (extension instanceof PingExtension.ShardOf(NodeId id, String shard)) {
                Node node = state.node(id);
                if (node != null && node != state.myself && node.dataReceivedMs == 0) {
                    node.shard(shard);
                }
            }
        }
        for (GossipEntry entry : heartbeat.gossip()) {
            Node node = state.node(entry.id());
            if (node != null && node != state.myself) {
                of(node).resolvedEpoch = 0;
                onGossip(entry);
            }
        }
    }

    /**
     * Whether another node still reports a contest that this primary has resolved. It may have missed the last reply of the candidate, or
     * wait for a dead node of the shard that this primary does not know. The lease may depend on that one node.
     *
     * <p>An early report may only have crossed the candidate's reply, and soon expires. A later one counts for longer, so that it outlasts
     * the time between two heartbeats.
     */
    boolean isStillReportedContested() {
        long lateMs = Math.clamp(reportedContestedMs - of(state.myself).resolvedMs, 0, state.settings.nodeTimeoutMs());
        return reportedEpoch >= Math.max(1, state.myself.configEpoch())
                && state.nowMs - reportedContestedMs < Pledges.durationMs(state) + state.voters.roundTripMs() + lateMs;
    }

    private void markContested(Node node, long epoch) {
        Elections known = of(node);
        if (epoch > node.contestedEpoch && epoch > known.resolvedEpoch) {
            known.sinceEpoch = node.contestedEpoch == 0 ? epoch : known.sinceEpoch;
            known.recordedMs = state.nowMs;
            state.contest(node, epoch);
            state.learnCurrentEpoch(epoch);
            if (state.myself.ownsSlots() || state.voters.names(state.myself) || node.shard().equals(state.myself.shard())) {
                state.changedDurably();
            } else {
                // This node is no voter, and saves everything before it becomes a primary. Its disk should be idle when its election
                // starts.
                state.learned(true);
            }
        }
    }

    /** Handles the reply to a ping that was sent at the given time. */
    void onPong(Node node, BusHeader pong, long pingSentMs) {
        Elections known = of(node);
        // a node that has won an election has slots
        boolean leads = pong.isPrimary() && !pong.slots().isEmpty();
        if (leads) {
            known.followerAtMs = 0;
        } else if (pong.stamp() == null) {
            known.followerAtMs = pingSentMs - 2 * state.settings.electionMs();
        } else if (!pong.stamp().campaigning()) {
            known.followerAtMs = pingSentMs;
        }
        boolean decided = leads ? pong.configEpoch() > node.contestedEpoch : known.followerAtMs > known.recordedMs;
        if (node.contestedEpoch > 0 && decided) {
            resolve(node);
        }
    }

    private void resolve(Node node) {
        of(node).resolvedEpoch = node.contestedEpoch;
        of(node).resolvedMs = state.nowMs;
        state.contest(node, 0);
        state.changedLazySave();
    }

    /**
     * Whether enough voters with valid votes are reachable. An election that cannot be won is harmful: while it lasts, the candidate's
     * shard stays contested, so other shards cannot win their elections.
     */
    boolean canBeWon() {
        return state.voters.isMajority(node -> !node.is(NodeFlag.FAIL) || node.openLink() != null,
                node -> !isContested(node, node.configEpoch()));
    }

    /** Called after every input, before votes are counted. */
    void step() {
        departed.step();
    }

    /** Called with every tick. */
    void tick() {
        Node me = state.myself;
        Elections mine = of(me);
        if (!mayHaveSuccessor(me)) {
            mine.followerAtMs = state.failover.campaigning ? 0 : state.nowMs;
        }
        boolean resolved = mayHaveSuccessor(me) ? state.storedConfigEpoch > me.contestedEpoch : mine.followerAtMs > mine.recordedMs;
        if (me.contestedEpoch > 0 && resolved && state.failover.replacedPrimary == null) {
            resolve(me);
        }
        state.contested().forEach(this::tryResolve);
        departed.tick();
    }

    EarlierPledges pledgesOfDepartedVoters() {
        return departed.extendedPledges();
    }

    /** A source without slots must still find out whether a successor has moved its keys. */
    private boolean mayHaveSuccessor(Node node) {
        return node.ownsSlots() || (node == state.myself && state.isSource());
    }

    /**
     * Resolves the contest if all other nodes of the shard are followers, and pings those that have not recently replied as followers. The
     * contest of a node without slots is resolved only by its own reply, so its successor is not pinged while it is down.
     */
    private void tryResolve(Node contested) {
        if (!mayHaveSuccessor(contested)) {
            ping(contested);
            return;
        }
        String shard = contested.shard();
        long recordedMs = of(contested).recordedMs;
        boolean othersFollow = true;
        for (Node node : state.nodes()) {
            if (node.shard().equals(shard) && of(node).followerAtMs <= recordedMs) {
                othersFollow &= node == contested;
                ping(node);
            }
        }
        if (othersFollow) {
            resolve(contested);
        }
    }

    /** Whether this primary, or another one with slots in the same shard, may have a successor that this node does not know. */
    public boolean mayHaveUnknownSuccessor(Node primary) {
        return state.contested().stream().anyMatch(node ->
                ((node == primary && node.isPrimary()) || (node.ownsSlots() && node.shard().equals(primary.shard())))
                        // a replaced primary stays contested while it is down, but the result is known earlier
                        && state.successorOf(node, node.contestedEpoch) == null);
    }

    /**
     * Whether a node of this primary's shard may have won an election after the given epoch without this node's knowledge. When that node
     * returns, its claims override all claims in earlier epochs, even if it has been replaced since.
     */
    public boolean mayHideWinner(Node primary, long epoch) {
        return state.contested().stream()
                .anyMatch(node -> node.contestedEpoch > epoch && node.shard().equals(primary.shard()));
    }

    private void ping(Node node) {
        if (node != state.myself && node.link != null && node.link.up && state.nowMs - node.lastPingMs > PING_INTERVAL_MS) {
            messages.probe(node.link);
        }
    }

    /**
     * Whether the valid votes are a majority. The vote of a slot owner is invalid if it no longer has slots, or if a voter has reported it
     * as contested or replaced. A replaced primary may still appear to own the slots of its last hand-over.
     *
     * @param votes the {@link #epochAsOwner} of each vote
     * @param consentEpoch the epoch in which this node's primary may have consented to the failover, so that its vote counts
     */
    boolean isMajority(Map<Node, Long> votes, long consentEpoch) {
        // the search for successors is too slow for each input of a large cluster
        return votes.size() >= state.voters.quorum() && state.voters.isMajority(votes::containsKey, owner -> !departed.mayStillBackLease()
                && (countsAsOwner(owner, votes.getOrDefault(owner, NO_OWNER)) || consents(owner, state.myself, consentEpoch))
                && (owner.lastStamp == null || state.successorOf(owner, owner.configEpoch() + 1) == null));
    }

    /** Whether this node may grant pledges and votes: it is named or not contested, and all contested nodes fit into one heartbeat. */
    public boolean mayVoteOrPledge() {
        return (state.voters.names(state.myself) || !isContested(state.myself, state.myself.configEpoch())) && contestsFitHeartbeat();
    }

    /** Whether this node may vote for a candidate. {@code epoch} is the epoch in which this node resigns in its favor, or 0. */
    boolean mayVoteFor(Node candidate, long epoch) {
        boolean isNotReplaced = consents(state.myself, candidate, epoch) || isOnlyPossibleSuccessor(candidate, epoch);
        return isNotReplaced ? contestsFitHeartbeat() : mayVoteOrPledge();
    }

    /**
     * Whether all nodes of the shard but this primary and the candidate are followers. A vote counts only in the epoch of its request, and
     * the candidate had not replaced this primary when it sent that.
     *
     * <p>A candidate with an unclaimed term never replies as a follower. Without this rule, a restarted primary would wait forever.
     */
    private boolean isOnlyPossibleSuccessor(Node candidate, long epoch) {
        Node me = state.myself;
        return epoch > 0 && candidate.primary == me && state.nodes().stream()
                .filter(node -> node != me && node != candidate && node.shard().equals(me.shard()))
                .allMatch(node -> of(node).followerAtMs > of(me).recordedMs);
    }

    private boolean contestsFitHeartbeat() {
        return state.contested().size() <= MAX_CONTESTED;
    }

    /**
     * Whether the voter belongs to the candidate's shard and is contested only by votes in this epoch. An epoch has one winner, so no other
     * node can have replaced the voter yet, and its vote counts. Without this rule, a cluster of two shards, in which both primaries must
     * vote, could not do a manual failover.
     */
    boolean consents(Node voter, Node candidate, long epoch) {
        return voter.contestedEpoch == epoch
                && of(voter).sinceEpoch == epoch
                && epoch > 0
                && voter.shard().equals(candidate.shard());
    }
}
