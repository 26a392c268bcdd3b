package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.slots.Slot;
import io.granary.slots.tier.Tier;
import io.granary.tools.docs.TestDistribution;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A {@link FullShard} with {@code maxmemory auto} in control groups without swap, on a host that seems to have 64 cores. No node is killed,
 * and no acknowledged write is lost with {@code noeviction}. The test prints the peak of each node in each event.
 *
 * <p>{@code -Dgranary.memory-mb=8192} sets the limit, and {@code -Dgranary.events=save,crash} chooses the events after the fill.
 */
class SmallContainerTest {

    private static final int LIMIT_MB = Integer.getInteger("granary.memory-mb", Tier.size(288, 1024));
    /** The mean. Large values fill a node with less CPU time. */
    private static final int VALUE_BYTES = Integer.getInteger("granary.value-bytes", Tier.size(6000, LIMIT_MB));
    private static final int MB = 1 << 20;
    private static final int CROWD = 3000;
    private static final String ALL = "steady,save,rewrite,many-clients,full-sync,stalled-replica,larger-values,slow-readers,"
            + "large-requests,flush-and-fill,backup,stalled-target,planned-failover,crash,restart,slot-move";

    @TempDir
    private Path folder;
    private LimitedGroups groups;
    private TrialCluster cluster;

    @BeforeEach
    void prepare() {
        groups = new LimitedGroups(folder, (long) LIMIT_MB * MB);
    }

    @AfterEach
    void stop() throws IOException {
        if (cluster != null) {
            cluster.close();
        }
        groups.close();
    }

    @Test
    @Tag("system")
    void aStoreSurvivesChangesOfItsCluster() throws Exception {
        play(groups::real, "noeviction", true, "full-sync,planned-failover,crash,restart,slot-move");
    }

    @Test
    @Tag("soak")
    void aCachePassesAllEvents() throws Exception {
        play(groups::real, "allkeys-lru", false, ALL);
    }

    @Test
    @Tag("soak")
    void aStorePassesAllEvents() throws Exception {
        play(groups::real, "noeviction", false, ALL);
    }

    @Test
    @Tag("soak")
    void aStoreWithThePromisePassesAllEvents() throws Exception {
        play(groups::real, "noeviction", true, ALL);
    }

    @Test
    @Tag("soak")
    void aCacheWithThePromiseStaysBelowMemoryHigh() throws Exception {
        play(groups::imitated, "allkeys-lru", true, ALL);
    }

    /** Each buffer of the crowd is small, and the node reads all of them in one turn of its event loops. */
    @Test
    @Tag("system")
    void neitherAShortRequestNorABurstOfSmallBuffersOverrunsTheLimit() throws Exception {
        start(1, groups::real, "allkeys-lru", false);
        TrialNode node = cluster.nodes().getFirst();
        node.addSlots(0, Slot.COUNT);
        awaitUntil(() -> node.ask("CLUSTER", "INFO").contains("cluster_state:ok"));
        assertThatThrownBy(() -> node.ask("SETBIT", "bits", 4_000_000_000L, 1)).hasMessageStartingWith("OOM");
        assertThatThrownBy(() -> node.ask("BITFIELD", "bits", "SET", "u8", 4_000_000_000L, 1)).hasMessageStartingWith("OOM");
        assertThatThrownBy(() -> node.ask("SETRANGE", "text", LIMIT_MB * MB, "x")).hasMessageStartingWith("OOM");
        assertThat(node.ask("DBSIZE")).isEqualTo("0");

        node.ask("DEBUG", "POPULATE", node.info("memory").number("maxmemory") / 11_000, "key", 10_000);
        // a cache may evict enough for this request
        node.ask("CONFIG", "SET", "maxmemory-policy", "noeviction");
        assertThatThrownBy(() -> node.ask("SET", "text", new byte[50 * MB])).hasMessageStartingWith("OOM");
        node.ask("CONFIG", "SET", "maxmemory-policy", "allkeys-lru");
        try (Crowd crowd = new Crowd(node, CROWD)) {
            awaitUntil(() -> node.info("clients").number("connected_clients") > CROWD);
            node.pause();
            crowd.send("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$" + MB + "\r\n" + "x".repeat(100_000));
            node.resume();
            awaitUntil(() -> !node.isRunning() || node.info("clients").number("connected_clients") < CROWD / 2);
            System.out.println("peak MB: " + takePeaksMb());
        }
    }

    /** The file repeats a change of the values' size within seconds. An index of all vectors does not fit. */
    @Test
    @Tag("system")
    void aNodeRestartsFromItsAppendOnlyFileWithAnIndexThatDoesNotFit() throws Exception {
        start(1, groups::real, "noeviction", false, "--appendonly", "yes", "--auto-aof-rewrite-percentage", "0");
        TrialNode node = cluster.nodes().getFirst();
        node.addSlots(0, Slot.COUNT);
        awaitUntil(() -> node.ask("CLUSTER", "INFO").contains("cluster_state:ok"));
        long documents = node.info("memory").number("maxmemory") / 7500 / 500 * 500;
        String write = """
                for i = ARGV[1], ARGV[1] + 499 do
                    if i % 8 >= tonumber(ARGV[2]) then redis.call('COPY', '{d}', '{d}' .. i, 'REPLACE') end
                end""";
        for (int round = 0; round < 3; round++) {
            node.ask("HSET", "{d}", "v", "AAAA".repeat(1000 + 250 * round));
            for (int first = 0; first < documents; first += 500) {
                node.call("EVAL", write, 1, "{d}", first, round);
                await().pollDelay(Duration.ZERO).until(() -> node.info("memory").number("mem_budget_gaps") < (long) LIMIT_MB * MB / 16);
            }
        }
        String schema = "SCHEMA" + " v AS %s VECTOR FLAT 6 TYPE FLOAT32 DIM 1500 DISTANCE_METRIC L2".repeat(2).formatted("a", "b");
        node.ask((Object[]) ("FT.CREATE vectors " + schema).split(" "));
        requireServiceWithoutIndex(node, documents + 1);
        node.stop();
        node.start();
        requireServiceWithoutIndex(node, documents + 1);
    }

