package io.granary.node.formation;

import io.granary.gossip.ClusterNodesLine;
import io.granary.gossip.NodeId;
import io.granary.slots.SlotSet;
import java.util.List;

/**
 * A node in the CLUSTER NODES reply of a seed.
 *
 * @param self    whether this node is the seed itself
 * @param busPort the port of its cluster bus
 * @param primary the ID of its primary, empty if the node is a primary
 * @param failing whether the seed has marked the node as PFAIL or FAIL
 * @param slots   the slots that it owns
 */
record Member(String id, boolean self, int busPort, String primary, boolean failing, SlotSet slots) {

    private static final int BUS_PORT_DISTANCE = 10000;

    /**
     * Parses the reply of CLUSTER NODES. Leaves out nodes whose IDs are not known yet.
     *
     * @throws IllegalArgumentException if the text is not a reply of CLUSTER NODES
     */
    static List<Member> parse(String text) {
        List<Member> members = ClusterNodesLine.parseAll(text).stream().filter(line -> !line.is("handshake")).map(Member::of).toList();
        if (members.stream().filter(Member::self).count() != 1) {
            throw new IllegalArgumentException("CLUSTER NODES shows no node as myself, or several");
        }
        return members;
    }

    private static Member of(ClusterNodesLine line) {
        if (!NodeId.isValid(line.id())) {
            throw new IllegalArgumentException("not the ID of a node: " + line.id());
        }
        return new Member(line.id(), line.is("myself"), line.busPort() < 0 ? line.port() + BUS_PORT_DISTANCE : line.busPort(),
                line.primaryId().equals("-") ? "" : line.primaryId(), line.is("fail", "fail?"), SlotSet.of(line.slots()));
    }
}
