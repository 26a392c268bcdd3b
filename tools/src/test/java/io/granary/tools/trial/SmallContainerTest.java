package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.slots.Slot;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.docs.TestDistribution;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Full caches of 50 MB in control groups of 256 MB, as the manual sizes them, on a host that seems to have 64 cores. No node is killed, and
 * no acknowledged write is lost.
 */
class SmallContainerTest {

    /** Two of the three primaries are a majority while the target of a move hangs. */
    private static final int NODES = 6;
    private static final int LIMIT_MB = 256;
    private static final int MB = 1 << 20;
    private static final int CLIENTS = 150;
    private static final int CROWD = 3000;
    private static final String[] DIRECTIVES = {"--maxmemory", "50mb", "--maxmemory-policy", "volatile-lru"};
    private static final String NO_MEMORY = "OOM the request needs more memory than the container";
    private static final int TIMEOUT_MS = 60_000;
    private static final int VALUES_IN_A_MB = 50;
    /** Only keys with an expiry are evicted. */
    private static final int CACHE_SECONDS = 3600;

    private final byte[] value = new byte[MB / VALUES_IN_A_MB];
    private final List<Socket> clients = new ArrayList<>();
    @TempDir
    private Path folder;
    private LimitedGroups groups;
    private TrialCluster cluster;
    private TrialNode primary;
    private TrialNode other;
    /** The tag of a slot that stays with {@link #primary}, and of one that moves. */
    private String staying;
    private String moving;
    private int keys;
    /** The acknowledged members of the set {@link #staying}, which is never evicted. */
    private final List<String> acknowledged = new ArrayList<>();

    @BeforeEach
    void prepare() {
        groups = new LimitedGroups(folder, (long) LIMIT_MB * MB);
        new Random(1).nextBytes(value);
    }

    @AfterEach
    void stop() throws IOException {
        closeClients();
        if (cluster != null) {
            cluster.close();
        }
        groups.close();
    }

    @Test
    @Tag("system")
    void noNodeOutgrowsItsControlGroup() throws Exception {
        play(groups::real);
    }

    @Test
    @Tag("soak")
    void noNodeOutgrowsMemoryHigh() throws Exception {
        play(groups::imitated);
    }

    /** Each buffer is too small to ask for memory, and the node reads all of them in one turn of its event loops. */
    @Test
    @Tag("system")
    void aBurstOfSmallBuffersDoesNotOverrunTheReserve() throws Exception {
        startAlone();
        for (int i = 0; i < CROWD; i++) {
            clients.add(new Socket(primary.address().host(), primary.address().port()));
        }
        awaitUntil(() -> primary.info("clients").number("connected_clients") > CROWD);
        byte[] beginning = Arrays.copyOf(("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$" + MB + "\r\n").getBytes(StandardCharsets.US_ASCII), 100_000);
        primary.pause();
        for (Socket client : clients) {
            client.getOutputStream().write(beginning);
        }
        primary.resume();
        awaitUntil(() -> !primary.isRunning() || primary.info("clients").number("connected_clients") < CROWD / 2);
        requireWithinLimit(primary);
    }

    @Test
    @Tag("system")
    void aShortRequestCreatesNoStringThatDoesNotFit() throws Exception {
        startAlone();
        assertThatThrownBy(() -> primary.ask("SETBIT", "bits", 4_000_000_000L, 1)).hasMessageStartingWith(NO_MEMORY);
        assertThatThrownBy(() -> primary.ask("BITFIELD", "bits", "SET", "u8", 4_000_000_000L, 1)).hasMessageStartingWith(NO_MEMORY);
        assertThatThrownBy(() -> primary.ask("SETRANGE", "text", LIMIT_MB * MB, "x")).hasMessageStartingWith(NO_MEMORY);
        assertThat(primary.ask("EXISTS", "bits") + primary.ask("EXISTS", "text")).isEqualTo("00");
        assertThat(primary.ask("SETRANGE", "text", 10 * MB, "x")).isEqualTo(Integer.toString(10 * MB + 1));
        requireWithinLimit(primary);
    }

    private void startAlone() throws Exception {
        cluster = TrialCluster.startUnformed(List.of(program(groups::real)), NodePorts.next(1), folder, TIMEOUT_MS, DIRECTIVES);
        primary = cluster.nodes().getFirst();
        assertThat(primary.call("CONFIG", "GET", "io-threads").items().get(1).text()).isEqualTo("4");
        primary.addSlots(0, Slot.COUNT);
        awaitUntil(() -> primary.ask("CLUSTER", "INFO").contains("cluster_state:ok"));
        write(primary, "", 60);
    }

