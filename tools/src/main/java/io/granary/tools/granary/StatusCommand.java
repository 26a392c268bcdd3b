package io.granary.tools.granary;

import static io.granary.tools.cluster.NodeEntry.SHORT_ID;

import com.google.common.collect.ImmutableMap;
import io.granary.node.system.HumanBytes;
import io.granary.slots.Slot;
import io.granary.slots.SlotRange;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.Blackout;
import io.granary.tools.cluster.Checkup;
import io.granary.tools.cluster.ClusterPromise;
import io.granary.tools.cluster.Difference;
import io.granary.tools.cluster.Finding;
import io.granary.tools.cluster.Finding.Kind;
import io.granary.tools.cluster.Finding.Urgency;
import io.granary.tools.cluster.NodeEntry;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Service;
import io.granary.tools.cluster.SiteRole;
import io.granary.tools.cluster.StandaloneReport;
import io.granary.tools.cluster.Survey;
import io.granary.tools.cluster.Survival;
import io.granary.tools.following.PairState;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code granary status}: shows each node's report about itself. The exit code is 3 unless the cluster is {@link Survey#ok}. */
@Command(name = "status",
        description = "Shows all nodes, their problems and the remedies. Start here.")
final class StatusCommand implements Callable<Integer> {

    private static final int RANGES_SHOWN = 3;
    /** The ranges of slots, or why a node does not answer. */
    private static final String RANGES = "ranges";
    private static final String HEADROOM = "headroom";
    /** The columns that a narrow terminal omits, in this order. */
    private static final List<String> DISPENSABLE =
            List.of("uptime", HEADROOM, "memory", RANGES, "keys", "node", "zone", "of", "slots");
    /** The table and the lines with the versions and the promise show these. */
    private static final Set<Kind> ONLY_IN_CHECK =
            Set.of(Kind.SLOT_UNCOVERED, Kind.REPLICA_NONE, Kind.SAME_HOST, Kind.BUILDS_DIFFER, Kind.PROMISE_SHORT);

    @Parameters(arity = "0..2", paramLabel = "HOST:PORT", description = ClusterOptions.ANY_SERVER)
    private List<String> node = List.of();

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    @Override
    public Integer call() throws IOException {
        Seeds seeds = options.seeds(node);
        Survey survey = seeds.withServers(options.access());
        Screen screen = options.screen();
        Optional<List<Difference>> differences = Difference.among(survey, options.access());
        if (screen.json()) {
            screen.print(facts(survey, differences));
        } else {
            screen.sayService(survey);
            Table table = table(survey).narrowed(Screen.width(), DISPENSABLE);
            screen.print(table);
            if (!table.has(RANGES)) {
                survey.unreachable().forEach(report -> screen.say(report.address() + ": " + report.problem()));
            }
            builds(survey).ifPresent(screen::say);
            ClusterPromise.of(survey).ifPresent(screen::say);
            if (survey.voters().areNamed()) {
                screen.say("Voters: " + survey.voters().text());
            }
            Survival.of(survey).ifPresent(survival -> screen.say("Survives: " + survival.withAdvice()));
            Blackout.of(survey).ifPresent(blackout -> screen.say("Power cut: " + blackout.text()));
            SiteRole.of(survey).map(StatusCommand::site).ifPresent(screen::say);
            screen.say(seeds.namesAnother(survey) ? screen.doubtful("No answer; " + Seeds.OTHER_NODE) : summary(survey, screen));
            otherTasks(survey).forEach(screen::say);
            standaloneServers(survey).forEach(screen::say);
            MemoryGroupReport.table(survey).ifPresent(screen::print);
            differences.filter(found -> !found.isEmpty()).map(StatusCommand::text).ifPresent(screen::say);
        }
        return survey.ok() ? ExitCode.OK : seeds.isClusterKnown(survey) ? ExitCode.UNHEALTHY : ExitCode.FAILED;
    }

    /** What the first line does not say. The table shows the nodes that are down. */
    private static List<Finding> otherTasks(Survey survey) {
        return survey.service().briefly(Checkup.all(survey, 0)).stream().filter(finding -> !ONLY_IN_CHECK.contains(finding.kind()))
                .filter(finding -> finding.kind() != Kind.NODE_DOWN || finding.urgency() == Urgency.LOCKED_OUT
                        || finding.source() != null).toList();
    }

