package io.granary.gossip.failover;

import io.granary.gossip.BusHeader;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import java.util.List;

/**
 * A {@link QuorumConfirmation} that the same majority has to give twice in a row, so that all its members were voters at one moment.
 *
 * <p>THE DANGER. A voter confirms, and is replaced by a replica that knows nothing of the question. The voters of that replica call the old
 * voter contested only until it follows its successor. If they confirm after that, this node counts the old answer with theirs.
 *
 * <p>In a cluster of up to four voters, one round is enough. This node or the old voter takes part in each such election.
 */
final class RepeatedConfirmation {

    private static final int VOTERS_OF_ONE_ROUND = 4;

    private final ClusterState state;
    private final Messages messages;
    private final long epoch;
    private QuorumConfirmation round;
    /** The voters that have confirmed in the round before. */
    private List<Node> witnesses = List.of();

    /** Begins a question. An answer counts only if its current epoch is at least {@code epoch}. */
    RepeatedConfirmation(ClusterState state, Messages messages, long epoch) {
        this.state = state;
        this.messages = messages;
        this.epoch = epoch;
        this.round = new QuorumConfirmation(state, messages, epoch);
    }

    /** Asks the voters that have not answered yet. */
    void ask() {
        round.ask(voters());
    }

    void answered(Node node, BusHeader pong) {
        round.answered(node, pong);
    }

    /** Begins the next round if one is needed. Returns whether the confirmation is complete. */
    boolean step() {
        List<Node> voters = voters();
        if (!voters.isEmpty() && !round.isGivenByMajority(voters)) {
            return false;
        }
        if (voters.size() <= VOTERS_OF_ONE_ROUND || round.isGivenByMajority(voters, witnesses::contains)) {
            return true;
        }
        witnesses = voters.stream().filter(round::isGivenBy).toList();
        round = new QuorumConfirmation(state, messages, epoch);
        ask();
        return false;
    }

    private List<Node> voters() {
        return state.nodes().stream().filter(Node::isVoter).toList();
    }
}