    private void play(Callable<List<String>> limited) throws Exception {
        start(limited);
        assertThat(primary.call("CONFIG", "GET", "client-output-buffer-limit").items().getLast().text()).contains("slave " + 64 * MB + " ");
        write(other, moving, 40);
        Run.expecting(0, "reshard", other.address().toString(), "--ranges", slot(moving), "--to", primary.address().toString(), "--yes");
        write(primary, moving, 30);
        assertThat(primary.info("stats").number("evicted_keys")).isPositive();
        Run.expecting(0, "backup", other.address().toString(), folder.resolve("backup").toString());
        primary.ask("SET", staying + "large", new byte[6 * MB]);

        primary.ask("CONFIG", "SET", "client-output-buffer-limit", "replica 1gb 0 0");
        aReplicaHangs();
        assertThat(Files.readString(primary.log())).contains("Disconnecting replica", "of the 256.00M that it may use");
        assertThat(primary.call("PROBLEMS").items()).extracting(problem -> problem.items().get(1).text()).contains("memory-scarce");
        theTargetOfAMoveHangs();

        // the buffers of clients count towards maxmemory, so they would empty the cache
        primary.ask("CONFIG", "SET", "maxmemory-policy", "noeviction");
        aRequestIsTooLarge();
        clientsSendLargeValues();
        clientsDoNotReadLargeValues();
        primary.ask("CONFIG", "SET", "maxmemory-policy", "volatile-lru");
        allAtOnce();

        awaitReplica();
        requireAcknowledgedWrites();
        await("the node has its memory back").atMost(Duration.ofMillis(TIMEOUT_MS)).ignoreException(ErrorReply.class)
                .until(() -> primary.ask("SET", staying + "large", new byte[4 * MB]).equals("OK"));
        for (TrialNode node : cluster.nodes()) {
            requireWithinLimit(node);
        }
    }

    private static void requireWithinLimit(TrialNode node) throws IOException {
        assertThat(node.isRunning()).as(node.lastWords()).isTrue();
        System.out.println(node + " has had " + peakMb(node) + " MB");
        assertThat(peakMb(node)).as(node.toString()).isLessThanOrEqualTo(LIMIT_MB);
    }

    private static Program program(Callable<List<String>> limited) throws Exception {
        List<String> words = new ArrayList<>(limited.call());
        words.addAll(List.of("env", "JAVA25_HOME=" + System.getProperty("java.home"), "JDK_JAVA_OPTIONS=-XX:ActiveProcessorCount=64",
                TestDistribution.built().resolve("bin/granary-server").toString()));
        return new Program("granary", words);
    }

    private void start(Callable<List<String>> limited) throws Exception {
        List<Program> programs = new ArrayList<>();
        for (int i = 0; i < NODES; i++) {
            programs.add(program(limited));
        }
        cluster = TrialCluster.start(programs, NodePorts.next(NODES), folder, TIMEOUT_MS, DIRECTIVES);
        cluster.awaitSettled();
        other = cluster.primaries().getFirst();
        primary = cluster.primaries().getLast();
        moving = TrialCluster.tagOf(other);
        staying = TrialCluster.tagOf(primary);
    }

    private void aReplicaHangs() throws IOException {
        TrialNode replica = cluster.replicaOf(primary);
        long fullSyncs = primary.info("stats").number("sync_full");
        replica.pause();
        for (int mb = 0; primary.info("replication").number("connected_slaves") > 0; mb += 4) {
            assertThat(mb).as("MB that were written").isLessThan(LIMIT_MB);
            write(primary, moving, 4);
            assertThat(primary.ask("SADD", staying, keys)).isEqualTo("1");
            acknowledged.add(Integer.toString(keys));
        }
        replica.resume();
        awaitUntil(() -> primary.info("stats").number("sync_full") > fullSyncs);
        awaitReplica();
    }

    private void awaitReplica() throws IOException {
        cluster.awaitSettled();
        TrialNode replica = cluster.replicaOf(primary);
        long offset = primary.info("replication").number("master_repl_offset");
        awaitUntil(() -> replica.info("replication").number("slave_repl_offset") >= offset);
    }

    private void theTargetOfAMoveHangs() throws IOException {
        long before = other.info("memory").number("used_memory_dataset");
        primary.ask("CONFIG", "SET", "rdb-key-save-delay", 2000);
        beginMove();
        awaitUntil(() -> other.info("memory").number("used_memory_dataset") > before + MB);
        other.pause();
        write(primary, moving, LIMIT_MB / 2);
        other.resume();
        // the source frees the changes at once, but ends the move only when its write to the target returns
        awaitUntil(() -> primary.info("migrations").number("slot_migrations_remembered_failed") > 0);
        primary.ask("CONFIG", "SET", "rdb-key-save-delay", 0);
        // the node counts the failure before its log has the line
        awaitUntil(() -> Files.readString(primary.log()).contains("no more changes can wait for the target"));
        cluster.awaitSettled();
    }

