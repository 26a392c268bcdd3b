package io.granary.tools.trial;

import io.granary.tools.trial.SingleClient.Latency;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Measures the latency of one client with six nodes: after a start and after a failover, when the JVM has compiled little code,
 * and later, when the nodes are warm.
 */
@Command(name = "start", description = "Measures the first requests to new primaries, and prints a table.",
        mixinStandardHelpOptions = true)
public final class StartBench implements Runnable {

    private static final int NODES = 6;
    private static final int VALUE_BYTES = 64;
    private static final int NODE_TIMEOUT_MS = 15_000;

    private static final String AFTER_START = "after a start";
    private static final String WARM = "warm";
    private static final String AFTER_FAILOVER = "after a failover of all shards";

    @Mixin
    private final Contestants contestants = new Contestants();

    @Option(names = "--rounds", defaultValue = "3", description = "the number of clusters of each program (default: ${DEFAULT-VALUE})")
    private int rounds;

    @Option(names = "--requests", defaultValue = "10000", description = "the number of requests at each moment (default: ${DEFAULT-VALUE})")
    private int requests;

    @Option(names = "--warm-after", defaultValue = "300000",
            description = "the number of requests after which a node counts as warm (default: ${DEFAULT-VALUE})")
    private int warmAfter;

    @Option(names = "--port", defaultValue = "22140", description = "the first of six ports (default: ${DEFAULT-VALUE})")
    private int port;

    private final PrintStream out = System.out;

    private StartBench() {}

    /** Runs the benchmark. {@code -Dgranary.dist} is the distribution to test. */
    public static void main(String[] arguments) {
        System.exit(new CommandLine(new StartBench()).execute(arguments));
    }

    @Override
    public void run() {
        Map<Program, Map<String, List<Latency>>> all = new LinkedHashMap<>();
        try {
            measure(contestants.peer(), new LinkedHashMap<>());   // the code of this process must be compiled first, too
            for (int i = 0; i < rounds; i++) {
                for (Program program : List.of(contestants.peer(), contestants.granary())) {
                    if (contestants.include(program)) {
                        measure(program, all.computeIfAbsent(program, _ -> new LinkedHashMap<>()));
                    }
                }
            }
        } catch (IOException failure) {
            out.println("failed: " + failure.getMessage());
        }
        out.println("| SET by one client | server | requests/s | median, ms | 99th percentile, ms |");
        out.println("|---|---|---:|---:|---:|");
        for (String moment : List.of(AFTER_START, WARM, AFTER_FAILOVER)) {
            all.forEach((program, moments) -> {
                if (moments.containsKey(moment)) {
                    print(moment, program, moments.get(moment));
                }
            });
        }
    }

    private void print(String moment, Program program, List<Latency> rounds) {
        out.printf(Locale.ROOT, "| %s | %s | %.0f | %.3f | %.2f |%n", moment, program.name(), median(rounds, Latency::perSecond),
                median(rounds, Latency::medianMs), median(rounds, Latency::p99Ms));
    }

    private static double median(List<Latency> rounds, ToDoubleFunction<Latency> figure) {
        double[] sorted = rounds.stream().mapToDouble(figure).toArray();
        Arrays.sort(sorted);
        return sorted[sorted.length / 2];
    }

    private void measure(Program program, Map<String, List<Latency>> moments) throws IOException {
        Path folder = Files.createTempDirectory("granary-start");
        try (TrialCluster cluster = TrialCluster.start(Collections.nCopies(NODES, program), port, folder, NODE_TIMEOUT_MS)) {
            TrialNode first = cluster.nodes().getFirst();
            try (SingleClient client = new SingleClient(first, VALUE_BYTES)) {
                note(moments, AFTER_START, client.send(requests));
                client.send(warmAfter);
                note(moments, WARM, client.send(requests));
            }
            note(moments, AFTER_FAILOVER, failOverAndSend(cluster));
        } finally {
            FailoverBench.remove(folder);
        }
    }

    private Latency failOverAndSend(TrialCluster cluster) throws IOException {
        for (TrialNode primary : cluster.primaries()) {
            Trials.handOver(cluster.replicaOf(primary));
        }
        cluster.awaitSettled();
        try (SingleClient client = new SingleClient(cluster.nodes().getFirst(), VALUE_BYTES)) {
            return client.send(requests);
        }
    }

    private static void note(Map<String, List<Latency>> moments, String moment, Latency latency) {
        moments.computeIfAbsent(moment, _ -> new ArrayList<>()).add(latency);
    }
}
