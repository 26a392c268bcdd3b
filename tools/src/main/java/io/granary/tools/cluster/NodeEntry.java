package io.granary.tools.cluster;

import io.granary.gossip.ClusterNodesLine;
import io.granary.slots.SlotRange;
import io.granary.tools.client.Address;
import java.util.List;
import java.util.Set;

/**
 * One line of CLUSTER NODES: a node as the queried node sees it. The line may describe the queried node itself.
 *
 * @param address null where the node has none
 * @param busPort 0 where it is not told
 * @param hostname the name that the node announces; empty where it has none
 * @param primaryId {@code -} for a primary
 * @param connected whether the queried node has a link to the node
 * @param open the slots that are MIGRATING or IMPORTING; only known for the queried node itself
 */
public record NodeEntry(
        String id, Address address, int busPort, String hostname, Set<String> flags, String primaryId, long configEpoch,
        boolean connected, List<SlotRange> slots, List<OpenSlot> open) {

    /** The length of an ID in texts for people. */
    public static final int SHORT_ID = 8;

    public static List<NodeEntry> parseAll(String text) {
        return ClusterNodesLine.parseAll(text).stream().map(NodeEntry::of).toList();
    }

    private static NodeEntry of(ClusterNodesLine line) {
        Address address = line.is("noaddr") ? null : Address.parse(line.host() + ":" + line.port());
        return new NodeEntry(line.id(), address, Math.max(0, line.busPort()), line.hostname(), line.flags(), line.primaryId(),
                line.configEpoch(), line.connected(), line.slots(), line.open().stream().map(OpenSlot::parse).toList());
    }

    public boolean myself() {
        return flags.contains("myself");
    }

    public boolean inHandshake() {
        return flags.contains("handshake");
    }

    public boolean failed() {
        return flags.contains("fail");
    }

    /** Whether the queried node has not heard this one for a node timeout: PFAIL or FAIL. */
    public boolean isFailing() {
        return failed() || flags.contains("fail?");
    }

    public boolean isPrimary() {
        return !flags.contains("slave");
    }

    /** The role in the words of the tools. In CLUSTER NODES, a replica is called "slave". */
    public String role() {
        return isPrimary() ? "primary" : "replica";
    }

    public int slotCount() {
        return slots.stream().mapToInt(SlotRange::size).sum();
    }
}
