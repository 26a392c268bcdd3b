package io.granary.tools.trial;

import io.granary.slots.Slot;
import io.granary.tools.client.SilentReplica;
import io.granary.tools.cluster.Deadline;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.ToDoubleFunction;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Measures the costs of replicas: the memory of a full sync under load, the lag, and the throughput of a primary with and without a
 * replica. It compares Granary with another server.
 */
@Command(name = "replication", description = "Measures full syncs and the cost of a replica, and prints a table.",
        mixinStandardHelpOptions = true)
public final class ReplicationBench implements Runnable {

    private static final int VALUE_BYTES = 64;
    private static final int CLIENTS = 50;
    private static final int PIPELINE = 16;
    private static final int WARM_SECONDS = 5;
    private static final int SYNC_SECONDS = 300;
    private static final int BENCHMARK_SECONDS = 300;
    private static final int LAG_WRITES = 5000;
    private static final long SAMPLE_NANOS = 100_000_000;

    /** Runs a program with the normal priority, whatever the priority of this process is. */
    private static final List<String> ORDINARY = List.of("chrt", "-o", "0");

    /**
     * Lowers the priority of programs that would run on another machine in production, so that they take less processor time
     * from the primary.
     */
    private static final List<String> BEHIND = List.of("chrt", "-o", "0", "nice", "-n", "5");

    private static final List<String> ON_THE_FIRST_CORE = List.of("chrt", "-o", "0", "taskset", "-c", "0");

    @Option(names = "--rounds", defaultValue = "3", description = "the number of rounds of each measure (default: ${DEFAULT-VALUE})")
    private int rounds;

    @Option(names = "--keys", defaultValue = "4000000", description = "the number of keys in a full sync (default: ${DEFAULT-VALUE})")
    private int keys;

    @Option(names = "--operations", defaultValue = "3000000",
            description = "the number of operations in a round of throughput (default: ${DEFAULT-VALUE})")
    private int operations;

    @Option(names = "--measures", split = ",", defaultValue = "memory,lag,throughput",
            description = "the measures to take (default: ${DEFAULT-VALUE}): the memory of a full sync; how late a read on"
                    + " a replica finds a write; the throughput of SET with and without a replica")
    private List<String> measures;

    @Option(names = "--cluster", description = "measure the lag in cluster mode, in which Granary has an event loop for each core")
    private boolean cluster;

    @Option(names = "--port", defaultValue = "22510", description = "the first of four ports (default: ${DEFAULT-VALUE})")
    private int port;

    @Mixin
    private final Contestants contestants = new Contestants();

    private final PrintStream out = System.out;
    private Path folder;

    private ReplicationBench() {}

    /** Runs the benchmark. {@code -Dgranary.dist} is the distribution to test. */
    public static void main(String[] arguments) {
        System.exit(new CommandLine(new ReplicationBench()).execute(arguments));
    }

    private enum Contender { PEER, GRANARY }

    private Program program(Contender contender) {
        return contender == Contender.PEER ? contestants.peer() : contestants.granary();
    }

    /** Operations per second, and the primary's processor time for each. */
    private record Throughput(double rate, double cpuNanos) {}

    @Override
    public void run() {
        try {
            folder = Files.createTempDirectory("granary-replication");
            try {
                out.println("| measure | " + contestants.peer().name() + " | granary | ratio | goal |");
                out.println("|---|---:|---:|---:|---:|");
                if (measures.contains("memory")) {
                    memories();
                }
                if (measures.contains("lag")) {
                    lags();
                }
                if (measures.contains("throughput")) {
                    throughputs();
                }
            } finally {
                FailoverBench.remove(folder);
            }
        } catch (IOException failure) {
            out.println("failed: " + failure.getMessage());
        }
    }

    // ---- nodes

    private TrialNode node(Contender contender, int number, List<String> priority, String... directives)
            throws IOException {
        List<String> words = new ArrayList<>(priority);
        words.addAll(program(contender).words());
        List<String> all = new ArrayList<>(List.of("--save", "", "--appendonly", "no", "--repl-diskless-sync-delay", "0"));
        all.addAll(List.of(directives));
        int own = port + 2 * contender.ordinal() + number;
        TrialNode node = new TrialNode(
                new Program(program(contender).name(), words), own, folder.resolve(Integer.toString(own)), all);
        begin(node);
        return node;
    }

    /** Starts a node. If it does not answer, the process is stopped. */
    private static void begin(TrialNode node) throws IOException {
        node.start();
        if (!Deadline.inSeconds(SYNC_SECONDS).await(node::answers)) {
            node.kill();
            throw new IOException(node + " does not answer; " + node.lastWords());
        }
    }

    // ---- full sync