    private static Optional<String> builds(Survey survey) {
        List<NodeReport> nodes = survey.answering();
        return nodes.stream().findFirst().map(first -> nodes.stream().allMatch(node -> node.build().equals(first.build()))
                ? "Version: " + first.build() : "Versions: " + Checkup.buildsText(nodes));
    }

    static String site(SiteRole role) {
        if (!role.isStandby()) {
            return "This site is " + role.state() + (role.otherState().equals("standby") ? "; its standby is " : "; the other site is ")
                    + role.other();
        }
        long upToMs = role.completeUpToMs();
        return "This site is the standby of " + role.other()
                + (upToMs < 0 ? "" : upToMs == 0 ? ": not complete yet" : ": complete up to " + PairState.time(upToMs));
    }

    private static Table table(Survey survey) {
        Table table = new Table("node", "address", "zone", "role", "of", "state", "slots", RANGES, "keys", "memory", HEADROOM, "uptime");
        for (NodeReport report : survey.reports()) {
            if (report.problem() == null) {
                NodeEntry self = report.self();
                table.row(self.id().substring(0, SHORT_ID), report.address().toString(), report.zone().isEmpty() ? "-" : report.zone(),
                        report.role(), primary(self, survey), report.state(), Table.grouped(self.slotCount()), ranges(self.slots()),
                        Table.grouped(report.keys()),
                        report.info().text("used_memory_human"), headroom(report), uptime(report.info().number("uptime_in_seconds")));
            } else {
                String id = report.id().isEmpty() ? "-" : report.id().substring(0, SHORT_ID);
                table.row(id, report.address().toString(), "-", "-", "-", report.state(), "-", report.problem(), "-", "-", "-", "-");
            }
        }
        Table limited = survey.reports().stream().allMatch(report -> headroom(report).equals("-")) ? table.without(HEADROOM) : table;
        Table zoned = survey.reports().stream().allMatch(report -> report.zone().isEmpty()) ? limited.without("zone") : limited;
        return survey.isCluster() ? zoned : zoned.without("node").without("slots").without(RANGES);
    }

    private static String headroom(NodeReport report) {
        long bytes = report.info().number("memory_headroom");
        return bytes < 0 ? "-" : HumanBytes.of(bytes);
    }

    private static String primary(NodeEntry self, Survey survey) {
        return self.isPrimary() ? "-" : survey.isCluster() ? self.primaryId().substring(0, SHORT_ID) : survey.name(self.primaryId());
    }

    private static String summary(Survey survey, Screen screen) {
        if (survey.answering().isEmpty() && survey.reports().stream().anyMatch(node -> node.refused() || node.locksOut())) {
            return screen.doubtful("The nodes refuse this tool, so it does not know their state");
        }
        if (survey.isBusy()) {
            return screen.doubtful("No node tells this tool its state now; " + Seeds.OTHER_NODE);
        }
        Service.Level level = survey.service().level();
        String verdict = !survey.ok() ? screen.inColour(level, verdict(survey)) + ": "
                : level == Service.Level.COMPLETE ? screen.good(verdict(survey)) + ": " : "";
        return verdict + Table.counted(survey.reports().size(), "node", "nodes") + ", "
                + (survey.isCluster() ? Table.grouped(survey.servedSlots()) + " of " + Table.grouped(Slot.COUNT) + " slots, " : "")
                + Table.counted(survey.keys(), "key", "keys");
    }

    /** For each standalone server inside the cluster that any node has a port for: the node that serves it. */
    private static List<String> standaloneServers(Survey survey) {
        if (!survey.isCluster()) {
            return List.of();
        }
        Map<NodeReport, List<StandaloneReport>> servers = new LinkedHashMap<>();
        survey.answering().forEach(report -> servers.put(report, StandaloneReport.of(report.info())));
        int count = servers.values().stream().mapToInt(List::size).max().orElse(0);
        return IntStream.range(0, count).boxed().flatMap(server -> standaloneServer(survey, servers, server).stream()).toList();
    }

