package io.granary.gossip.failover;

import io.granary.gossip.BusHeader;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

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
 * voter takes part in each such election, as among four voters.
 *
 * <p>A redis-server or Valkey node does not know the question. Its answer to a later ping counts instead.
 */
public final class QuorumConfirmation {

    private static final long REMINDER_MS_MAX = 1000;

    private final ClusterState state;
    private final Messages messages;
    private final long epoch;
    private long askedFrom;
    private long askedFromMs;
    private long nextReminderMs;

    /** The nodes that have confirmed in this round, each with its config epoch at that time. */
    private final Map<Node, Long> given = new HashMap<>();

    /** The voters that have confirmed in any earlier round. Each further round adds one at least, so the rounds end. */
    private final Set<Node> witnesses = new HashSet<>();

    /** Begins a question. An answer counts only if its current epoch is at least {@code epoch}. */
    public QuorumConfirmation(ClusterState state, Messages messages, long epoch) {
        this.state = state;
        this.messages = messages;
        this.epoch = epoch;
        beginRound();
    }

    private void beginRound() {
        askedFrom = messages.sequence();
        askedFromMs = state.nowMs;
        nextReminderMs = state.nowMs;
        given.clear();
    }

    /** Asks the voters that have not answered yet. */
    public void ask() {
        ask(voters());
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
            given.put(node, pong.configEpoch());
        }
    }

    public boolean isGivenBy(Node node) {
        return node == state.myself
                || (node.newest == null ? node.answeredPingSentMs > askedFromMs : given.containsKey(node));
    }

    /** Whether a majority of these voters has confirmed in any round, also if some of them have become contested since. */
    public boolean isStoredByMajority(Collection<Node> voters) {
        return 2 * voters.stream().filter(voter -> isGivenBy(voter) || witnesses.contains(voter)).count() > voters.size();
    }

    /** As {@link #step(Collection)}, with all voters. A cluster without slots has none, and needs no answer. */
    public boolean step() {
        List<Node> voters = voters();
        return voters.isEmpty() || step(voters);
    }

    /** Begins the next round if one is needed. Returns whether a majority of these voters has confirmed. */
    public boolean step(Collection<Node> voters) {
        if (!state.data.mayVote() || !isGivenByMajority(voters, _ -> true)) {
            return false;
        }
        if (isOneRoundEnough(voters) || isGivenByMajority(voters, witnesses::contains)) {
            return true;
        }
        voters.stream().filter(this::isGivenBy).forEach(witnesses::add);
        beginRound();
        // The first answer of another voter could only begin a further round. The next tick asks all, in case a witness has failed.
        ask(voters.stream().filter(witnesses::contains).toList());
        return false;
    }

    /** Whether the voters beside this node and a replaced one are too few for an election. */
    private boolean isOneRoundEnough(Collection<Node> voters) {
        int others = voters.size() - (voters.contains(state.myself) ? 2 : 1);
        return 2 * others <= voters.size();
    }

    private List<Node> voters() {
        return state.nodes().stream().filter(Node::isVoter).toList();
    }

    /** The answer of a contested voter does not count. */
    private boolean isGivenByMajority(Collection<Node> voters, Predicate<Node> counts) {
        int count = 0;
        for (Node voter : voters) {
            boolean contested = UnresolvedElections.bars(voter, given.getOrDefault(voter, voter.configEpoch));
            count += isGivenBy(voter) && !contested && counts.test(voter) ? 1 : 0;
        }
        return 2 * count > voters.size();
    }
}
