package io.granary.tools.granary;

import com.google.common.collect.ImmutableMap;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.ClusterPromise;
import io.granary.tools.cluster.ClusterUnhealthy;
import io.granary.tools.cluster.Failover;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.PromiseSwitch;
import io.granary.tools.cluster.Survey;
import io.granary.tools.upgrade.RestartCommand;
import io.granary.tools.upgrade.RollingUpgrade;
import io.granary.tools.upgrade.VersionCheck;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code granary upgrade}: restarts all nodes with a new version, while clients are served. */
@Command(name = "upgrade",
        description = {
            "Performs a rolling upgrade, restarting one node at a time while the cluster serves clients.",
            "Install the new version on all machines first. In each shard, the command restarts the replicas, fails over, and "
                    + "restarts the former primary. It checks the cluster before each step, stops at the first problem, and explains "
                    + "how to resume."})
final class UpgradeCommand implements Callable<Integer> {

    @Parameters(arity = "0..2", paramLabel = "HOST:PORT", description = ClusterOptions.ANY_NODE)
    private List<String> node = List.of();

    @ArgGroup(multiplicity = "1")
    private Way way = new Way();

    /** The two ways to restart a node. */
    private static final class Way {
        @Option(names = "--run", paramLabel = "COMMAND",
                description = "the shell command that restarts a node. {node} stands for its HOST:PORT, {host} and {port} for the parts")
        private @Nullable String command;
        @Option(names = "--unit", paramLabel = "UNIT",
                description = "the systemd unit of the nodes, as a short form of --run 'ssh {host} sudo systemctl restart UNIT'. The "
                        + "unit of the Debian package is granary. The name may contain {port}")
        private @Nullable String unit;

        RestartCommand restart() {
            return command == null ? RestartCommand.ofUnit(String.valueOf(unit)) : new RestartCommand(command);
        }
    }

    @Option(names = "--since", paramLabel = "TIME", converter = SecondInTime.class,
            description = "resume the upgrade that began at this time, skipping nodes that have restarted since")
    private @Nullable Instant since;

    @Option(names = "--same-version", description = "do a rolling restart: accept nodes that come back with the same build")
    private boolean sameVersion;

    @Option(names = "--to-version", paramLabel = "VERSION",
            description = "the installed version, such as 0.7.0. Use it for every downgrade")
    private @Nullable String version;

    @Option(names = "--ignore-unsaved", description = "restart nodes even if they would lose unsaved settings or users")
    private boolean ignoreUnsaved;

    @Option(names = {"--dry-run", "-n"}, description = "only show the order and the commands")
    private boolean dryRun;

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    /** Whether a node has begun to restart, in this run or in an earlier one. */
    private boolean touched;
    private final List<Map<String, Object>> restarts = new ArrayList<>();
    private final List<Map<String, Object>> failovers = new ArrayList<>();

    @Override
    public Integer call() throws IOException {
        RestartCommand command = way.restart();
        Usage.require(options.spec(), command.namesTheNode(), "the command must contain {node}, {host} or {port}: it restarts one node");
        Usage.require(options.spec(), version == null || version.matches("\\d+\\.\\d+\\.\\d+"),
                "--to-version needs a version such as 0.7.0");
        Survey survey = options.cluster(node).members();
        requireOneCommandEach(survey, command);
        VersionCheck.requireRestartable(survey, version);
        List<Address> seeds = survey.reports().stream().map(NodeReport::address).filter(address -> address.port() != 0).toList();
        Instant begun = since != null ? since : RollingUpgrade.beginning(survey);
        touched = since != null;
        int timeoutMs = options.patientAccess().timeoutMs();
        RollingUpgrade upgrade = new RollingUpgrade(
                seeds, options.access(), timeoutMs, command, begun, new RollingUpgrade.Accepted(sameVersion, ignoreUnsaved), new Steps());
        if (dryRun) {
            show(upgrade.remaining(survey), command);
            return ExitCode.OK;
        }
        tell(new PromiseSwitch(run(upgrade, begun), options.access(), options.deadline(), _ -> { }).settled());
        return ExitCode.OK;
    }

    /** A command without the port would restart the same node twice if two nodes are on one host. */
    private void requireOneCommandEach(Survey survey, RestartCommand command) throws IOException {
        Set<String> lines = new HashSet<>();
        for (NodeReport each : survey.reports()) {
            String line = command.lineFor(each.address());
            Usage.require(options.spec(), lines.add(line),
                    "several nodes have the same command, so it must contain {node} or {port}: " + line);
        }
    }

    private Survey run(RollingUpgrade upgrade, Instant begun) throws IOException {
        String next = "to continue, repeat the command with --since " + begun;
        Thread advice = Thread.ofPlatform().unstarted(() -> options.screen().warn("granary: interrupted; " + next));
        Runtime.getRuntime().addShutdownHook(advice);
        try {
            if (since != null) {
                upgrade.startStoppedNode();
            }
            return upgrade.run();
        } catch (IOException failure) {
            String reason = failure.getMessage() + ". " + (touched ? "Then " + next : "No node was restarted");
            throw failure instanceof ClusterUnhealthy ? new ClusterUnhealthy(reason) : new IOException(reason, failure);
        } finally {
            Runtime.getRuntime().removeShutdownHook(advice);
        }
    }

    private void show(List<NodeReport> nodes, RestartCommand command) throws IOException {
        Table table = new Table("node", "role", "version", "command");
        List<Map<String, Object>> facts = new ArrayList<>();
        for (NodeReport each : nodes) {
            String line = command.lineFor(each.address());
            table.row(each.address().toString(), each.role(), each.build(), line);
            facts.add(ImmutableMap.of(
                    "node", each.address().toString(), "role", each.self().role(), "version", each.version(), "command", line));
        }
        options.screen().print(table);
        options.screen().print(ImmutableMap.of("ok", true, "steps", facts));
    }

    private void tell(Survey survey) {
        Screen screen = options.screen();
        NodeReport any = survey.reports().getFirst();
        screen.say(screen.good("The upgrade is complete") + ": " + Table.counted(survey.reports().size(), "node runs", "nodes run") + " "
                + any.build());
        ClusterPromise.of(survey).ifPresent(screen::say);
        screen.print(ImmutableMap.of(
                "ok", true, "version", any.version(), "build", any.build(), "restarts", restarts, "failovers", failovers));
    }

    /** Tells of each step when it is done. */
    private final class Steps implements RollingUpgrade.News {

        @Override
        public void restarting(NodeReport each) {
            touched = true;
            options.screen().say("Restarting " + each.address() + " (" + each.role() + ", " + each.build() + ")");
        }

        @Override
        public void restarted(NodeReport before, NodeReport after, double seconds) {
            options.screen().say(
                    String.format(Locale.ROOT, "%s runs %s, and is in sync after %.1f s", after.address(), after.build(), seconds));
            restarts.add(ImmutableMap.of(
                    "node", after.address().toString(),
                    "formerVersion", before.version(),
                    "version", after.version(),
                    "formerBuild", before.build(),
                    "build", after.build(),
                    "seconds", seconds));
        }

        @Override
        public void waiting(String reason) {
            options.screen().say(reason);
        }

        @Override
        public void tookOver(Failover.Outcome outcome) {
            options.screen().say(String.format(Locale.ROOT, "%s is primary in place of %s (%.2f s)", outcome.successor().address(),
                    outcome.former().address(), outcome.seconds()));
            failovers.add(ImmutableMap.of("node", outcome.successor().address().toString(), "former", outcome.former().address().toString(),
                    "seconds", outcome.seconds()));
        }
    }
}
