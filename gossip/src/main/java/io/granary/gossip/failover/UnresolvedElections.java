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
 * Keeps track of contested nodes: nodes that may have been replaced in an election whose result is still unknown.
 *
 * <p>THE DANGER. A voter does not know who has won. The candidate may have won, and may have stalled, been cut off, or died
 * before it could tell the others. Until the result is known, neither the old primary nor its successor can be relied on. If
 * the old primary were given pledges, it would acknowledge writes that are lost when the successor wakes up. If its own votes
 * and pledges counted, one shard could vote twice: the old primary in one majority, and its successor in the other.
 *
 * <p>THE RULE. A node that votes for a candidate in epoch E notes that every other node of the candidate's shard is
 * contested in E. The votes and pledges of a contested node do not count, and no pledge is given to it, unless its config
 * epoch is greater than E. So the candidate that has won in E counts, because it has won every election before E. The old
 * primary does not, until it has been elected anew in a greater epoch ({@link Reelection}). That cancels the result of E.
 * <p>A NAMED VOTER has no successor that could vote a second time. So its votes and pledges count while it is contested.
 *
 *
 * <p>WHAT IS TOLD. Every heartbeat to a Granary node says which nodes are contested. So does a message before every vote,
 * on the same connection. So a node that receives a vote knows what the voter knew, and a candidate that wins knows what
 * its voters knew. The next save stores it, and a vote waits for that save.
 *
 * <p>WHEN IT ENDS. A replica answers a later ping as a bystander if it neither stands for election nor has been elected and
 * waits for its disk. It has won no election up to E, and will win none, since the ping has told it of E. Then its contest
 * is settled. The contest of a primary is settled when all others of its shard have answered so, and that of any node when
 * it has a greater epoch. A replica of Redis does not say whether it stands, but its elections are over after two node
 * timeouts.
 */
public final class UnresolvedElections {

    /** The number of contested nodes that fit into one heartbeat. If there are more, this node gives no pledge and no vote. */
    static final int LIMIT = GossipSection.ENTRIES_LIMIT;

    /** A node whose answer may settle a contest is asked again after this time at the earliest. */
    private static final long ASK_MS = 90;
    /** In place of the config epoch of a voter that has answered only because it is named. */
    static final long NO_OWNER = -1;

    /** What this node knows about the elections in the shard of a node. */
    private static final class Elections {

        /** The epoch of the first unresolved election that contests the node. {@link Node#contestedEpoch} is that of the last. */
        private long sinceEpoch;

        /** When this node noted the last of them. */
        private long notedMs;

        /** The elections up to this epoch are resolved: no other node has replaced the node in them, or the result is known. */
        private long settledEpoch;

        /** When this node sent the last ping that the node answered as a replica without standing for election; 0 for a primary. */
        private long bystanderAtMs;
    }

    private final ClusterState state;
    private final Messages messages;
    private final DepartedVoters departed;
    private final Map<Node, Elections> elections = new WeakHashMap<>();
    private long doubtedMs;

    public UnresolvedElections(ClusterState state, Messages messages) {
        this.state = state;
        this.messages = messages;
        this.departed = new DepartedVoters(state);
    }

    private Elections of(Node node) {
        return elections.computeIfAbsent(node, _ -> new Elections());
    }

    /** This node has started: the contests in the nodes file count as noted now. */
    public void started() {
        for (Node node : state.contested()) {
            of(node).sinceEpoch = node.contestedEpoch;
            of(node).notedMs = state.nowMs;
        }
    }

    /** Whether the votes and pledges of a node with this config epoch do not count, because the node is contested. */
    public static boolean bars(Node node, long configEpoch) {
        return node.contestedEpoch > 0 && configEpoch <= node.contestedEpoch;
    }

    /** The config epoch in which a vote or pledge counts among the owners. A named voter may become an owner after its answer. */
    long epochAsOwner(BusHeader answer) {
        return state.voters.list().isNamed() && (!answer.isPrimary() || answer.slots().isEmpty()) ? NO_OWNER : answer.configEpoch();
    }

    static boolean countsAsOwner(Node node, long epochAsOwner) {
        return epochAsOwner != NO_OWNER && !bars(node, epochAsOwner);
    }

