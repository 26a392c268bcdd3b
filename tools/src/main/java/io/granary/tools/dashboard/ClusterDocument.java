package io.granary.tools.dashboard;

import io.granary.slots.SlotSet;
import io.granary.tools.client.Caller;
import io.granary.tools.cluster.Checkup;
import io.granary.tools.cluster.ClusterPromise;
import io.granary.tools.cluster.Finding;
import io.granary.tools.cluster.Finding.Kind;
import io.granary.tools.cluster.NodeEntry;
import io.granary.tools.cluster.OpenSlot;
import io.granary.tools.cluster.Service;
import io.granary.tools.cluster.SiteRole;
import io.granary.tools.cluster.Survey;
import io.granary.tools.move.MigrationJob;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Picture} as the page reads it, once a second.
 *
 * @param cluster whether the nodes form a cluster; otherwise they are a server without one, and its replicas
 * @param ok whether all nodes answer and all slots are served
 * @param service whether clients are served, and what to do if not
 * @param level the level of this sentence: complete, degraded or interrupted
 * @param problems what is wrong, in sentences. The first line says the most urgent one
 * @param warnings what an operator should know, although the cluster is ok
 * @param backup when the cluster was backed up last, in Unix seconds; 0 if that is not known
 * @param promise what the cluster promises, in one line; empty if its nodes do not tell
 * @param site the part of the cluster in a pair of sites; null if it belongs to none
 * @param total the values of {@link Activity#NAMES}; null stands for an unknown one
 * @param keysAccuracy the words before the total of the keys; empty if it is exact
 */
record ClusterDocument(
        long at, boolean cluster, boolean ok, String service, String level, List<String> problems, List<String> warnings, int slots,
        long backup, String promise, @Nullable Map<String, Object> site, List<@Nullable Double> total, String keysAccuracy,
        List<Node> nodes, List<Move> moves) {

    /**
     * @param shard the number of the shard; -1 if it is not known
     * @param slots the first and last slots of the ranges, one after the other
     * @param memoryParts the bytes of each part of the budget that the node reports, its {@code limit}, and what compression saves
     */
    record Node(
            String id, int shard, String address, String hostname, String zone, String primary, String state, String problem, int[] slots,
            int slotCount, long keys, long memoryMax, long blocked, String version, long uptime, List<@Nullable Double> values,
            Map<String, Long> memoryParts) {}

    /** Slots that are moving now. */
    record Move(String source, String target, int[] slots, String state) {}

    private static final int PROBLEMS_SHOWN = 8;
    /** The picture of the shards shows these. */
    private static final Set<Kind> IN_THE_PICTURE = Set.of(Kind.REPLICA_NONE, Kind.SAME_HOST, Kind.BUILDS_DIFFER);

    /**
     * @param shards the numbers of the shards by the IDs of their nodes
     * @param left the slots of each node that are open for longer than a moment
     * @param caller how the operator reaches the cluster
     */
    static ClusterDocument of(
            Picture picture, KeyCount.Count count, Map<String, Integer> shards, Map<String, List<OpenSlot>> left, Caller caller) {
        Survey survey = new Survey(picture.nodes().stream()
                .map(node -> node.report(picture.topology(), left.getOrDefault(node.id(), List.of()))).toList(), caller)
                .withBusyNodes();
        List<Finding> findings = Checkup.all(survey, 0);
        Service service = Service.of(survey, findings);
        List<Finding> others = service.briefly(findings).stream().filter(finding -> !IN_THE_PICTURE.contains(finding.kind())).toList();
        List<String> warnings = others.stream().filter(finding -> !finding.isProblem()).map(Finding::withAdvice)
                .limit(PROBLEMS_SHOWN).toList();
        return new ClusterDocument(picture.atMs(), survey.isCluster(), findings.stream().noneMatch(Finding::isProblem), service.text(),
                service.level().name().toLowerCase(Locale.ROOT), problems(others), warnings, picture.topology().slotsCovered(),
                survey.lastBackup(), ClusterPromise.of(survey).map(ClusterPromise::text).orElse(""),
                SiteRole.of(survey).map(SiteRole::facts).orElse(null), values(picture.total(count.keys())), count.accuracy().words,
                picture.nodes().stream().map(node -> of(node, shards.getOrDefault(node.id(), -1), picture.topology())).toList(),
                moves(picture));
    }

    private static Node of(NodePicture node, int shard, Topology topology) {
        NodeEntry entry = topology.entries().get(node.id());
        return new Node(node.id(), shard, node.address().toString(), entry == null ? "" : entry.hostname(),
                node.sample().info().text("availability_zone"), node.primaryId(),
                node.state().name().toLowerCase(Locale.ROOT).replace('_', '-'), node.problem() == null ? "" : node.problem(),
                ranges(node.slots()), node.slots().size(), node.servedKeys(), node.sample().count("maxmemory"),
                node.sample().count("blocked_clients"), node.sample().info().version(), node.sample().count("uptime_in_seconds"),
                values(node.activity()), memoryParts(node.sample()));
    }

    private static Map<String, Long> memoryParts(Sample sample) {
        Map<String, Long> parts = new LinkedHashMap<>();
        for (String part : List.of("data", "gaps", "flushed", "snapshot", "log", "moves", "tables", "clients", "runtime")) {
            parts.put(part, sample.count("mem_budget_" + part));
        }
        parts.put("limit", sample.count("memory_limit"));
        parts.put("saved by compression", sample.count("compression_saved_bytes"));
        parts.values().removeIf(bytes -> bytes == 0);
        return parts;
    }

    private static int[] ranges(SlotSet slots) {
        return slots.ranges().stream().flatMapToInt(range -> IntStream.of(range.first(), range.last())).toArray();
    }

    /** Three significant digits are enough for a chart, and keep the document small. */
    private static List<@Nullable Double> values(Activity activity) {
        List<@Nullable Double> values = new ArrayList<>();
        for (double value : activity.values()) {
            values.add(Double.isNaN(value) ? null : value >= 1000 ? Math.rint(value) : Math.rint(value * 100) / 100);
        }
        return values;
    }

    private static List<Move> moves(Picture picture) {
        List<Move> moves = new ArrayList<>();
        for (MigrationJob job : picture.migrations()) {
            moves.add(new Move(job.sourceId(), job.targetId(), ranges(job.slots()), job.state()));
        }
        picture.opened().forEach((target, slots) -> moves.add(new Move("", target, ranges(slots), "key by key")));
        return moves;
    }

    private static List<String> problems(List<Finding> findings) {
        List<String> all = findings.stream().filter(Finding::isProblem).map(Finding::withAdvice).toList();
        int more = all.size() - PROBLEMS_SHOWN;
        return more <= 0 ? all : Stream.concat(all.stream().limit(PROBLEMS_SHOWN),
                Stream.of("and " + more + (more == 1 ? " more problem" : " more problems"))).toList();
    }
}