    private void beginMove() throws IOException {
        primary.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot(moving), slot(moving), "NODE", other.ask("CLUSTER", "MYID"));
    }

    /** The client reads only when it has sent the whole request. */
    private void aRequestIsTooLarge() {
        assertThatThrownBy(() -> primary.ask("SET", staying + "large", new byte[LIMIT_MB / 5 * MB]))
                .hasMessageStartingWith(NO_MEMORY);
    }

    /** All requests are under way at the same time. */
    private void clientsSendLargeValues() throws IOException {
        String key = staying + "large";
        int logged = Files.readString(primary.log()).length();
        connectClients("*3\r\n$3\r\nSET\r\n$" + key.length() + "\r\n" + key + "\r\n$" + 4 * MB + "\r\n");
        byte[] piece = new byte[MB / 4];
        for (int round = 0; round < 12; round++) {
            for (Socket client : clients) {
                try {
                    client.getOutputStream().write(piece);
                } catch (SocketException _) {
                    client.close();
                }
            }
        }
        assertThat(Files.readString(primary.log()).substring(logged)).containsAnyOf("Refusing a request", "Closing a client with buffers");
        closeClients();
        awaitUntil(() -> primary.info("clients").number("connected_clients") < 5);
    }

    private void clientsDoNotReadLargeValues() throws IOException {
        primary.ask("CONFIG", "RESETSTAT");
        connectClients("GET " + staying + "large\r\n");
        awaitUntil(() -> primary.info("stats").number("keyspace_hits") >= CLIENTS);
        assertThat(primary.info("stats").number("evicted_clients")).isBetween(1L, CLIENTS - 1L);
        closeClients();
        awaitUntil(() -> primary.info("clients").number("connected_clients") < 5);
    }

    /** Any of these may be refused. But no node may end, and an acknowledged write must stay. */
    private void allAtOnce() throws Exception {
        write(primary, moving, 30);
        TrialNode replica = cluster.replicaOf(primary);
        replica.pause();
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            List<Future<List<String>>> writers = new ArrayList<>();
            beginMove();
            Future<?> backup = threads.submit(() -> Run.of("backup", other.address().toString(), folder.resolve("busy").toString()));
            byte[] large = new byte[MB];
            for (int i = 0; i < CLIENTS; i++) {
                String name = "client" + i;
                writers.add(threads.submit(() -> writeAndRead(name, large)));
            }
            writers.getLast().get();
            replica.resume();
            int before = acknowledged.size();
            for (Future<List<String>> writer : writers) {
                acknowledged.addAll(writer.get());
            }
            assertThat(acknowledged).as("some clients are served").hasSizeGreaterThan(before);
            backup.get();
        }
    }

    /** Returns the members that the node has acknowledged. */
    private List<String> writeAndRead(String name, byte[] large) {
        List<String> members = new ArrayList<>();
        for (int round = 0; round < 3; round++) {
            try (Connection connection = Connection.open(primary.address(), TIMEOUT_MS)) {
                connection.text("SET", staying + name, large, "EX", CACHE_SECONDS);
                connection.text("SADD", staying, name + ":" + round);
                members.add(name + ":" + round);
                connection.call("GET", staying + name);
            } catch (IOException _) {
                // refused, or closed
            }
        }
        return members;
    }

    private void requireAcknowledgedWrites() throws IOException {
        for (TrialNode node : List.of(primary, cluster.replicaOf(primary))) {
            try (Connection connection = node.connect()) {
                connection.text("READONLY");
                for (String member : acknowledged) {
                    assertThat(connection.text("SISMEMBER", staying, member)).as(member + " on " + node).isEqualTo("1");
                }
            }
        }
    }

    private void connectClients(String firstBytes) throws IOException {
        for (int i = 0; i < CLIENTS; i++) {
            clients.add(new Socket(primary.address().host(), primary.address().port()));
            clients.getLast().getOutputStream().write(firstBytes.getBytes(StandardCharsets.US_ASCII));
        }
    }

    private void closeClients() throws IOException {
        for (Socket client : clients) {
            client.close();
        }
        clients.clear();
    }

    private void write(TrialNode node, String tag, int mb) throws IOException {
        try (Connection connection = Connection.open(node.address(), TIMEOUT_MS)) {
            for (int i = 0; i < mb * VALUES_IN_A_MB; i++) {
                assertThat(connection.text("SET", tag + keys++, value, "EX", CACHE_SECONDS)).isEqualTo("OK");
            }
        }
    }

    private static void awaitUntil(Callable<Boolean> done) {
        await().atMost(Duration.ofMillis(TIMEOUT_MS)).until(done);
    }

    private static String slot(String tag) {
        return Integer.toString(Slot.of(tag.getBytes(StandardCharsets.US_ASCII)));
    }

    /**
     * Without the pages of program files, about 50 MB. The kernel charges them to the group that has read them first, which is seldom that
     * of the node, and can drop them. What it kills for is anonymous memory.
     */
    private static long peakMb(TrialNode node) throws IOException {
        List<String> status = Files.readAllLines(Path.of("/proc/" + node.pid() + "/status"));
        return (kilobytes(status, "VmHWM:") - kilobytes(status, "RssFile:")) >> 10;
    }

    private static long kilobytes(List<String> status, String name) {
        return status.stream().filter(line -> line.startsWith(name))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", ""))).findFirst().orElseThrow();
    }
}
