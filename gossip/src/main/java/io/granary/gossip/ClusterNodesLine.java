package io.granary.gossip;

import io.granary.slots.SlotRange;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * One line of the reply to CLUSTER NODES, from Granary, Redis or Valkey.
 *
 * @param host empty if the queried node does not know it, which may be true of its own
 * @param port 0 if the node has none
 * @param busPort -1 if the line does not contain it
 * @param hostname the name that the node announces; empty if it has none
 * @param primaryId {@code -} for a primary
 * @param connected whether the queried node has a link to the node
 * @param open the slots that migrate key by key: {@code [93->-id]} or {@code [93-<-id]}
 */
public record ClusterNodesLine(
        String id, String host, int port, int busPort, String hostname, Set<String> flags, String primaryId, long configEpoch,
        boolean connected, List<SlotRange> slots, List<String> open) {

    private static final int FIELDS_BEFORE_SLOTS = 8;

    /** @throws IllegalArgumentException if the text is not a reply to CLUSTER NODES */
    public static List<ClusterNodesLine> parseAll(String text) {
        return text.lines().filter(line -> !line.isBlank()).map(ClusterNodesLine::parse).toList();
    }

    /** {@code id ip:port@busport[,hostname] flags primary ping-sent pong-received epoch link-state [slot|first-last]...} */
    public static ClusterNodesLine parse(String line) {
        String[] fields = line.strip().split(" ", -1);
        if (fields.length < FIELDS_BEFORE_SLOTS) {
            throw new IllegalArgumentException("not a line of CLUSTER NODES: " + line);
        }
        String[] addressParts = fields[1].split(",", -1);
        // fields such as name=value may follow the host name, or replace it
        String hostname = addressParts.length > 1 && !addressParts[1].contains("=") ? addressParts[1] : "";
        String[] ports = addressParts[0].split("@", -1);
        HostPort client = HostPort.split(ports[0]);
        List<String> slots = List.of(fields).subList(FIELDS_BEFORE_SLOTS, fields.length);
        return new ClusterNodesLine(fields[0], client.host(), port(client.port(), 0),
                ports.length > 1 ? port(ports[1], -1) : -1, hostname, Set.copyOf(List.of(fields[2].split(",", -1))), fields[3],
                Long.parseLong(fields[6]), fields[7].equals("connected"),
                slots.stream().filter(field -> !field.startsWith("[")).map(SlotRange::parse).toList(),
                slots.stream().filter(field -> field.startsWith("[")).toList());
    }

    private static int port(String text, int fallback) {
        return text.matches("\\d{1,5}") ? Integer.parseInt(text) : fallback;
    }

    /** Whether the node has one of these flags. */
    public boolean is(String... wanted) {
        return Stream.of(wanted).anyMatch(flags::contains);
    }
}
