package io.granary.tools.dashboard;

import io.granary.gossip.Service;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Caller;
import io.granary.tools.cluster.Checkup;
import io.granary.tools.cluster.Finding;
import io.granary.tools.cluster.NodeEntry;
import io.granary.tools.cluster.OpenSlot;
import io.granary.tools.cluster.OperatorTasks;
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
 * @param total the values of {@link Activity#NAMES}; null stands for an unknown one
 */
record ClusterDocument(
        long at, boolean cluster, boolean ok, String service, String level, List<String> problems, List<String> warnings, int slots,
        long backup, List<@Nullable Double> total, List<Node> nodes, List<Move> moves) {

    /**
     * @param shard the number of the shard; -1 if it is not known
     * @param slots the first and last slots of the ranges, one after the other
     */
    record Node(
            String id, int shard, String address, String hostname, String zone, String primary, String state, String problem, int[] slots,
            int slotCount, long keys, long memoryMax, long blocked, String version, long uptime, List<@Nullable Double> values) {}

    /** Slots that are moving now. */
    record Move(String source, String target, int[] slots, String state) {}

    private static final int PROBLEMS_SHOWN = 8;
    /** States without a problem, or with one that {@link OperatorTasks} explains better. */
    private static final Set<NodePicture.State> TOLD_AS_TASKS =
            Set.of(NodePicture.State.OK, NodePicture.State.NO_LINK, NodePicture.State.SYNCING, NodePicture.State.REFUSES);

    /**
     * @param shards the numbers of the shards by the IDs of their nodes
     * @param left the slots of each node that are open for longer than a moment
     * @param caller how the operator reaches the cluster
     */
    static ClusterDocument of(Picture picture, Map<String, Integer> shards, Map<String, List<OpenSlot>> left, Caller caller) {
        Survey survey = new Survey(picture.nodes().stream()
                .map(node -> node.report(picture.topology(), left.getOrDefault(node.id(), List.of()))).toList(), caller);
        Service service = survey.service();
        List<String> problems = problems(picture, survey);
        List<Finding> tasks = OperatorTasks.in(survey);
        tasks.stream().filter(Finding::isProblem).map(Finding::withAdvice).forEach(problems::add);
        List<String> warnings = Stream.concat(tasks.stream().filter(task -> !task.isProblem()), Checkup.inOneZone(survey).stream())
                .map(Finding::withAdvice).filter(text -> !service.text().endsWith(text)).limit(PROBLEMS_SHOWN).toList();
        return new ClusterDocument(picture.atMs(), survey.isCluster(), problems.isEmpty(), service.text(),
                service.level().name().toLowerCase(Locale.ROOT), shown(problems, service), warnings, picture.topology().slotsCovered(),
                survey.lastBackup(), values(picture.total()),
                picture.nodes().stream().map(node -> of(node, shards.getOrDefault(node.id(), -1), picture.topology())).toList(), moves(picture));
    }

    private static Node of(NodePicture node, int shard, Topology topology) {
        NodeEntry entry = topology.entries().get(node.id());
        return new Node(node.id(), shard, node.address().toString(), entry == null ? "" : entry.hostname(),
                node.sample().info().text("availability_zone"), node.primaryId(),
                node.state().name().toLowerCase(Locale.ROOT).replace('_', '-'), node.problem() == null ? "" : node.problem(),
                ranges(node.slots()), node.slots().size(), node.keys(), node.sample().count("maxmemory"),
                node.sample().count("blocked_clients"), node.sample().info().version(), node.sample().count("uptime_in_seconds"),
                values(node.activity()));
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

    private static List<String> problems(Picture picture, Survey survey) {
        List<String> problems = new ArrayList<>();
        int missing = Slot.COUNT - picture.topology().slotsCovered();
        if (missing > 0) {
            problems.add(missing + (missing == 1 ? " slot has" : " slots have") + " no owner");
        }
        // all nodes usually call the cluster down for one reason
        Map<String, List<String>> witnesses = new LinkedHashMap<>();
        for (NodePicture node : picture.nodes()) {
            String address = node.address().toString();
            if (node.state() == NodePicture.State.CLUSTER_DOWN) {
                String reason = survey.withAddresses(node.sample().cluster().text("cluster_down_reason"));
                witnesses.computeIfAbsent(reason, _ -> new ArrayList<>()).add(address);
            } else if (!TOLD_AS_TASKS.contains(node.state())) {
                problems.add(address + " " + problem(node));
            }
        }
        witnesses.forEach((reason, nodes) -> problems.add(
                "cluster down" + (reason.isEmpty() ? "" : ", because " + reason) + ": " + String.join(", ", nodes)));
        return problems;
    }

    /** The first problems that the first line does not say. */
    private static List<String> shown(List<String> problems, Service service) {
        List<String> others = problems.stream().filter(problem -> !service.text().endsWith(problem)).toList();
        int more = others.size() - PROBLEMS_SHOWN;
        return more <= 0 ? others : Stream.concat(others.stream().limit(PROBLEMS_SHOWN),
                Stream.of("and " + more + (more == 1 ? " more problem" : " more problems"))).toList();
    }

    private static String problem(NodePicture node) {
        return switch (node.state()) {
            case OK, CLUSTER_DOWN, NO_LINK, SYNCING, REFUSES -> "";
            case DOWN -> "does not answer: " + node.problem();
            case LOADING -> "is loading its data";
            case SUSPECTED -> "cannot be reached by other nodes";
        };
    }
}
