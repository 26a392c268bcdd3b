package io.granary.tools.granary;

import io.granary.slots.Slot;
import io.granary.tools.cluster.Checkup;
import io.granary.tools.cluster.Finding;
import io.granary.tools.cluster.Finding.Kind;
import io.granary.tools.cluster.SiteRole;
import io.granary.tools.cluster.StrayKeys;
import io.granary.tools.cluster.Survey;
import io.granary.tools.cluster.Survival;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code granary check}: lists the problems of a cluster. The exit code is 3 if there are any. */
@Command(name = "check",
        description = {
            "Checks a cluster for problems, for use in scripts.",
            "Reports each node's own diagnosis, nodes that are down, slots with no owner or several owners, and nodes that disagree "
                    + "about the topology. The exit code is 3 if there is a problem."})
final class CheckCommand implements Callable<Integer> {

    private static final int HOT_KEYS_SECONDS_MAX = 3600;
    private static final Set<Kind> REPAIRED = Set.of(Kind.SLOT_UNCOVERED, Kind.SLOT_OWNERS, Kind.SLOT_OPEN, Kind.STRAY_KEYS,
            Kind.VIEW_DIFFERS);

    @Parameters(arity = "0..2", paramLabel = "HOST:PORT", description = ClusterOptions.ANY_SERVER)
    private List<String> node = List.of();

    @Option(names = "--replicas", paramLabel = "N", defaultValue = "0",
            description = "the number of replicas that each primary must have (default: ${DEFAULT-VALUE})")
    private int replicas;

    @Option(names = {"--search-multiple-owners", "--cluster-search-multiple-owners"},
            description = "also look for keys on nodes that do not own their slot; this asks each primary about each slot")
    private boolean strayKeys;

    @Option(names = "--hot-keys", paramLabel = "SECONDS", defaultValue = "0",
            description = "also sample for this long to find hot keys, by CPU time and network traffic")
    private int hotKeysSeconds;

    @Option(names = "--slow-commands", description = "also show the slowest commands in the slow logs of all nodes")
    private boolean slowCommands;

    @Option(names = "--key-memory",
            description = "also scan all keys, and show their memory usage by prefix and by type, and the largest keys")
    private boolean keyMemory;

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    @Override
    public Integer call() throws IOException {
        Usage.require(options.spec(), replicas >= 0, "--replicas must be 0 at least");
        Usage.require(options.spec(), hotKeysSeconds >= 0 && hotKeysSeconds <= HOT_KEYS_SECONDS_MAX,
                "--hot-keys must be in 0.." + HOT_KEYS_SECONDS_MAX);
        Screen screen = options.screen();
        Survey survey = options.withServers(node);
        Usage.require(options.spec(), !strayKeys || survey.isCluster(), "--search-multiple-owners needs a cluster");
        List<Finding> findings = new ArrayList<>(Checkup.all(survey, replicas));
        if (strayKeys) {
            findings.addAll(StrayKeys.in(survey, options.access()).findings());
        }
        Survival.of(survey).flatMap(Survival::warning).ifPresent(findings::add);
        findings.sort(Finding.MOST_URGENT_FIRST);
        boolean ok = findings.stream().noneMatch(Finding::isProblem);
        RunningMoves moves = RunningMoves.in(survey, options.access());
        Map<String, Object> facts = facts(survey, findings);
        facts.put("moves", moves.facts());
        long backup = survey.lastBackup();
        long backupAge = Math.max(0, System.currentTimeMillis() / 1000 - backup);
        if (backup > 0) {
            facts.put("backupAgeSeconds", backupAge);
        }
        Optional<LongestBreak> longestBreak = LongestBreak.of(survey);
        longestBreak.ifPresent(known -> facts.put("breakSeconds", known.seconds()));
        HotKeyReport hotKeys = hotKeysSeconds == 0 ? null : HotKeyReport.measure(survey, options.access(), hotKeysSeconds);
        if (hotKeys != null) {
            facts.put("hotKeys", hotKeys.facts());
        }
        SlowCommandReport slow = slowCommands ? SlowCommandReport.read(survey, options.access()) : null;
        if (slow != null) {
            facts.put("slowCommands", slow.facts());
        }
        KeyMemoryReport memory = keyMemory ? KeyMemoryReport.measure(survey, options.access()) : null;
        if (memory != null) {
            facts.put("keyMemory", memory.facts());
        }
        screen.print(facts);
        screen.sayService(survey);
        survey.service().besides(findings).forEach(screen::say);
        moves.show(screen);
        if (hotKeys != null) {
            hotKeys.show(screen);
        }
        if (slow != null) {
            slow.show(screen);
        }
        if (memory != null) {
            memory.show(screen);
        }
        SiteRole.of(survey).map(StatusCommand::site).ifPresent(screen::say);
        screen.say(verdict(survey.members(), ok, screen));
        if (backup > 0 && findings.stream().noneMatch(finding -> finding.kind() == Kind.BACKUP_OLD)) {
            screen.say("The last backup is " + StatusCommand.uptime(backupAge) + " old");
        }
        longestBreak.map(LongestBreak::text).ifPresent(screen::say);
        // with a primary down, its slots come back when it starts
        if (survey.reachable() && findings.stream().anyMatch(finding -> REPAIRED.contains(finding.kind()))) {
            screen.say(survey.command("fix", "") + " repairs the slots; with --dry-run it only shows its plan");
        }
        return ok ? ExitCode.OK : ExitCode.UNHEALTHY;
    }

