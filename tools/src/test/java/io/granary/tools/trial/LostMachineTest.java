package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.endurance.history.Action;
import io.granary.node.endurance.history.Linearizability;
import io.granary.node.endurance.history.Operation;
import io.granary.node.endurance.history.Operation.Outcome;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Six real nodes on three hosts keep the whole promise while each host in turn is cut off, twice in each way, and no operator acts. The
 * clients use Unix sockets, so they also reach the nodes that are cut off.
 */
@Tag("soak")
class LostMachineTest {

    private static final int HOSTS = 3;
    private static final int ROUNDS = 2;
    private static final int NODES = 6;
    private static final int NODE_TIMEOUT_MS = 3000;
    private static final int GOAL_MS = NODE_TIMEOUT_MS + 1000;
    /** A reply to a write from before a cut may arrive so much later. */
    private static final int IN_FLIGHT_MS = 500;
    private static final int REST_MS = 20;
    private static final Duration WHOLE = Duration.ofSeconds(90);
    /** A key of each shard. */
    private static final List<String> KEYS = List.of("b", "c", "a");

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path folder;

    private final Queue<Operation> history = new ConcurrentLinkedQueue<>();
    private volatile boolean over;

    @Test
    @Timeout(900)
    void eachShardTakesWritesAgainInTimeAndTheHistoryIsLinearizable() throws IOException, InterruptedException, ExecutionException {
        List<Long> allWaitsMs = new ArrayList<>();
        try (ExecutorService threads = Executors.newCachedThreadPool(); TestHosts hosts = new TestHosts()) {
            hosts.create(HOSTS);
            for (int node = 0; node < NODES; node++) {
                start(hosts, node);
            }
            awaitWhole();
            List<Future<?>> clients = new ArrayList<>();
            IntStream.range(0, NODES).forEach(node -> KEYS.forEach(key -> clients.add(threads.submit(() -> work(node, key)))));
            for (TestHosts.Cut cut : TestHosts.Cut.values()) {
                for (int turn = 0; turn < ROUNDS * HOSTS; turn++) {
                    allWaitsMs.addAll(lose(hosts, turn % HOSTS, cut));
                }
            }
            awaitWrites(nowMs());
            over = true;
            for (Future<?> client : clients) {
                client.get();
            }
        }
        System.out.println(history.size() + " operations");
        assertThat(Linearizability.anomalies(history)).isEmpty();
        assertThat(allWaitsMs).as("waits of the shards; logs in %s", folder).allMatch(waitMs -> waitMs < GOAL_MS);
    }

    /** Returns for each shard how long it took no write. */
    private List<Long> lose(TestHosts hosts, int host, TestHosts.Cut cut) throws IOException {
        awaitWrites(nowMs());
        hosts.cutOff(host, cut);
        long cutMs = nowMs();
        List<Long> waitsMs = awaitWrites(cutMs + IN_FLIGHT_MS).stream().map(endMs -> endMs - cutMs).toList();
        hosts.connectAll();
        long healedMs = nowMs();
        awaitWhole();
        System.out.println(cut + " of host " + host + ": the shards take writes after " + waitsMs + " ms, and the primaries are spread "
                + (nowMs() - healedMs) + " ms after its return");
        return waitsMs;
    }

    private void start(TestHosts hosts, int node) throws IOException {
        Path own = Files.createDirectory(folder.resolve("node" + node));
        String seeds = IntStream.range(0, NODES).mapToObj(seed -> TestHosts.address(seed % HOSTS) + ":" + port(seed))
                .collect(Collectors.joining(" "));
        Files.writeString(own.resolve("granary.conf"), """
                bind %s
                port %d
                protected-mode no
                unixsocket %s
                dir %s
                cluster-enabled yes
                cluster-seed-nodes %s
                cluster-init-primaries 3
                cluster-init-replicas 1
                cluster-node-timeout %d
                repl-diskless-sync-delay 0
                cluster-promise on
                appendonly yes
                """.formatted(TestHosts.address(node % HOSTS), port(node), socket(node), own, seeds, NODE_TIMEOUT_MS));
        hosts.start(node % HOSTS, List.of(Path.of("../target/dist/bin/granary-server").toAbsolutePath().toString(),
                own.resolve("granary.conf").toString()), own.resolve("log"));
    }

