package io.granary.tools.trial;

import io.granary.resp.Frame;
import io.granary.resp.RequestEncoder;
import io.granary.slots.Slot;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.Replies;
import io.granary.tools.cluster.Deadline;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Measures moves of slots full of small keys between two nodes while clients write to these slots. The slots move with CLUSTER
 * MIGRATESLOTS if the server supports it, otherwise with {@code redis-cli --cluster reshard}.
 */
@Command(name = "move", description = "Moves slots under a checked load, and prints a table.",
        mixinStandardHelpOptions = true)
public final class MoveBench implements Runnable {

    private static final int VALUE_BYTES = 64;
    private static final int SLOTS = 4096;
    private static final int BATCH = 500;
    private static final int FILL_TIMEOUT_MS = 30_000;
    private static final int MOVE_SECONDS = 600;
    private static final int CLIENTS = 4;
    private static final int KEYS_EACH = 2000;
    private static final long POLL_NANOS = 10_000_000;

    @Option(names = "--keys", defaultValue = "1000000", description = "the number of keys that move (default: ${DEFAULT-VALUE})")
    private int keys;

    @Option(names = "--rounds", defaultValue = "5", description = "the number of moves, there and back (default: ${DEFAULT-VALUE})")
    private int rounds;

    @Option(names = "--port", defaultValue = "22130", description = "the first of four ports (default: ${DEFAULT-VALUE})")
    private int port;

    @Option(names = "--calm-seconds", defaultValue = "3",
            description = "seconds of load before and after each move (default: ${DEFAULT-VALUE})")
    private int calmSeconds;

    @Mixin
    private final Contestants contestants = new Contestants();

    private final PrintStream out = System.out;

    private MoveBench() {}

    /** Runs the benchmark. {@code -Dgranary.dist} is the distribution to test. */
    public static void main(String[] arguments) {
        System.exit(new CommandLine(new MoveBench()).execute(arguments));
    }

    /**
     * The duration of a move, its cost for the clients, and the processor time that the host took from this machine meanwhile.
     *
     * @param pauseMs how long the source delayed writes to the slots; NaN if it does not report this
     */
    private record Move(
            double seconds, double calmRate, double rate, double pauseMs, double longestMs, double stolenMs) {}

    @Override
    public void run() {
        out.printf(Locale.ROOT, "%d keys of 64 bytes in %d slots; %d clients write to these slots meanwhile%n%n",
                keys, SLOTS, CLIENTS);
        out.println("| program | move | seconds | clients' writes/s at rest | during | ratio | writes paused, ms"
                + " | longest write, ms | taken by the host, ms |");
        out.println("|---|---:|---:|---:|---:|---:|---:|---:|---:|");
        Program peer = contestants.peer();
        Program granary = contestants.granary();
        try {
            double[] others = contestants.include(peer) ? measure(peer, port) : new double[0];
            double[] ours = contestants.include(granary) ? measure(granary, port + 2) : new double[0];
            if (others.length > 0 && ours.length > 0) {
                out.printf(Locale.ROOT, "%nThe first move of %s takes %.2f times as long as Granary's, the median of the later "
                        + "ones %.2f.%n",
                        peer.name(), others[0] / ours[0], medianOfLater(others) / medianOfLater(ours));
            }
        } catch (IOException failure) {
            out.println("failed: " + failure);
        }
    }

    /**
     * The median of all values except the first, because a JVM compiles much code during the first move. A single value is its
     * own median.
     */
    private static double medianOfLater(double[] seconds) {
        double[] later = Arrays.copyOfRange(seconds, Math.min(1, seconds.length - 1), seconds.length);
        Arrays.sort(later);
        return later[later.length / 2];
    }

    /** The duration of each move in seconds. */
    private double[] measure(Program program, int firstPort) throws IOException {
        Path folder = Files.createTempDirectory("granary-move");
        TrialNode one = new TrialNode(program, firstPort, folder.resolve("one"), directives());
        TrialNode other = new TrialNode(program, firstPort + 1, folder.resolve("other"), directives());
        try {
            form(one, other);
            fill(one);
            boolean reshards = !movesSlotsItself(one);
            double[] seconds = new double[reshards ? 1 : rounds];
            for (int i = 0; i < seconds.length; i++) {
                TrialNode from = i % 2 == 0 ? one : other;
                Move move = move(from, from == one ? other : one, reshards);
                seconds[i] = move.seconds();
                out.printf(Locale.ROOT, "| %s | %d | %.2f | %.0f | %.0f | %.2f | %.1f | %.0f | %.0f |%n",
                        program.name(), i + 1, move.seconds(), move.calmRate(), move.rate(),
                        move.rate() / move.calmRate(), move.pauseMs(), move.longestMs(), move.stolenMs());
            }
            return seconds;
        } finally {
            one.kill();
            other.kill();
            FailoverBench.remove(folder);
        }
    }

    private static List<String> directives() {
        return List.of("--cluster-enabled", "yes", "--save", "", "--appendonly", "no", "--cluster-node-timeout", "15000");
    }

