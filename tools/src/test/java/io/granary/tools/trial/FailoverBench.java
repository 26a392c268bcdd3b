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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures how clusters of three primaries and three replicas survive faults: another server, Granary, and Granary with the promise. */
@Command(name = "failover", mixinStandardHelpOptions = true, showDefaultValues = true,
        description = "Kills primaries, cuts them off and hands them over while clients write. Prints the median and the worst round.")
public final class FailoverBench implements Callable<Integer> {

    private static final int NODES = 6;
    private static final int REHEARSAL_SECONDS = 180;
    private static final String[] PROMISE = {
        "--cluster-write-quorum", "majority", "--cluster-linearizable-reads", "yes", "--cluster-replica-exclusion", "yes"};

    private record Row(String title, String format) {}

    private static final Row KILLED = new Row("killed: seconds until the shard takes writes", "%.2f");
    private static final Row CUT_OFF = new Row("cut off: seconds until the shard takes writes", "%.2f");
    private static final Row LOST = new Row("cut off: seconds in which it acknowledges writes that are lost", "%.2f");
    private static final Row PLANNED = new Row("planned failover: longest wait of a writer, ms", "%.0f");

    @Option(names = "--rounds", defaultValue = "3", description = "the rounds of each trial")
    private int rounds;

    @Option(names = "--timeout", defaultValue = "5000", paramLabel = "MS", description = "cluster-node-timeout")
    private int timeoutMs;

    @Option(names = "--peer", defaultValue = "valkey-server", paramLabel = "COMMAND", description = "takes redis-server's arguments")
    private String peer = "";

    @Option(names = "--port", defaultValue = "22500", description = "the first of six ports")
    private int port;

    private FailoverBench() {}

    /** {@code -Dgranary.dist} is the distribution to measure. */
    public static void main(String[] arguments) {
        System.exit(new CommandLine(new FailoverBench()).execute(arguments));
    }

    @Override
    public Integer call() throws IOException {
        Program granary = Program.granary(Path.of(System.getProperty("granary.dist"), "bin", "granary-server"));
        Program other = new Program(Path.of(peer).getFileName().toString(), List.of(peer));
        List<Map<Row, List<Double>>> columns = List.of(measure(other), measure(granary), measure(granary, PROMISE));
        System.out.println("| primary | " + other.name() + " | Granary | Granary with the promise |\n|---|---:|---:|---:|");
        for (Row row : List.of(KILLED, CUT_OFF, LOST, PLANNED)) {
            List<String> cells = columns.stream().map(column -> cell(row, column.getOrDefault(row, List.of()))).toList();
            System.out.println("| " + row.title() + " | " + String.join(" | ", cells) + " |");
        }
        return 0;
    }

    /** A network that can be cut hides that a port is closed. So the primaries are killed in a cluster without one. */
    private Map<Row, List<Double>> measure(Program program, String... directives) throws IOException {
        Map<Row, List<Double>> figures = new LinkedHashMap<>();
        List<Program> nodes = Collections.nCopies(NODES, program);
        Path folder = Files.createTempDirectory("granary-failover");
        try {
            try (TrialCluster cluster = TrialCluster.start(nodes, port, folder.resolve("direct"), timeoutMs, directives)) {
                awaitRehearsals(cluster);
                for (int i = 0; i < rounds; i++) {
                    note(figures, PLANNED, Trials.handover(cluster).stallMs());
                }
                for (int i = 0; i < rounds; i++) {
                    note(figures, KILLED, Trials.kill(cluster).outageMs() / 1000);
                }
            }
            try (TrialCluster cluster = TrialCluster.startApart(nodes, port, folder.resolve("apart"), timeoutMs, directives)) {
                for (int i = 0; i < rounds; i++) {
                    Story story = Partitions.tell(cluster, Cut.BOTH_WAYS);
                    note(figures, CUT_OFF, story.tookOverMs() / 1000);
                    note(figures, LOST, story.loss().lost() == 0 ? 0 : story.lastSentMs() / 1000);
                }
            }
        } finally {
            MoreFiles.deleteRecursively(folder, RecursiveDeleteOption.ALLOW_INSECURE);
        }
        return figures;
    }

    private static void awaitRehearsals(TrialCluster cluster) throws IOException {
        for (TrialNode node : cluster.nodes()) {
            boolean ended = Deadline.inSeconds(REHEARSAL_SECONDS).await(() -> !node.ask("INFO", "server").contains("rehearsing:1"));
            TrialCluster.require(ended, node + " still rehearses");
        }
    }

    private static void note(Map<Row, List<Double>> figures, Row row, double figure) {
        figures.computeIfAbsent(row, _ -> new ArrayList<>()).add(figure);
    }

    private static String cell(Row row, List<Double> figures) {
        List<Double> sorted = figures.stream().sorted().toList();
        return String.format(Locale.ROOT, row.format() + " (" + row.format() + ")", sorted.get(sorted.size() / 2), sorted.getLast());
    }
}