    private static int port(int node) {
        return 7000 + node;
    }

    private Path socket(int node) {
        return folder.resolve(node + ".sock");
    }

    /** Waits until each host has one primary, whose replica counts, and no node suspects another. */
    private void awaitWhole() {
        await().atMost(WHOLE).pollInterval(Duration.ofMillis(200)).ignoreExceptionsInstanceOf(IOException.class).untilAsserted(() -> {
            List<Integer> hostsOfPrimaries = new ArrayList<>();
            for (int node = 0; node < NODES; node++) {
                try (Client client = new Client(socket(node))) {
                    assertThat(client.ask("CLUSTER NODES")).as("node %d; logs in %s", node, folder).doesNotContain("fail", "disconnected");
                    if (client.ask("INFO replication").contains("write_quorum_replicas:1")) {
                        assertThat(client.ask("INFO replication")).contains("state=online");
                        hostsOfPrimaries.add(node % HOSTS);
                    }
                }
            }
            assertThat(hostsOfPrimaries).as("hosts of whole primaries; logs in %s", folder).containsExactlyInAnyOrder(0, 1, 2);
        });
    }

    /** Returns for each shard when it has first acknowledged a write after a time. */
    private List<Long> awaitWrites(long afterMs) {
        return await().atMost(WHOLE).until(() -> KEYS.stream().flatMap(key -> history.stream()
                .filter(each -> each.key().equals(key) && each.action() instanceof Action.Write && each.outcome() == Outcome.DONE)
                .map(Operation::end).filter(endMs -> endMs > afterMs).sorted().limit(1)).toList(), ends -> ends.size() == KEYS.size());
    }

    /** Writes and reads a key at one node, whatever its role. Returns the number of rounds. */
    private int work(int node, String key) throws IOException, InterruptedException {
        try (Client client = new Client(socket(node))) {
            int round = 0;
            for (; !over; round++) {
                String value = node + "-" + round;
                long startMs = nowMs();
                String written = client.ask("SET " + key + " " + value);
                if (!written.matches("-(MOVED|TRYAGAIN|CLUSTERDOWN|NOREPLICAS|LOADING) .*")) {
                    note(key, new Action.Write(value), written.equals("+OK") ? Outcome.DONE : Outcome.UNKNOWN, startMs, written);
                }
                startMs = nowMs();
                String read = client.ask("GET " + key);
                if (!read.startsWith("-")) {
                    note(key, new Action.Read(read), Outcome.DONE, startMs, read);
                }
                Thread.sleep(REST_MS);
            }
            return round;
        }
    }

    /** The end is rounded up, so that the operation lies between its two times. */
    private void note(String key, Action action, Outcome outcome, long startMs, String reply) {
        history.add(new Operation(key, action, outcome, startMs, nowMs() + 1, action + " " + reply));
    }

    private static long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    /** A connection to a Unix socket, for commands whose replies are a line or a text. */
    private static final class Client implements AutoCloseable {

        private final SocketChannel channel;
        private final BufferedReader in;

        Client(Path socket) throws IOException {
            channel = SocketChannel.open(UnixDomainSocketAddress.of(socket));
            in = new BufferedReader(new InputStreamReader(Channels.newInputStream(channel), StandardCharsets.ISO_8859_1));
        }

        /** Returns a line with its first character, or a text without its length. A missing value is an empty text. */
        String ask(String command) throws IOException {
            channel.write(ByteBuffer.wrap((command + "\r\n").getBytes(StandardCharsets.ISO_8859_1)));
            String line = in.readLine();
            if (line == null) {
                throw new IOException("the node has closed the connection after " + command);
            }
            if (!line.startsWith("$")) {
                return line;
            }
            StringBuilder text = new StringBuilder();
            int length = Integer.parseInt(line.substring(1));
            while (text.length() < length) {
                text.append((char) in.read());
            }
            if (length >= 0) {
                in.readLine();
            }
            return text.toString();
        }

        @Override
        public void close() throws IOException {
            channel.close();
        }
    }
}