    /** This node has voted for a candidate, or has won itself. */
    void decided(Node winner, long epoch) {
        String shard = winner.shard();
        for (Node node : state.nodes()) {
            if (node != winner && node.shard().equals(shard)) {
                note(node, epoch);
            }
        }
    }

    /** Another member has told which election contests a node. */
    public void heardOf(GossipEntry entry) {
        Node node = entry.contestedEpoch() == 0 ? null : state.node(entry.id());
        if (node != null && !node.is(NodeFlag.HANDSHAKE) && entry.contestedEpoch() > of(node).settledEpoch) {
            note(node, entry.contestedEpoch());
        } else if (node == state.myself && entry.contestedEpoch() >= state.myself.configEpoch()) {
            doubtedMs = state.nowMs;
        }
    }

    /** An old voter has told this new one its contests. This node may have settled them only because it did not know the whole shard. */
    public void learn(BusMessage.Heartbeat lesson) {
        for (PingExtension extension : lesson.extensions()) {
            if (extension instanceof PingExtension.ShardOf(NodeId id, String shard)) {
                Node node = state.node(id);
                if (node != null && node != state.myself && node.dataReceivedMs == 0) {
                    node.shard(shard);
                }
            }
        }
        for (GossipEntry entry : lesson.gossip()) {
            Node node = state.node(entry.id());
            if (node != null && node != state.myself) {
                of(node).settledEpoch = 0;
                heardOf(entry);
            }
        }
    }

    /**
     * Whether another node still reports a contest that this primary has settled. It may have missed the last answer of the candidate.
     * Among a few named voters, the lease may depend on that one node.
     */
    boolean isDoubted() {
        return state.voters.list().isNamed() && state.nowMs - doubtedMs < Pledges.lengthMs(state);
    }

    private void note(Node node, long epoch) {
        Elections known = of(node);
        if (epoch > node.contestedEpoch && epoch > known.settledEpoch) {
            known.sinceEpoch = node.contestedEpoch == 0 ? epoch : known.sinceEpoch;
            known.notedMs = state.nowMs;
            state.contest(node, epoch);
            state.learnCurrentEpoch(epoch);
            if (state.myself.ownsSlots() || state.voters.names(state.myself) || node.shard().equals(state.myself.shard())) {
                state.changedDurably();
            } else {
                // This node gives no votes, and stores all before it leads. Its disk should be free when its turn to ask comes.
                state.learned(true);
            }
        }
    }

    /** A node has answered a ping that was sent at that time. */
    void answered(Node node, BusHeader pong, long pingSentMs) {
        Elections known = of(node);
        // a node that has won an election has slots
        boolean leads = pong.isPrimary() && !pong.slots().isEmpty();
        if (leads) {
            known.bystanderAtMs = 0;
        } else if (pong.stamp() == null) {
            known.bystanderAtMs = pingSentMs - 2 * state.settings.electionMs();
        } else if (!pong.stamp().standing()) {
            known.bystanderAtMs = pingSentMs;
        }
        boolean over = leads ? pong.configEpoch() > node.contestedEpoch : known.bystanderAtMs > known.notedMs;
        if (node.contestedEpoch > 0 && over) {
            settle(node);
        }
    }

    private void settle(Node node) {
        of(node).settledEpoch = node.contestedEpoch;
        state.contest(node, 0);
        state.changedSoft();
    }

    /**
     * Whether enough voters are reachable whose votes count. An election that cannot be won does harm: while it lasts, the
     * candidate's shard stays contested, so that other shards cannot win their elections.
     */
    boolean canBeWon() {
        return state.voters.isMajority(node -> !node.is(NodeFlag.FAIL) || node.openLink() != null, node -> !bars(node, node.configEpoch()));
    }

    /** To be called after every input, before votes are counted. */
    void step() {
        departed.step();
    }

    /** To be called with every tick. */
    void tick() {
        Node me = state.myself;
        Elections mine = of(me);
        if (!mayHaveSuccessor(me)) {
            mine.bystanderAtMs = state.failover.standing ? 0 : state.nowMs;
        }
        boolean settled = mayHaveSuccessor(me) ? state.storedConfigEpoch > me.contestedEpoch : mine.bystanderAtMs > mine.notedMs;
        if (me.contestedEpoch > 0 && settled && state.failover.succeeded == null) {
            settle(me);
        }
        state.contested().forEach(this::lookInto);
    }