    private static Optional<String> standaloneServer(Survey survey, Map<NodeReport, List<StandaloneReport>> servers, int number) {
        Map<NodeReport, StandaloneReport> reports = new LinkedHashMap<>();
        servers.forEach((node, all) -> {
            if (number < all.size()) {
                reports.put(node, all.get(number));
            }
        });
        String ports = reports.values().stream().map(StandaloneReport::port).filter(port -> port > 0).distinct().map(String::valueOf)
                .collect(Collectors.joining(", "));
        // the owner's INFO does not mention a server for which it has neither a port nor keys
        Optional<String> owner = survey.primaries().stream()
                .filter(primary -> primary.slots().contains(StandaloneDatabases.slotOfServer(number)))
                .max(Comparator.comparingLong(primary -> primary.self().configEpoch())).map(primary ->
                        " is at " + primary.address() + ", with "
                        + Table.counted(reports.getOrDefault(primary, new StandaloneReport(0, true, 0)).keys(), "key", "keys"));
        return ports.isEmpty() ? Optional.empty()
                : Optional.of("The standalone server on port " + ports + owner.orElse(" has no owner at present"));
    }

    /** Names what the nodes share but do not have in common, and the nodes that differ. */
    private static String text(List<Difference> differences) {
        return "Not the same on all nodes, until the next change of it on any node:\n" + differences.stream()
                .map(difference -> "  " + difference.item() + " differs on "
                        + difference.nodes().stream().map(Address::toString).collect(Collectors.joining(", "))
                        + (difference.isAboutSharing() ? "; set it on each node" : ""))
                .collect(Collectors.joining("\n"));
    }

    private static String verdict(Survey survey) {
        if (!survey.isCluster()) {
            return survey.ok() ? "The server is ok" : "The server is not ok";
        }
        if (survey.ok()) {
            return "The cluster is ok";
        }
        if (survey.members().answering().isEmpty() && !survey.outsiders().isEmpty()) {
            return "No cluster";
        }
        return survey.reports().stream().anyMatch(NodeReport::reachable) ? "The cluster is not ok" : "The cluster is down";
    }

    /** The first fields of the documents of {@code status} and {@code top}. */
    static Map<String, Object> overview(Survey survey) {
        Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("ok", survey.ok());
        facts.put("service", survey.service().text());
        if (survey.isCluster()) {
            facts.put("slots", survey.servedSlots());
        }
        return facts;
    }

    /** @param differences empty if the nodes share nothing */
    private static Map<String, Object> facts(Survey survey, Optional<List<Difference>> differences) {
        Map<String, Object> facts = overview(survey);
        facts.put("nodes", survey.reports().stream().map(NodeFacts::of).toList());
        facts.put("problems", Checkup.all(survey, 0).stream().filter(Finding::isProblem).map(CheckCommand::facts).toList());
        ClusterPromise.of(survey).ifPresent(promise -> facts.put("promise", promise.facts()));
        if (survey.voters().areNamed()) {
            facts.put("voters", survey.voters().facts());
        }
        Survival.of(survey).ifPresent(survival -> facts.put("survives", survival.facts()));
        Blackout.of(survey).ifPresent(blackout -> facts.put("power_cut", blackout.facts()));
        SiteRole.of(survey).ifPresent(role -> facts.put("site", role.facts()));
        differences.ifPresent(found -> facts.put("differences", found.stream().map(difference -> ImmutableMap.of(
                "item", difference.item(), "nodes", difference.nodes().stream().map(Address::toString).toList())).toList()));
        return facts;
    }

    private static String ranges(List<SlotRange> ranges) {
        String shown = ranges.stream().limit(RANGES_SHOWN).map(SlotRange::toString).collect(Collectors.joining(" "));
        return ranges.isEmpty() ? "-" : ranges.size() > RANGES_SHOWN ? shown + " ..." : shown;
    }

    /** A duration in its two largest units: {@code 3d 4h}, {@code 12m 5s}. */
    static String uptime(long seconds) {
        Duration time = Duration.ofSeconds(seconds);
        if (time.toDays() > 0) {
            return time.toDays() + "d " + time.toHoursPart() + "h";
        }
        if (time.toHours() > 0) {
            return time.toHours() + "h " + time.toMinutesPart() + "m";
        }
        return time.toMinutes() > 0 ? time.toMinutes() + "m " + time.toSecondsPart() + "s" : seconds + "s";
    }
}