    private void memories() throws IOException {
        Map<Contender, List<Double>> memory = new EnumMap<>(Contender.class);
        for (int i = 0; i < rounds; i++) {
            for (Contender contender : Contender.values()) {
                add(memory, contender, extraMemory(contender));
            }
        }
        row("extra memory of the primary during a full sync, %", memory, Double::doubleValue, "%.1f", "< 10");
    }

    private static <T> void add(Map<Contender, List<T>> all, Contender contender, T round) {
        all.computeIfAbsent(contender, _ -> new ArrayList<>()).add(round);
    }

    /** The additional memory of a primary under load during a full sync, in percent. */
    private double extraMemory(Contender contender) throws IOException {
        List<TrialNode> nodes = new ArrayList<>();
        try {
            nodes.add(node(contender, 0, ORDINARY));
            nodes.add(node(contender, 1, BEHIND));
            TrialNode primary = nodes.getFirst();
            PacedLoad.fill(primary, keys, VALUE_BYTES);
            try (PacedLoad load = new PacedLoad(primary, keys, VALUE_BYTES)) {
                LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(WARM_SECONDS));
                long before = Processes.memory(primary.pid());
                long[] most = {before};
                follow(nodes.getLast(), primary, () -> most[0] = Math.max(most[0], Processes.memory(primary.pid())));
                load.end();
                return 100.0 * (most[0] - before) / before;
            }
        } finally {
            nodes.forEach(TrialNode::kill);
        }
    }

    /** Makes a node a replica of a primary, and returns when it is in sync. Runs an action repeatedly meanwhile. */
    private static void follow(TrialNode replica, TrialNode primary, Runnable sample) throws IOException {
        replica.ask("REPLICAOF", primary.address().host(), primary.address().port());
        Deadline deadline = Deadline.inSeconds(SYNC_SECONDS);
        while (!isUp(replica)) {
            sample.run();
            TrialCluster.require(!deadline.passed(), replica + " does not get in step; " + replica.lastWords());
            LockSupport.parkNanos(SAMPLE_NANOS);
        }
    }

    private static boolean isUp(TrialNode replica) {
        try {
            return replica.info("replication").text("master_link_status").equals("up");
        } catch (IOException _) {
            return false;   // the replica is loading
        }
    }

    // ---- lag: one client that writes, and reads from the replica

    private void lags() throws IOException {
        Map<Contender, List<ReplicationLag>> lags = new EnumMap<>(Contender.class);
        for (int i = 0; i < rounds; i++) {
            for (Contender contender : Contender.values()) {
                List<TrialNode> nodes = new ArrayList<>();
                try {
                    String mode = cluster ? "yes" : "no";
                    nodes.add(node(contender, 0, ORDINARY, "--cluster-enabled", mode));
                    nodes.add(node(contender, 1, ORDINARY, "--cluster-enabled", mode));
                    if (cluster) {
                        join(nodes.getLast(), nodes.getFirst());
                    } else {
                        follow(nodes.getLast(), nodes.getFirst(), () -> { });
                    }
                    add(lags, contender, ReplicationLag.measure(nodes.getFirst(), nodes.getLast(), LAG_WRITES));
                } finally {
                    nodes.forEach(TrialNode::kill);
                    for (TrialNode node : nodes) {
                        FailoverBench.remove(node.folder());   // the next nodes are not in this cluster
                    }
                }
            }
        }
        row("a read on the replica right after a write is stale, %", lags, ReplicationLag::stale, "%.1f", "");
        row("from the acknowledgement until a read finds the write, ms", lags, ReplicationLag::medianMs, "%.3f", "");
        row("its 99th percentile, ms", lags, ReplicationLag::p99Ms, "%.3f", "");
    }

    /** Makes a cluster of two nodes, and returns when the replica is in sync. */
    private static void join(TrialNode replica, TrialNode primary) throws IOException {
        primary.ask("CLUSTER", "ADDSLOTSRANGE", 0, Slot.COUNT - 1);
        replica.ask("CLUSTER", "MEET", primary.address().host(), primary.address().port());
        String id = primary.ask("CLUSTER", "MYID");
        TrialCluster.require(Deadline.inSeconds(SYNC_SECONDS).await(() -> knows(replica, id)), replica + " does not know " + primary);
        replica.ask("CLUSTER", "REPLICATE", id);
        TrialCluster.require(Deadline.inSeconds(SYNC_SECONDS).await(() -> isUp(replica)), replica + " does not get in step");
        for (TrialNode node : List.of(primary, replica)) {
            TrialCluster.require(
                    Deadline.inSeconds(SYNC_SECONDS).await(() -> node.ask("CLUSTER", "INFO").contains("cluster_state:ok")),
                    node + " has no working cluster");
        }
    }

    private static boolean knows(TrialNode node, String id) throws IOException {
        return node.ask("CLUSTER", "NODES").lines().anyMatch(line -> line.startsWith(id) && !line.contains("handshake"));
    }

    // ---- throughput: the primary alone on the first core, all else on the second

    private void throughputs() throws IOException {
        Map<Contender, List<Throughput>> alone = new EnumMap<>(Contender.class);
        Map<Contender, List<Throughput>> followed = new EnumMap<>(Contender.class);
        Map<Contender, TrialNode> primaries = new EnumMap<>(Contender.class);
        // The replica runs in this process. With normal priority, this process leaves redis-benchmark enough of the second core.
        String here = Long.toString(ProcessHandle.current().pid());
        Processes.run(BENCHMARK_SECONDS, "chrt", "-a", "-o", "-p", "0", here);
        Processes.run(BENCHMARK_SECONDS, "taskset", "-a", "-c", "-p", "1", here);
        try {
            for (Contender contender : Contender.values()) {
                primaries.put(contender, node(contender, 0, ON_THE_FIRST_CORE, "--repl-backlog-ttl", "1"));
                throughput(primaries.get(contender));
            }
            for (int i = 0; i < rounds; i++) {
                for (Contender contender : Contender.values()) {
                    TrialNode primary = primaries.get(contender);
                    alone.computeIfAbsent(contender, _ -> new ArrayList<>()).add(throughput(primary));
                    try (SilentReplica _ = SilentReplica.attach(primary.address())) {
                        throughput(primary);   // code that is compiled and data that are copied right after a full sync are not
                                               // a cost of the ongoing replication
                        followed.computeIfAbsent(contender, _ -> new ArrayList<>()).add(throughput(primary));
                    }
                    TrialCluster.require(Deadline.inSeconds(SYNC_SECONDS).await(() ->
                            primary.info("replication").number("repl_backlog_active") == 0), primary + " keeps its backlog");
                }
            }
        } finally {
            primaries.values().forEach(TrialNode::kill);
        }
        row("SET, pipeline 16, alone, operations/s", alone, Throughput::rate, "%.0f", "");
        row("the same with a replica", followed, Throughput::rate, "%.0f", "");
        row("cost of the replica, %", costs(alone, followed, Throughput::rate), each -> 100 - 100 * each, "%.1f", "< 15");
        row("SET, alone, CPU ns/operation", alone, Throughput::cpuNanos, "%.0f", "");
        row("the same with a replica", followed, Throughput::cpuNanos, "%.0f", "");
    }

    /** The ratio of the two values, for each round. */
    private static Map<Contender, List<Double>> costs(Map<Contender, List<Throughput>> first,
            Map<Contender, List<Throughput>> second, ToDoubleFunction<Throughput> figure) {
        Map<Contender, List<Double>> ratios = new EnumMap<>(Contender.class);
        first.forEach((contender, rounds) -> {
            List<Double> each = new ArrayList<>();
            for (int i = 0; i < rounds.size(); i++) {
                each.add(figure.applyAsDouble(second.get(contender).get(i)) / figure.applyAsDouble(rounds.get(i)));
            }
            ratios.put(contender, each);
        });
        return ratios;
    }

    private Throughput throughput(TrialNode primary) throws IOException {
        double cpuBefore = Processes.cpuSeconds(primary.pid());
        String printed = Processes.output(BENCHMARK_SECONDS, folder, "chrt", "-o", "0", "taskset", "-c", "1",
                "redis-benchmark", "-p", Integer.toString(primary.address().port()), "-t", "set", "-P",
                Integer.toString(PIPELINE), "-n", Integer.toString(operations), "-c", Integer.toString(CLIENTS),
                "-d", Integer.toString(VALUE_BYTES), "-r",
                "1000000", "--csv");
        String rate = printed.lines().filter(line -> line.startsWith("\"SET\"")).findFirst()
                .orElseThrow(() -> new IOException("redis-benchmark says: " + printed)).split("\"")[3];
        double cpuSeconds = Processes.cpuSeconds(primary.pid()) - cpuBefore;
        return new Throughput(Double.parseDouble(rate), cpuSeconds * 1e9 / operations);
    }

    // ---- the table

    private <T> void row(String measure, Map<Contender, List<T>> all, ToDoubleFunction<T> figure, String format, String goal) {
        double peer = median(all.get(Contender.PEER), figure);
        double ours = median(all.get(Contender.GRANARY), figure);
        out.printf(Locale.ROOT, "| %s | " + format + " | " + format + " | %.2f | %s |%n", measure, peer, ours, ours / peer, goal);
    }

    private static <T> double median(List<T> rounds, ToDoubleFunction<T> figure) {
        double[] sorted = rounds.stream().mapToDouble(figure).toArray();
        Arrays.sort(sorted);
        return sorted[sorted.length / 2];
    }
}
