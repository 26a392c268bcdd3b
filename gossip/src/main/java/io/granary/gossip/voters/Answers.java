package io.granary.gossip.voters;

import io.granary.gossip.Electorate;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Node;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/** The nodes that have answered in one step of a change of the voters. */
final class Answers {

    private static final long REPEAT_MS = 200;

    private final ClusterState state;
    private final Set<Node> given = new HashSet<>();
    private long repeatMs;

    Answers(ClusterState state) {
        this.state = state;
    }

    static List<Node> members(ClusterState state) {
        return state.nodes().stream().filter(node -> !node.is(NodeFlag.HANDSHAKE)).toList();
    }

    /** Whether a node answers. A primary keeps its FAIL for a while although it does. */
    static boolean runs(ClusterState state, Node node) {
        return node == state.myself
                || (node.openLink() != null && (!node.isFailing() || state.nowMs - node.dataReceivedMs < state.settings.nodeTimeoutMs()));
    }

    /** The nodes that speak for some voters. Any member may become an owner at any time, so all speak for the owners. */
    static List<Node> speakers(ClusterState state, List<NodeId> voters) {
        return Electorate.of(voters, members(state), state::node).members();
    }

    /** Whether these nodes are most of the named voters, or all members in place of the owners. */
    static boolean speakFor(ClusterState state, List<NodeId> voters, Predicate<Node> nodes) {
        return voters.isEmpty() ? members(state).stream().allMatch(nodes) : Electorate.of(voters, List.of(), state::node).isMajority(nodes);
    }

    void add(Node node) {
        given.add(node);
    }

    boolean speakFor(List<NodeId> voters) {
        return speakFor(state, voters, given::contains);
    }

    List<Node> missingOf(List<Node> asked) {
        return asked.stream().filter(node -> !given.contains(node)).toList();
    }

    /** Whether it is time to send the message of this step, or to repeat it. */
    boolean takeTurn() {
        boolean due = state.nowMs >= repeatMs;
        repeatMs = due ? state.nowMs + REPEAT_MS : repeatMs;
        return due;
    }
}
