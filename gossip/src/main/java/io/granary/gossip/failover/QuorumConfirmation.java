package io.granary.gossip.failover;

import io.granary.gossip.BusHeader;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

/**
 * One question of this node to others, asked until they have answered: do you have on disk that I own what I claim, in my
 * epoch, and have you not voted for another node in my place?
 *
 * <p>What a majority has confirmed in this way survives every crash. The question carries this node's current epoch. So a
 * node that has answered votes only in later epochs, and refuses any candidate that claims the same slots in an older one.
 *
 * <p>A redis-server or Valkey node does not know the question. Its answer to a later ping counts instead.
 */
public final class QuorumConfirmation {

    private final ClusterState state;
    private final Messages messages;
    private final long epoch;
    private final long askedFrom;
    private final long askedFromMs;

    /** The primaries that have confirmed, each with its config epoch at that time. */
    private final Map<Node, Long> given = new HashMap<>();

    /** Begins a question. An answer counts only if its current epoch is at least {@code epoch}. */
    public QuorumConfirmation(ClusterState state, Messages messages, long epoch) {
        this.state = state;
        this.messages = messages;
        this.epoch = epoch;
        this.askedFrom = messages.sequence();
        this.askedFromMs = state.nowMs;
    }

    /** Asks the primaries that have not answered yet. */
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

    /** Whether a majority of these voters has confirmed. The answer of a contested voter does not count. */
    public boolean isGivenByMajority(Collection<Node> voters) {
        return isGivenByMajority(voters, _ -> true);
    }

    /** As before, but only some of the answers count. */
    boolean isGivenByMajority(Collection<Node> voters, Predicate<Node> counts) {
        int count = 0;
        for (Node voter : voters) {
            boolean contested = UnresolvedElections.bars(voter, given.getOrDefault(voter, voter.configEpoch));
            count += isGivenBy(voter) && !contested && counts.test(voter) ? 1 : 0;
        }
        return 2 * count > voters.size();
    }
}