    private static void form(TrialNode one, TrialNode other) throws IOException {
        one.start();
        other.start();
        Deadline deadline = Deadline.inSeconds(60);
        TrialCluster.require(deadline.await(() -> one.answers() && other.answers()), "the nodes do not start");
        one.ask("CLUSTER", "SET-CONFIG-EPOCH", 1);
        other.ask("CLUSTER", "SET-CONFIG-EPOCH", 2);
        one.ask("CLUSTER", "ADDSLOTSRANGE", 0, 8191);
        other.ask("CLUSTER", "ADDSLOTSRANGE", 8192, Slot.COUNT - 1);
        one.ask("CLUSTER", "MEET", other.address().host(), other.address().port());
        for (TrialNode node : List.of(one, other)) {
            TrialCluster.require(
                    deadline.await(() -> node.ask("CLUSTER", "INFO").contains("cluster_state:ok")), "no cluster");
        }
    }

    /** Writes keys whose names hash to the first slots. */
    private void fill(TrialNode node) throws IOException {
        String value = "x".repeat(VALUE_BYTES);
        int number = 0;
        try (Socket socket = new Socket(node.address().host(), node.address().port())) {
            socket.setSoTimeout(FILL_TIMEOUT_MS);
            for (int i = 0; i < keys; i += BATCH) {
                ByteArrayOutputStream batch = new ByteArrayOutputStream();
                int count = 0;
                while (count < Math.min(BATCH, keys - i)) {
                    String key = "key:" + number++;
                    if (Slot.of(key.getBytes(StandardCharsets.US_ASCII)) < SLOTS) {
                        batch.writeBytes(RequestEncoder.encode("SET", key, value));
                        count++;
                    }
                }
                batch.writeTo(socket.getOutputStream());
                socket.getInputStream().skipNBytes((long) count * "+OK\r\n".length());
            }
        }
    }

    /** Whether a server supports CLUSTER MIGRATESLOTS, as Granary and Valkey since 9.0 do. */
    private static boolean movesSlotsItself(TrialNode node) throws IOException {
        try (Connection connection = node.connect()) {
            return ((Frame.Array) connection.call("CLUSTER", "HELP")).items().stream()
                    .anyMatch(line -> line.text().startsWith("MIGRATESLOTS"));
        }
    }

    private Move move(TrialNode from, TrialNode to, boolean reshards) throws IOException {
        // this order of the nodes redirects the clients once at the beginning, so that the first redirect is not part of the
        // measurement
        List<Address> nodes = List.of(to.address(), from.address());
        try (CheckedLoad load = CheckedLoad.start(nodes, slot -> slot < SLOTS, CLIENTS, KEYS_EACH, 0)) {
            pause(1);
            double rateBefore = calmRate(load);
            load.watch(true);
            long countAtBegin = load.count();
            double stolenBefore = Processes.stolenMs();
            long began = System.nanoTime();
            double pauseMs = Double.NaN;
            if (reshards) {
                reshard(from, to);
            } else {
                pauseMs = migrate(from, to);
            }
            double seconds = (System.nanoTime() - began) / 1e9;
            double rate = (load.count() - countAtBegin) / seconds;
            double stolenMs = Processes.stolenMs() - stolenBefore;
            pause(1);
            double longestMs = load.longestMs();
            double calmRate = (rateBefore + calmRate(load)) / 2;
            load.stop();
            List<String> faults = load.faults();
            TrialCluster.require(faults.isEmpty(), "writes were lost or doubled: " + faults);
            return new Move(seconds, calmRate, rate, pauseMs, longestMs, stolenMs);
        }
    }

    /** The clients' calls per second while no slot moves. This rate drifts, so it is measured before and after each move. */
    private double calmRate(CheckedLoad load) {
        long before = load.count();
        pause(calmSeconds);
        return (load.count() - before) / (double) calmSeconds;
    }

    private static void pause(int seconds) {
        LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(seconds));
    }

    /** Moves the slots. Returns how long the source delayed writes, in ms; NaN if it does not report this. */
    private static double migrate(TrialNode from, TrialNode to) throws IOException {
        String target = to.ask("CLUSTER", "MYID");
        try (Connection connection = from.connect()) {
            connection.call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 0, SLOTS - 1, "NODE", target);
            Deadline deadline = Deadline.inSeconds(MOVE_SECONDS);
            while (true) {
                LockSupport.parkNanos(POLL_NANOS);
                Map<String, String> latest = Replies.texts(connection.call("CLUSTER", "GETSLOTMIGRATIONS").items().getFirst());
                String state = latest.getOrDefault("state", "");
                TrialCluster.require(!state.equals("failed"), "the move has failed");
                TrialCluster.require(!deadline.passed(), "the move does not end: " + state);
                if (state.equals("success")) {
                    String pauseMicros = latest.getOrDefault("write_pause_usec", "");
                    return pauseMicros.isEmpty() ? Double.NaN : Double.parseDouble(pauseMicros) / 1000;
                }
            }
        }
    }

    private static void reshard(TrialNode from, TrialNode to) throws IOException {
        Path folder = Files.createTempDirectory("granary-reshard");
        try {
            Processes.output(MOVE_SECONDS, folder, "redis-cli", "--cluster", "reshard", from.address().toString(),
                    "--cluster-from", from.ask("CLUSTER", "MYID"), "--cluster-to", to.ask("CLUSTER", "MYID"),
                    "--cluster-slots", Integer.toString(SLOTS), "--cluster-yes");
        } finally {
            FailoverBench.remove(folder);
        }
    }
}
