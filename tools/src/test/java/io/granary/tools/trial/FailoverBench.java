package io.granary.tools.trial;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.trial.Partitions.Cut;
import io.granary.tools.trial.Partitions.Story;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures how three shards, and one shard with Sentinels, survive faults: another server, Granary as a cache, and with its defaults. */
@Command(name = "failover", mixinStandardHelpOptions = true, showDefaultValues = true,
        description = "Kills primaries, cuts them off and hands them over while clients write. Prints the median and the worst round.")
public final class FailoverBench implements Callable<Integer> {

    private static final int NODES = 6;
    private static final int REHEARSAL_SECONDS = 180;

    private enum Trial { KILLED, CUT, PLANNED, SENTINEL_KILLED, SENTINEL_CUT, JOBS }

    private enum Row {
        KILLED("killed: failover time, s", "%.2f"),
        CUT_OFF("partitioned: failover time, s", "%.2f"),
        LOST("partitioned: window of lost writes, s", "%.2f"),
        PLANNED("planned failover: maximum write latency, ms", "%,.0f"),
        ONE_KILLED("one shard with Sentinels, killed: failover time, s", "%.2f"),
        ONE_KILLED_LOST("one shard with Sentinels, killed: lost writes", "%,.0f"),
        ONE_CUT_OFF("one shard with Sentinels, partitioned: failover time, s", "%.2f"),
        ONE_CUT_OFF_LOST("one shard with Sentinels, partitioned: lost writes", "%,.0f"),
        PAUSE_LOST("both replicas pause: lost jobs", "%,.0f"),
        PAUSE_REPEATED("both replicas pause: repeated jobs", "%,.0f"),
        KILL_LOST("killed: lost jobs", "%,.0f"),
        KILL_REPEATED("killed: repeated jobs", "%,.0f"),
        LAG_LOST("killed, replicas 50 ms behind: lost jobs", "%,.0f"),
        LAG_REPEATED("killed, replicas 50 ms behind: repeated jobs", "%,.0f");

        private final String title;
        private final String format;

        Row(String title, String format) {
            this.title = title;
            this.format = format;
        }
    }

    /** A column of the table. */
    private record Column(Program program, boolean granary, boolean promise, Map<Row, List<Double>> figures) {

        Column(Program program, boolean granary, boolean promise) {
            this(program, granary, promise, new EnumMap<>(Row.class));
        }

        List<String> directives() {
            // the trials turn the files off
            return !granary ? List.of() : promise ? List.of("--appendonly", "yes") : List.of("--cluster-promise", "off");
        }

        void note(Row row, double figure) {
            figures.computeIfAbsent(row, _ -> new ArrayList<>()).add(figure);
        }

        String cell(Row row) {
            List<Double> sorted = figures.getOrDefault(row, List.of()).stream().sorted().toList();
            return String.format(Locale.ROOT, row.format + " (" + row.format + ")", sorted.get(sorted.size() / 2), sorted.getLast());
        }
    }

    @Option(names = "--only", split = ",", paramLabel = "TRIAL", description = "the trials to run")
    private List<Trial> trials = List.of(Trial.values());

    @Option(names = "--rounds", defaultValue = "3", description = "the rounds of each trial")
    private int rounds;

    @Option(names = "--timeout", defaultValue = "5000", paramLabel = "MS", description = "cluster-node-timeout and down-after-milliseconds")
    private int timeoutMs;

    @Option(names = "--peer", defaultValue = "valkey-server", paramLabel = "COMMAND", description = "takes redis-server's arguments")
    private String peer = "";

    @Option(names = "--port", defaultValue = "22500", description = "the first of nine ports")
    private int port;

    private FailoverBench() {}

    /** {@code -Dgranary.dist} is the distribution to measure. */
    public static void main(String[] arguments) {
        System.exit(new CommandLine(new FailoverBench()).setCaseInsensitiveEnumValuesAllowed(true).execute(arguments));
    }

    @Override
    public Integer call() throws IOException {
        Program granary = Program.granary(Path.of(System.getProperty("granary.dist"), "bin", "granary-server"));
        Program other = new Program(Path.of(peer).getFileName().toString(), List.of(peer));
        List<Column> columns = List.of(new Column(other, false, false), new Column(granary, true, false), new Column(granary, true, true));
        for (Column column : columns) {
            Path folder = Files.createTempDirectory("granary-failover");
            try {
                measureThreeShards(column, folder);
                if (trials.contains(Trial.SENTINEL_KILLED)) {
                    measureOneShard(column, folder.resolve("one-direct"), false);
                }
                if (trials.contains(Trial.SENTINEL_CUT)) {
                    measureOneShard(column, folder.resolve("one-apart"), true);
                }
                if (trials.contains(Trial.JOBS)) {
                    measureJobs(column, folder.resolve("jobs"));
                }
            } finally {
                MoreFiles.deleteRecursively(folder, RecursiveDeleteOption.ALLOW_INSECURE);
            }
        }
        System.out.println("| primary | " + other.name() + " | Granary without the promise | Granary |\n|---|---:|---:|---:|");
        for (Row row : columns.getFirst().figures().keySet()) {
            List<String> cells = columns.stream().map(column -> column.cell(row)).toList();
            System.out.println("| " + row.title + " | " + String.join(" | ", cells) + " |");
        }
        return 0;
    }

