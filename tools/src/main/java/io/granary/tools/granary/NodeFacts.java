package io.granary.tools.granary;

import com.google.common.collect.ImmutableMap;
import io.granary.slots.SlotSet;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.OpenSlot;
import io.granary.tools.cluster.StandaloneReport;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The data of a node for programs. The names of the fields must not change. */
final class NodeFacts {

    private NodeFacts() {}

    static Map<String, Object> of(NodeReport report) {
        Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("address", report.address().toString());
        facts.put("state", report.state());
        if (!report.reachable()) {
            facts.put("problem", report.problem());
            return facts;
        }
        facts.put("id", report.self().id());
        facts.put("role", report.self().role());
        if (!report.isPrimary()) {
            facts.put("primary", report.self().primaryId());
        }
        if (report.isWitness()) {
            facts.put("witness", true);
        }
        facts.put("version", report.version());
        facts.put("build", report.build());
        if (!report.zone().isEmpty()) {
            facts.put("zone", report.zone());
        }
        if (!report.isServer()) {
            facts.put("configEpoch", report.self().configEpoch());
            facts.put("slots", ranges(report.slots()));
            facts.put("slotCount", report.self().slotCount());
            facts.put("open", report.self().open().stream().map(NodeFacts::of).toList());
        }
        facts.put("keys", report.keys());
        if (report.info().number("standalone_port") > 0) {
            facts.put("standalonePort", report.info().number("standalone_port"));
            facts.put("standaloneServed", report.info().text("standalone_served").equals("1"));
            facts.put("standaloneKeys", report.info().number("standalone_keys"));
        }
        List<StandaloneReport> servers = StandaloneReport.of(report.info());
        if (servers.size() > 1) {
            facts.put("standaloneServers", servers.stream().map(NodeFacts::of).toList());
        }
        if (!MemoryGroupReport.of(report.info()).isEmpty()) {
            facts.put("memoryGroups", MemoryGroupReport.of(report.info()));
        }
        facts.put("usedMemoryBytes", report.info().number("used_memory"));
        if (report.info().number("memory_headroom") >= 0) {
            facts.put("headroomBytes", report.info().number("memory_headroom"));
        }
        facts.put("uptimeSeconds", report.info().number("uptime_in_seconds"));
        facts.put("pid", report.info().number("process_id"));
        return facts;
    }

    private static Map<String, Object> of(StandaloneReport server) {
        return ImmutableMap.of("port", server.port(), "served", server.served(), "keys", server.keys());
    }

    private static Map<String, Object> of(OpenSlot open) {
        return ImmutableMap.of("slot", open.slot(), "direction", open.importing() ? "importing" : "migrating", "peer", open.peerId());
    }

    /** Pairs of first and last slot. */
    static List<List<Integer>> ranges(SlotSet slots) {
        return slots.ranges().stream().map(range -> List.of(range.first(), range.last())).toList();
    }
}