    /** A source without slots must still find out whether a successor has moved its keys. */
    private boolean mayHaveSuccessor(Node node) {
        return node.ownsSlots() || (node == state.myself && state.isSource());
    }

    /**
     * Settles the contest if all other nodes of the shard are bystanders. Asks the nodes that have not recently answered as
     * bystanders. Only its own answer settles the contest of a node without slots, so its successor is not asked for as long as it is down.
     */
    private void lookInto(Node contested) {
        if (!mayHaveSuccessor(contested)) {
            ask(contested);
            return;
        }
        String shard = contested.shard();
        long notedMs = of(contested).notedMs;
        boolean othersStandBy = true;
        for (Node node : state.nodes()) {
            if (node.shard().equals(shard) && of(node).bystanderAtMs <= notedMs) {
                othersStandBy &= node == contested;
                ask(node);
            }
        }
        if (othersStandBy) {
            settle(contested);
        }
    }

    /** Whether this primary, or another one with slots in the same shard, may have a successor of which this node has not heard. */
    public boolean isOpenOver(Node primary) {
        return state.contested().stream().anyMatch(node ->
                ((node == primary && node.isPrimary()) || (node.ownsSlots() && node.shard().equals(primary.shard())))
                        // a replaced primary stays contested for as long as it is down, but the result is known earlier
                        && state.successorOf(node, node.contestedEpoch) == null);
    }

    /**
     * Whether a node of this primary's shard may have won an election after the given epoch, unheard. When that node returns, its claims
     * beat all claims in earlier epochs, even if it has been replaced since.
     */
    public boolean mayHideWinner(Node primary, long epoch) {
        return state.contested().stream()
                .anyMatch(node -> node.contestedEpoch > epoch && node.shard().equals(primary.shard()));
    }

    private void ask(Node node) {
        if (node != state.myself && node.link != null && node.link.up && state.nowMs - node.askedMs > ASK_MS) {
            messages.inquire(node.link);
        }
    }

    /** Whether the valid votes are a majority. The vote of an owner is invalid if it no longer has slots, or if one of the voters has told
     * that it is contested or replaced. A replaced primary may still seem to own the slots of its last hand-over.
     *
     * @param votes the {@link #epochAsOwner} of each vote
     * @param agreedEpoch the epoch in which this node's own primary may have agreed that this node takes over, so that its vote counts
     */
    boolean isMajority(Map<Node, Long> votes, long agreedEpoch) {
        // the search for successors is too slow for each input of a large cluster
        return votes.size() >= state.voters.quorum() && state.voters.isMajority(votes::containsKey, owner -> !departed.mayBackALease()
                && (countsAsOwner(owner, votes.getOrDefault(owner, NO_OWNER)) || agrees(owner, state.myself, agreedEpoch))
                && (owner.newest == null || state.successorOf(owner, owner.configEpoch() + 1) == null));
    }

    /**
     * Whether this node may give pledges and votes: it is named or not contested, and one heartbeat can name all contested
     * nodes.
     */
    public boolean mayGiveWord() {
        return (state.voters.names(state.myself) || !bars(state.myself, state.myself.configEpoch())) && tellable();
    }

    /**
     * Whether this node may vote for a candidate. {@code epoch} is the epoch in which this node hands over to the candidate, or
     * 0.
     */
    boolean mayVoteFor(Node candidate, long epoch) {
        return agrees(state.myself, candidate, epoch) ? tellable() : mayGiveWord();
    }

    private boolean tellable() {
        return state.contested().size() <= LIMIT;
    }

    /**
     * Whether the voter belongs to the candidate's own shard and is contested only by votes in this epoch. An epoch has one
     * winner, so no other node can have replaced the voter yet, and its vote counts. Without this rule, no shard could hand
     * over in a cluster of two shards, where both must vote.
     */
    boolean agrees(Node voter, Node candidate, long epoch) {
        return voter.contestedEpoch == epoch
                && of(voter).sinceEpoch == epoch
                && epoch > 0
                && voter.shard().equals(candidate.shard());
    }
}