    /** A network that can be cut hides that a port is closed. So the primaries are killed in a cluster without one. */
    private void measureThreeShards(Column column, Path folder) throws IOException {
        List<Program> nodes = Collections.nCopies(NODES, column.program());
        String[] directives = column.directives().toArray(String[]::new);
        if (trials.contains(Trial.PLANNED) || trials.contains(Trial.KILLED)) {
            try (TrialCluster cluster = TrialCluster.start(nodes, port, folder.resolve("direct"), timeoutMs, directives)) {
                awaitRehearsals(cluster.nodes());
                for (int i = 0; i < rounds && trials.contains(Trial.PLANNED); i++) {
                    column.note(Row.PLANNED, Trials.handover(cluster).stallMs());
                }
                for (int i = 0; i < rounds && trials.contains(Trial.KILLED); i++) {
                    column.note(Row.KILLED, Trials.kill(cluster).outageMs() / 1000);
                }
            }
        }
        if (trials.contains(Trial.CUT)) {
            try (TrialCluster cluster = TrialCluster.startApart(nodes, port, folder.resolve("apart"), timeoutMs, directives)) {
                for (int i = 0; i < rounds; i++) {
                    Story story = Partitions.tell(cluster, Cut.BOTH_WAYS);
                    column.note(Row.CUT_OFF, story.tookOverMs() / 1000);
                    column.note(Row.LOST, story.loss().lost() == 0 ? 0 : story.lastSentMs() / 1000);
                }
            }
        }
    }

    private void measureOneShard(Column column, Path folder, boolean cut) throws IOException {
        try (WatchedServer server = new WatchedServer(port, folder, timeoutMs, cut)) {
            start(server, column, column.directives());
            for (int i = 0; i < rounds; i++) {
                SentinelTrials.Outage outage = cut ? SentinelTrials.cutOff(server) : SentinelTrials.kill(server);
                column.note(cut ? Row.ONE_CUT_OFF : Row.ONE_KILLED, outage.seconds());
                column.note(cut ? Row.ONE_CUT_OFF_LOST : Row.ONE_KILLED_LOST, (double) outage.lostWrites());
            }
        }
    }

    /** The column with strong consistency also gets the default persistence. */
    private void measureJobs(Column column, Path folder) throws IOException {
        record Rows(ShardEvent event, Row lost, Row repeated) {}
        List<Rows> table = List.of(new Rows(ShardEvent.PAUSE_OTHERS, Row.PAUSE_LOST, Row.PAUSE_REPEATED),
                new Rows(ShardEvent.KILL, Row.KILL_LOST, Row.KILL_REPEATED),
                new Rows(ShardEvent.KILL_AHEAD_OF_OTHERS, Row.LAG_LOST, Row.LAG_REPEATED));
        try (WatchedServer server = new WatchedServer(port, folder, timeoutMs, false); JobOracle oracle = new JobOracle(server)) {
            start(server, column, column.promise() ? JobOracle.DIRECTIVES : column.directives());
            oracle.start(folder, null, JobFramework.SIDEKIQ);
            for (int i = 0; i < rounds; i++) {
                for (Rows rows : table) {
                    FrameworkQueue.Outcome outcome = oracle.observe(() -> rows.event().strike(server, 0)).get(JobFramework.SIDEKIQ);
                    column.note(rows.lost(), outcome.lost());
                    column.note(rows.repeated(), outcome.repeated());
                }
            }
        }
    }

    private static void start(WatchedServer server, Column column, List<String> directives) throws IOException {
        if (column.granary()) {
            server.startWithVoters(column.program(), directives.toArray(String[]::new));
        } else {
            server.startWithSentinels(column.program());
        }
        awaitRehearsals(server.nodes());
    }

    private static void awaitRehearsals(List<TrialNode> nodes) throws IOException {
        for (TrialNode node : nodes) {
            boolean ended = Deadline.inSeconds(REHEARSAL_SECONDS).await(() -> !node.ask("INFO", "server").contains("rehearsing:1"));
            TrialCluster.require(ended, node + " still rehearses");
        }
    }
}
