package io.granary.node.problem;

import io.granary.gossip.NodeView;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The command of the CLI that ends a wait for other nodes, and its price. A wait has no time limit, because only an operator can know that
 * a node will not return.
 *
 * @param asked the node at which the command reaches the cluster
 * @param awaited the nodes whose return ends the wait without a loss; empty if no node is missing
 * @param price what the operator accepts, as an imperative clause: {@code discard the writes that only it has}
 * @param arguments what follows the verb and the asked node
 */
public record WayOut(NodeView asked, List<NodeView> awaited, String price, String verb, String arguments) {

    /** The option of {@code granary fix} that promotes replicas in place of lost primaries, and replaces lost voters. */
    public static final String ABANDON_PRIMARIES = "--fix-with-unreachable-primaries";

    /** Gives up primaries or voters. */
    public static WayOut abandoning(NodeView asked, List<NodeView> awaited) {
        return new WayOut(asked, awaited, discarding(awaited.size()), "fix", ABANDON_PRIMARIES);
    }

    /** Removes nodes without slots that may have later writes than the running nodes of their shard. */
    public static WayOut removing(NodeView asked, List<NodeView> awaited) {
        return removing(asked, awaited, discarding(awaited.size()));
    }

    /** Removes nodes without slots. They are named by ID, because another node may have their address by then. */
    public static WayOut removing(NodeView asked, List<NodeView> awaited, String price) {
        return new WayOut(asked, awaited, price, "del-node", ids(awaited));
    }

    private static String ids(List<NodeView> nodes) {
        return nodes.stream().map(node -> node.id().hex()).collect(Collectors.joining(" "));
    }

    /** The price of giving up this number of nodes. */
    public static String discarding(int nodes) {
        return "discard the writes that only " + (nodes == 1 ? "it has" : "they have");
    }

    /** A node for people. */
    public static String name(NodeView node) {
        return node.address().equals(node.id().hex()) ? "the node " + node.id() : node.address() + " (" + node.id() + ")";
    }

    /**
     * The advice for a wait, in the same words in the log, in PROBLEMS and in the CLI. The command is last, so that it can be copied.
     *
     * @param start the step that brings the awaited nodes back
     */
    public static String advice(String start, int awaited, String price, String command) {
        return (awaited == 0 ? "To " + price + ", run "
                : start + "; if " + (awaited == 1 ? "it is" : "they are") + " lost for good, " + price + ": run ") + command;
    }

    String advice() {
        return advice("Start " + awaited.stream().map(WayOut::name).collect(Collectors.joining(" and ")), awaited.size(), price,
                "granary " + verb + " " + asked.address() + " " + arguments);
    }

    /** The parts from which the CLI builds the advice with its own options. */
    Map<String, String> facts() {
        return Map.of("awaited", ids(awaited), "price", price, "verb", verb, "arguments", arguments);
    }
}
