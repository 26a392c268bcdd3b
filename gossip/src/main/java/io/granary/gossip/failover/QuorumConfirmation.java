package io.granary.gossip.failover;

import io.granary.gossip.BusHeader;
import io.granary.gossip.Electorate;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * One question of this node to others, asked until they have answered: do you have on disk that I own what I claim, in my
 * epoch, and have you not voted for another node in my place?
 *
 * <p>What a majority has confirmed in this way survives every crash. The question carries this node's current epoch. So a
 * node that has answered votes only in later epochs, and refuses any candidate that claims the same slots in an older one.
 *
 * <p>THE SAME MAJORITY ANSWERS TWICE, so that all its members were voters at one moment. Otherwise a voter could confirm, and be replaced
 * by a replica that knows nothing of the question. The voters of that replica call the old voter contested only until it follows its
 * successor. If they confirmed after that, this node would count the old answer with theirs. One round is enough if this node or the old
 * voter takes part in each such election, as among four voters. It is also enough for named voters, which no node replaces.
 *
 * <p>A redis-server or Valkey node does not know the question. Its answer to a later ping counts instead.
 */
public final class QuorumConfirmation {

    private static final long REMINDER_MS_MAX = 1000;

    private final ClusterState state;
    private final Messages messages;
    private final long epoch;
    private long votersVersion;
    private long askedFrom;
    private long askedFromMs;
    private long nextReminderMs;

    /** The nodes that have confirmed in this round, each with its config epoch at that time. */
    private final Map<Node, Long> given = new HashMap<>();

    /** The voters that have confirmed in any earlier round. Each further round adds one at least, so the rounds end. */
    private final Set<Node> earlier = new HashSet<>();

    /** Begins a question. An answer counts only if its current epoch is at least {@code epoch}. */
    public QuorumConfirmation(ClusterState state, Messages messages, long epoch) {
        this.state = state;
        this.messages = messages;
        this.epoch = epoch;
        beginRound();
    }

    /** Answers in different versions of the list of voters never add up. */
    private void dropOldAnswers() {
        if (votersVersion != state.voters.list().version()) {
            earlier.clear();
            beginRound();
        }
    }

    private void beginRound() {
        votersVersion = state.voters.list().version();
        askedFrom = messages.sequence();
        askedFromMs = state.nowMs;
        nextReminderMs = state.nowMs;
        given.clear();
    }

    /** Asks the voters that have not answered yet. */
    public void ask() {
        ask(state.voters.all());
    }

    /** As {@link #ask()}, but less often the longer the round takes. Otherwise many moves of slots would keep slow voters busy. */
    public void remind() {
        if (state.nowMs >= nextReminderMs) {
            nextReminderMs = state.nowMs + Math.min(state.nowMs - askedFromMs, REMINDER_MS_MAX);
            ask();
        }
    }

    /** Asks those of these nodes that have not answered yet. */
    public void ask(Collection<Node> nodes) {
        dropOldAnswers();
        for (Node node : nodes) {
            if (node == state.myself || given.containsKey(node) || node.link == null || !node.link.up) {
                continue;
            }
            if (node.newest != null) {
                messages.askForConfirmation(node.link);
            } else if (node.pingSentMs == 0) {
                messages.ping(node.link);
            }
        }
    }

    public void answered(Node node, BusHeader pong) {
        if (pong.requireStamp().answered() > askedFrom && pong.currentEpoch() >= epoch) {
            boolean onlyNamed = state.voters.names(node) && !pong.isPrimary();
            given.put(node, onlyNamed ? UnresolvedElections.NO_OWNER : pong.configEpoch());
        }
    }

    public boolean isGivenBy(Node node) {
        return node == state.myself
                || (node.newest == null ? node.answeredPingSentMs > askedFromMs : given.containsKey(node));
    }

    /** Whether a majority of these owners has confirmed in any round, also if some of them have become contested since. */
    public boolean isStoredByMajority(List<Node> owners) {
        dropOldAnswers();
        return Electorate.ofOwners(owners).isMajority(owner -> isGivenBy(owner) || earlier.contains(owner));
    }

    /** As {@link #step(List)}, with the present owners. A cluster without voters needs no answer. */
    public boolean step() {
        return state.voters.isEmpty() || step(state.owners());
    }

    /** Begins the next round if one is needed. Returns whether a majority has confirmed, if these nodes count as the owners of slots. */
    public boolean step(List<Node> owners) {
        dropOldAnswers();
        if (!state.data.mayVote() || !state.voters.isMajority(owners, this::confirms, this::countsAsOwner)) {
            return false;
        }
        if (isOneRoundEnough(owners)
                || state.voters.isMajority(owners, this::confirms, node -> countsAsOwner(node) && earlier.contains(node))) {
            return true;
        }
        List<Node> voters = state.voters.all(owners);
        voters.stream().filter(this::isGivenBy).forEach(earlier::add);
        beginRound();
        // The first answer of another voter could only begin a further round. The next tick asks all, in case one of these has failed.
        ask(voters.stream().filter(earlier::contains).toList());
        return false;
    }

    /** Whether the owners beside this node and a replaced one are too few for an election. */
    private boolean isOneRoundEnough(List<Node> owners) {
        return owners.size() - (owners.contains(state.myself) ? 2 : 1) < Electorate.ofOwners(owners).quorum();
    }

    /** A contested primary gets no confirmation, not even its own. */
    private boolean confirms(Node voter) {
        return voter == state.myself ? !UnresolvedElections.bars(voter, voter.configEpoch()) : isGivenBy(voter);
    }

    private boolean countsAsOwner(Node voter) {
        return UnresolvedElections.countsAsOwner(voter, given.getOrDefault(voter, voter.configEpoch()));
    }
}
