package io.granary.tools.backup;

import com.fasterxml.jackson.databind.JsonNode;
import io.granary.slots.SlotRange;
import io.granary.slots.SlotSet;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.OpenSlot;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** {@code nodes.json}: the nodes of a cluster at the moment of its backup, with their slots, in the format of redis-cli. */
record NodeList(JsonNode entries) {

    static final String NAME = "nodes.json";

    /**
     * A primary of the list.
     *
     * @param slots the slots whose keys in its file count. Its file may also have keys of slots that it was importing, and whose owner
     *     had all of them
     * @param importing the slots whose keys were moving one by one to this node
     */
    record Primary(String host, String port, String id, SlotSet slots, SlotSet importing) {}

    // ---- writing

    /** The document for these nodes. */
    static Object document(Collection<NodeReport> nodes) {
        return nodes.stream().map(NodeList::facts).toList();
    }

    private static Map<String, Object> facts(NodeReport node) {
        Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("name", node.id());
        facts.put("host", node.address().host());
        facts.put("port", node.address().port());
        facts.put("replicate", node.isPrimary() ? null : node.self().primaryId());
        facts.put("slots", node.slots().ranges().stream().map(range -> List.of(range.first(), range.last())).toList());
        facts.put("slots_count", node.slots().size());
        facts.put("flags", node.isPrimary() ? "master" : "slave");
        facts.put("current_epoch", node.self().configEpoch());
        for (boolean importing : new boolean[] {false, true}) {
            Map<String, String> open = node.self().open().stream().filter(each -> each.importing() == importing)
                    .collect(Collectors.toMap(each -> Integer.toString(each.slot()), OpenSlot::peerId));
            if (!open.isEmpty()) {
                facts.put(importing ? "importing" : "migrating", open);
            }
        }
        return facts;
    }

    // ---- reading

    /** @throws IOException if the file does not list the primaries of a cluster; the message names the file */
    static NodeList read(Path file) throws IOException {
        JsonNode entries = JsonFile.read(file);
        boolean primary = false;
        for (JsonNode node : entries) {
            // they are parts of the names of files
            if (!node.path("name").asText().matches("[0-9A-Za-z]{1,64}") || !node.path("host").asText().matches("[^\\p{Cntrl}/\\\\]{1,255}")
                    || node.path("port").asInt() <= 0) {
                throw new IOException(file + " is damaged: it has a node without a valid name or address");
            }
            primary |= isPrimary(node);
        }
        if (!entries.isArray() || !primary) {
            throw new IOException(file + " is damaged: it lists no primary");
        }
        return new NodeList(entries);
    }

    private static boolean isPrimary(JsonNode node) {
        return node.path("replicate").isNull();
    }

    /** The IDs of all nodes. */
    Set<String> ids() {
        return entries.valueStream().map(node -> node.path("name").asText()).collect(Collectors.toSet());
    }

    List<Primary> primaries() {
        List<Primary> primaries = new ArrayList<>();
        for (JsonNode node : entries) {
            if (isPrimary(node)) {
                SlotSet importing = importing(node);
                primaries.add(new Primary(node.path("host").asText(), Integer.toString(node.path("port").asInt()),
                        node.path("name").asText(), SlotSet.ALL.minus(ownedByOthers(node)).minus(importing), importing));
            }
        }
        return primaries;
    }

    private SlotSet ownedByOthers(JsonNode node) {
        return entries.valueStream().filter(other -> other != node).map(NodeList::slots).reduce(SlotSet.EMPTY, SlotSet::plus)
                .minus(slots(node));
    }

    private static SlotSet importing(JsonNode node) {
        SlotSet importing = SlotSet.EMPTY;
        for (Iterator<String> open = node.path("importing").fieldNames(); open.hasNext(); ) {
            importing = importing.plus(SlotSet.of(Integer.parseInt(open.next())));
        }
        return importing;
    }

    private static SlotSet slots(JsonNode node) {
        List<SlotRange> ranges = new ArrayList<>();
        node.path("slots").forEach(range -> ranges.add(new SlotRange(range.path(0).asInt(), range.path(1).asInt())));
        return SlotSet.of(ranges);
    }
}
