package io.granary.tools.granary;

import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A line of {@code granary top}: a node and its activity.
 *
 * @param primary the primary of a replica; null if the node is a primary, or if its primary did not answer
 */
record NodeActivity(NodeReport report, @Nullable NodeReport primary) {

    private static final String NOTHING = "-";

    /** The primaries in the order of their first slots, each followed by its replicas, and at the end the nodes that did not answer. */
    static List<NodeActivity> of(Survey survey) {
        List<NodeReport> primaries = new ArrayList<>(survey.primaries());
        primaries.sort(Comparator.comparingInt(
                (NodeReport each) -> each.slots().isEmpty() ? Integer.MAX_VALUE : each.slots().next(0)));
        List<NodeActivity> lines = new ArrayList<>();
        Set<NodeReport> seen = new LinkedHashSet<>();
        for (NodeReport primary : primaries) {
            lines.add(new NodeActivity(primary, null));
            seen.add(primary);
            for (NodeReport replica : survey.replicasOf(primary)) {
                lines.add(new NodeActivity(replica, primary));
                seen.add(replica);
            }
        }
        survey.reports().stream().filter(report -> !seen.contains(report))
                .forEach(report -> lines.add(new NodeActivity(report, null)));
        return lines;
    }

    private boolean isReplica() {
        return report.hasEntry() && !report.isPrimary();
    }

    String role() {
        return !report.hasEntry() ? NOTHING : report.role();
    }

    /** The address of the primary that the node follows. */
    String of() {
        return primary != null ? primary.address().toString() : isReplica() ? report.self().primaryId() : NOTHING;
    }

    String slots() {
        return !report.hasEntry() || isReplica() ? NOTHING : Table.grouped(report.self().slotCount());
    }

    String keys() {
        return report.reachable() ? Table.grouped(report.keys()) : NOTHING;
    }

    String memory() {
        return report.reachable() ? report.info().text("used_memory_human") : NOTHING;
    }

    /** Formats a number. Negative numbers stand for unknown ones. */
    static String shown(long number) {
        return number < 0 ? NOTHING : Table.grouped(number);
    }

    /**
     * The bytes of the replication log that the replica does not have yet. The result is approximate, because primary and
     * replica were queried at slightly different times.
     */
    private long lagBytes() {
        if (primary == null || !report.reachable()) {
            return -1;
        }
        return Math.max(0, primary.info().number("master_repl_offset") - report.info().number("slave_repl_offset"));
    }

    String lag() {
        return shown(lagBytes());
    }

    String state() {
        if (!report.reachable()) {
            return report.state() + ": " + report.problem();
        }
        if (report.info().number("loading") == 1) {
            return "loading";
        }
        if (isReplica() && !report.info().text("master_link_status").equals("up")) {
            return report.info().number("master_sync_in_progress") == 1 ? "syncing" : "no link";
        }
        return report.state();
    }

    Map<String, Object> facts() {
        Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("address", report.address().toString());
        facts.put("state", state());
        if (!report.hasEntry()) {
            return facts;
        }
        facts.put("id", report.id());
        facts.put("role", role());
        if (isReplica()) {
            facts.put("primary", report.self().primaryId());
        }
        if (report.reachable()) {
            if (!report.isServer()) {
                facts.put("slots", isReplica() ? 0 : report.self().slotCount());
            }
            facts.put("keys", report.keys());
            facts.put("usedMemoryBytes", report.info().number("used_memory"));
            facts.put("opsPerSecond", report.info().number("instantaneous_ops_per_sec"));
            facts.put("clients", report.info().number("connected_clients"));
            if (lagBytes() >= 0) {
                facts.put("lagBytes", lagBytes());
            }
        }
        return facts;
    }
}