    private void requireServiceWithoutIndex(TrialNode node, long keys) throws IOException {
        await().ignoreExceptionsInstanceOf(IOException.class).failFast("OOM kill", () -> !node.isRunning())
                .untilAsserted(() -> {
                    assertThatThrownBy(() -> node.ask("FT.SEARCH", "vectors", "*")).hasMessageContaining("search index does not fit");
                    node.ask("HSET", "{d}", "small", 1);
                });
        assertThat(node.ask("DBSIZE")).isEqualTo(Long.toString(keys));
        System.out.println("peak MB: " + takePeaksMb());
    }

    private void play(Callable<List<String>> limited, String policy, boolean promise, String names) throws Exception {
        start(FullShard.NODES, limited, policy, promise);
        FullShard shard = new FullShard(cluster, promise, VALUE_BYTES);
        Map<String, FullShard.Event> events = events(shard);
        List<String> chosen = List.of(("fill," + System.getProperty("granary.events", names)).split(","));
        assertThat(chosen).isSubsetOf(events.keySet());
        events.keySet().retainAll(chosen);
        System.out.printf("limit %d MB, %s, %s the promise%n", LIMIT_MB, policy, promise ? "with" : "without");
        for (Map.Entry<String, FullShard.Event> event : events.entrySet()) {
            long begunNanos = System.nanoTime();
            try {
                event.getValue().run();
                shard.awaitReplica();
            } catch (Exception | AssertionError failure) {
                for (TrialNode node : cluster.nodes()) {
                    System.out.println((node.isRunning() ? "runs: " : "HAS ENDED: ") + node.lastWords());
                    System.out.println(node.tryAsk("INFO", "replication", "memory"));
                }
                System.out.println(event.getKey() + " has failed: " + failure);
                throw failure;
            }
            System.out.printf("%-17s %5.1f s, %s, peak MB of the nodes %s%n",
                    event.getKey(), (System.nanoTime() - begunNanos) / 1e9, shard.partsMb(), takePeaksMb());
        }
        shard.requireAcknowledgedWrites();
    }

    private static Map<String, FullShard.Event> events(FullShard shard) {
        Map<String, FullShard.Event> events = new LinkedHashMap<>();
        events.put("fill", shard::fill);
        events.put("steady", shard::steady);
        events.put("save", shard::save);
        events.put("rewrite", shard::rewrite);
        events.put("many-clients", shard::manyClients);
        events.put("full-sync", shard::fullSync);
        events.put("stalled-replica", shard::stalledReplica);
        events.put("larger-values", shard::largerValues);
        events.put("slow-readers", shard::slowReaders);
        events.put("large-requests", shard::largeRequests);
        events.put("flush-and-fill", shard::flushAndFill);
        events.put("backup", shard::backup);
        events.put("stalled-target", shard::stalledTarget);
        events.put("planned-failover", shard::plannedFailover);
        events.put("crash", shard::crash);
        events.put("restart", shard::restart);
        events.put("slot-move", shard::slotMove);
        return events;
    }

    private void start(int nodes, Callable<List<String>> limited, String policy, boolean promise, String... more) throws Exception {
        List<Program> programs = new ArrayList<>();
        for (int i = 0; i < nodes; i++) {
            List<String> words = new ArrayList<>(limited.call());
            // the second compiler takes memory, but also most of the time of a short play, and of the voters
            String options = "-XX:ActiveProcessorCount=64" + (LIMIT_MB < 1024 || i > 1 ? " -XX:TieredStopAtLevel=1" : "");
            words.addAll(List.of("env", "JAVA25_HOME=" + System.getProperty("java.home"), "JDK_JAVA_OPTIONS=" + options,
                    TestDistribution.built().resolve("bin/granary-server").toString()));
            programs.add(new Program("granary", words));
        }
        cluster = TrialCluster.startUnformed(programs, NodePorts.next(nodes), folder, FullShard.NODE_TIMEOUT_MS, Stream.concat(Stream.of(
                "--maxmemory", "auto", "--maxmemory-policy", policy, "--cluster-promise", promise ? "on" : "off",
                "--rdbcompression", "no", "--enable-debug-command", "local", "--cluster-require-full-coverage", "no"),
                Stream.of(more)).toArray(String[]::new));
    }

    private static void awaitUntil(Callable<Boolean> done) {
        await().until(done);
    }

    /**
     * The largest size of each node since the last call, which must be within the limit. It lacks the pages of program files, about 50 MB.
     * The kernel charges them to the group that has read them first, and can drop them. What it kills for is anonymous memory.
     */
    private List<Long> takePeaksMb() throws IOException {
        List<Long> peaks = new ArrayList<>();
        for (TrialNode node : cluster.nodes()) {
            assertThat(node.isRunning()).as(node.lastWords()).isTrue();
            Path process = Path.of("/proc/" + node.pid());
            List<String> status = Files.readAllLines(process.resolve("status"));
            peaks.add((kilobytes(status, "VmHWM:") - kilobytes(status, "RssFile:")) >> 10);
            // resets VmHWM
            Files.writeString(process.resolve("clear_refs"), "5");
        }
        assertThat(peaks).allMatch(peak -> peak <= LIMIT_MB);
        return peaks;
    }

    private static long kilobytes(List<String> status, String name) {
        return status.stream().filter(line -> line.startsWith(name))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", ""))).findFirst().orElseThrow();
    }
}
