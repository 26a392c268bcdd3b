package io.granary.tools.cluster;

import io.granary.slots.SlotRange;
import io.granary.tools.client.Address;
import java.util.ArrayList;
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

    private static final int FIELDS_BEFORE_SLOTS = 8;

    public static List<NodeEntry> parseAll(String text) {
        return text.lines().filter(line -> !line.isBlank()).map(NodeEntry::parse).toList();
    }

    /** {@code id ip:port@busport[,hostname] flags primary ping-sent pong-received epoch link-state [slot|first-last]...} */
    static NodeEntry parse(String line) {
        String[] fields = line.split(" ");
        if (fields.length < FIELDS_BEFORE_SLOTS) {
            throw new IllegalArgumentException("not a line of CLUSTER NODES: " + line);
        }
        List<SlotRange> slots = new ArrayList<>();
        List<OpenSlot> open = new ArrayList<>();
        for (int i = FIELDS_BEFORE_SLOTS; i < fields.length; i++) {
            if (fields[i].startsWith("[")) {
                open.add(OpenSlot.parse(fields[i]));
            } else {
                slots.add(SlotRange.parse(fields[i]));
            }
        }
        Set<String> flags = Set.of(fields[2].split(","));
        String[] places = fields[1].split(",");
        String place = places[0];
        int at = place.lastIndexOf('@');
        Address address = flags.contains("noaddr") ? null : Address.parse(at < 0 ? place : place.substring(0, at));
        return new NodeEntry(fields[0], address, at < 0 ? 0 : Integer.parseInt(place.substring(at + 1)),
                hostname(places), flags, fields[3], Long.parseLong(fields[6]), fields[7].equals("connected"),
                List.copyOf(slots), List.copyOf(open));
    }

    /** The announced host name, or an empty text. Fields such as {@code name=value} may follow the host name, or stand in its place. */
    private static String hostname(String[] places) {
        return places.length > 1 && places[1].indexOf('=') < 0 ? places[1] : "";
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