    private static String verdict(Survey survey, boolean ok, Screen screen) {
        int primaries = survey.dataPrimaries().size();
        int witnesses = survey.primaries().size() - primaries;
        int answering = survey.answering().size();
        int down = survey.down().size();
        String subject = survey.isCluster() ? "The cluster" : "The server";
        return (ok ? screen.good(subject + " is ok") : screen.inColour(survey.service().level(), subject + " is not ok")) + ": "
                + Table.counted(primaries, "primary", "primaries") + ", "
                + Table.counted(answering - primaries - witnesses, "replica", "replicas") + ", "
                + (witnesses == 0 ? "" : Table.counted(witnesses, "witness", "witnesses") + ", ")
                + (down == 0 ? "" : Table.counted(down, "node", "nodes") + " down, ")
                + (survey.isCluster() ? Table.grouped(survey.servedSlots()) + " of " + Table.grouped(Slot.COUNT) + " slots covered"
                        : Table.counted(survey.keys(), "key", "keys"));
    }

    static Map<String, Object> facts(Survey survey, List<Finding> findings) {
        Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("ok", findings.stream().noneMatch(Finding::isProblem));
        facts.put("service", survey.service().text());
        facts.put("slots", survey.servedSlots());
        facts.put("currentEpoch", survey.answering().stream()
                .mapToLong(report -> report.cluster().number("cluster_current_epoch")).max().orElse(-1));
        SiteRole.of(survey).ifPresent(role -> facts.put("site", role.facts()));
        facts.put("problems", findings.stream().filter(Finding::isProblem).map(CheckCommand::facts).toList());
        facts.put("warnings", findings.stream().filter(finding -> !finding.isProblem()).map(CheckCommand::facts).toList());
        facts.put("nodes", survey.reports().stream().map(NodeFacts::of).toList());
        return facts;
    }

    static Map<String, Object> facts(Finding finding) {
        Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("kind", finding.kind().label());
        facts.put("text", finding.text());
        if (!finding.next().isEmpty()) {
            facts.put("next", finding.next());
        }
        facts.put("nodes", finding.nodes());
        facts.put("slots", NodeFacts.ranges(finding.slots()));
        facts.put("code", finding.code());
        facts.put("effect", finding.effect().label());
        if (finding.sinceMs() > 0) {
            facts.put("since", finding.sinceMs());
        }
        return facts;
    }
}
