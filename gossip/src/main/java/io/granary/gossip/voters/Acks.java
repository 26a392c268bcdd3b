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

/** The nodes that have acknowledged one phase of a change of the voters. */
final class Acks {

    private static final long RETRY_INTERVAL_MS = 200;

    private final ClusterState state;
    private final Set<Node> acknowledged = new HashSet<>();
    private long nextRetryMs;

    Acks(ClusterState state) {
        this.state = state;
    }

    static List<Node> members(ClusterState state) {
        return state.nodes().stream().filter(node -> !node.is(NodeFlag.HANDSHAKE)).toList();
    }

    /** Whether a node is responsive. A primary keeps its FAIL flag for a while after it has recovered. */
    static boolean isResponsive(ClusterState state, Node node) {
        return node == state.myself
                || (node.openLink() != null && (!node.isFailing() || state.nowMs - node.dataReceivedMs < state.settings.nodeTimeoutMs()));
    }

    /**
     * The nodes that take part on behalf of a voter list. Any member may become a slot owner at any time, so all members take part on
     * behalf of the owners.
     */
    static List<Node> participants(ClusterState state, List<NodeId> voters) {
        return Electorate.of(voters, members(state), state::node).members();
    }

    /** Whether these nodes are a majority of the named voters or, if the slot owners vote, all members. */
    static boolean isQuorumOf(ClusterState state, List<NodeId> voters, Predicate<Node> nodes) {
        return voters.isEmpty() ? members(state).stream().allMatch(nodes) : Electorate.of(voters, List.of(), state::node).isMajority(nodes);
    }

    void add(Node node) {
        acknowledged.add(node);
    }

    boolean isQuorumOf(List<NodeId> voters) {
        return isQuorumOf(state, voters, acknowledged::contains);
    }

    List<Node> missingOf(List<Node> expected) {
        return expected.stream().filter(node -> !acknowledged.contains(node)).toList();
    }

    /** Returns whether the message of this phase is due to be sent or resent, and schedules the next retry if so. */
    boolean pollRetry() {
        boolean due = state.nowMs >= nextRetryMs;
        nextRetryMs = due ? state.nowMs + RETRY_INTERVAL_MS : nextRetryMs;
        return due;
    }
}
