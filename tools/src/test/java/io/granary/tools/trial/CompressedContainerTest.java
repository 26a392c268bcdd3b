package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.resp.Frame;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.docs.TestDistribution;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Nodes in control groups without swap are filled with compressed values until they refuse writes. No copy and no pass over the keys gets a
 * node killed or changes a value. The stream exceeds {@code maxmemory} uncompressed.
 *
 * <p>{@code -Dgranary.memory-mb=1024} sets the limit.
 */
@Tag("soak")
class CompressedContainerTest {

    private static final long LIMIT_BYTES = (long) Integer.getInteger("granary.memory-mb", 288) << 20;
    private static final WebSessions SESSIONS = new WebSessions(1, 3000);
    private static final int BATCH = 100;
    /** The keys of a batch have one tag. A script edits all keys of the first tag, which exceed the free memory uncompressed. */
    private static final int TAGS = 2;
    private static final String PASS = """
            local found = 0
            for first = 0, ARGV[1] - 1, ARGV[2] do
                for i = first, first + ARGV[3] - 1 do
                    found = found + #redis.call('HGET', '{0}' .. i, 'data') + redis.call('EXPIRE', '{0}' .. i, 90000)
                    redis.call('HDEL', '{0}' .. i, 'flag')
                end
            end
            return found""";

    @TempDir
    private Path folder;
    private TrialNode primary;
    private TrialNode replica;
    /** The number of hashes, and of the entries of the stream. */
    private int count;
    private long storedBytes;

    @Test
    void eachCopyOfAFullNodeFits() throws Exception {
        try (LimitedGroups groups = new LimitedGroups(folder, LIMIT_BYTES); TrialCluster cluster = start(groups)) {
            primary = cluster.nodes().get(0);
            replica = cluster.nodes().get(1);
            try {
                cluster.form(1);
                awaitUntil(() -> primary.ask("CLUSTER", "INFO").contains("cluster_state:ok"));
                play();
            } finally {
                System.out.println(primary.lastWords() + "\n" + replica.lastWords());
            }
        }
    }

    private TrialCluster start(LimitedGroups groups) throws IOException {
        List<Program> programs = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
            List<String> words = new ArrayList<>(groups.real());
            words.addAll(List.of("env", "JAVA25_HOME=" + System.getProperty("java.home"), "GRANARY_REHEARSAL=no",
                    TestDistribution.built().resolve("bin/granary-server").toString()));
            programs.add(new Program("granary", words));
        }
        return TrialCluster.startUnformed(programs, NodePorts.next(2), folder, FullShard.NODE_TIMEOUT_MS, "--maxmemory", "auto",
                "--compression", "yes", "--save", "", "--rdbcompression", "no", "--enable-debug-command", "local");
    }

    private void play() throws Exception {
        fill();
        requireReplica("fill");

        replica.ask("CLUSTER", "FAILOVER");
        awaitUntil(() -> primary.info("replication").text("role").equals("slave"));
        TrialNode former = primary;
        primary = replica;
        replica = former;
        requireReplica("failover");

        long syncs = primary.info("stats").number("sync_full");
        primary.ask("DEBUG", "CHANGE-REPL-ID");
        primary.ask("CLIENT", "KILL", "TYPE", "replica");
        awaitUntil(() -> primary.info("stats").number("sync_full") > syncs);
        requireReplica("full sync");

        replica.ask("BGSAVE");
        awaitUntil(() -> replica.info("persistence").number("rdb_bgsave_in_progress") == 0);
        replica.kill();
        replica.start();
        requireReplica("restart");
        assertThat(primary.info("stats").number("sync_full")).isEqualTo(syncs + 1);
        // these values have passed all earlier copies
        requireValues(replica);
        requireReplica("comparison");

        passOverAllKeys();
        requireReplica("reads, EXPIRE and HDEL");
        overwriteWithNoise();
        requireReplica("noise");
    }

    private static Connection connect(TrialNode node) throws IOException {
        return Connection.open(node.address(), 300_000);
    }

    /** It compresses to about a quarter. The lengths vary, or an expiry could move all records to the next size class. */
    private static String value(int number) {
        byte[] token = new byte[540 + Math.floorMod(number, 128)];
        new SplittableRandom(~(long) number << Integer.SIZE).nextBytes(token);
        return SESSIONS.value(number) + Base64.getEncoder().encodeToString(token);
    }

    private static String key(int number) {
        return "{" + (number / BATCH % TAGS) + "}" + number;
    }

    private static List<Frame> batch(Connection client, int first, IntFunction<Object[]> request) throws IOException {
        return client.callAll(IntStream.range(first, first + BATCH).mapToObj(request).toList());
    }

    /** The node may be full before its first dictionary. */
    private void fill() throws IOException {
        long maxmemory = primary.info("memory").number("maxmemory");
        try (Connection client = connect(primary)) {
            awaitUntil(() -> {
                while (addBatch(client)) {
                    count += BATCH;
                }
                InfoText info = primary.info("memory");
                return info.number("compression_pending_slots") == 0 && info.number("compression_plain_bytes") > 2 * maxmemory
                        && stored(primary) > maxmemory * 9 / 10;
            });
        }
    }

    /** Returns false if the node is full. The transaction leaves no gap in the IDs of the stream. */
    private boolean addBatch(Connection client) throws IOException {
        if (batch(client, count, i -> new Object[] {"HSET", key(i), "data", value(i), "flag", 1}).stream()
                .anyMatch(Frame::isError)) {
            return false;
        }
        client.call("MULTI");
        batch(client, count, i -> new Object[] {"XADD", "stream", i + "-1", "data", value(-i)});
        return !client.callAll(List.<Object[]>of(new Object[] {"EXEC"})).getFirst().isError();
    }

    private void requireValues(TrialNode node) throws IOException {
        try (Connection client = connect(node)) {
            client.call("READONLY");
            for (int first = 0; first < count; first += BATCH) {
                List<Frame> hashes = batch(client, first, i -> new Object[] {"HGET", key(i), "data"});
                List<Frame> entries = client.call("XRANGE", "stream", first, "+", "COUNT", BATCH).items();
                for (int i = 0; i < BATCH; i++) {
                    assertThat(hashes.get(i).text()).isEqualTo(value(first + i));
                    assertThat(entries.get(i).items().getLast().items().getLast().text()).isEqualTo(value(-(first + i)));
                }
            }
        }
    }

    private void passOverAllKeys() throws IOException {
        try (Connection client = connect(primary)) {
            List<Frame> replies = client.callAll(List.of(
                    new Object[] {"EVAL", PASS, 1, "{0}", count, BATCH * TAGS, BATCH}, new Object[] {"INFO", "memory"}));
            assertThat(replies.getFirst()).as(replies.getLast()::text).isInstanceOf(Frame.IntegerFrame.class);
            for (int first = 0; first < count; first += BATCH) {
                assertThat(batch(client, first, i -> new Object[] {"HSTRLEN", key(i), "data"})).noneMatch(Frame::isError);
                assertThat(batch(client, first, i -> new Object[] {"EXPIRE", key(i), 90_000})).noneMatch(Frame::isError);
                assertThat(batch(client, first, i -> new Object[] {"HDEL", key(i), "flag"})).noneMatch(Frame::isError);
            }
        }
        // edited values stay uncompressed for 30 seconds, in up to half of the free memory
        await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> assertThat(stored(primary)).isCloseTo(storedBytes, withinPercentage(3)));
    }

    private void overwriteWithNoise() throws IOException {
        byte[] noise = new byte[value(0).length()];
        new SplittableRandom(1).nextBytes(noise);
        Set<String> errors = new HashSet<>();
        try (Connection client = connect(primary)) {
            for (int first = 0; first < count; first += BATCH) {
                batch(client, first, i -> new Object[] {"HSET", key(i), "data", noise}).stream().filter(Frame::isError)
                        .forEach(error -> errors.add(error.text()));
            }
        }
        assertThat(errors).isNotEmpty().allMatch(error -> error.startsWith("OOM"));
    }

    private void requireReplica(String event) throws IOException {
        long offset = primary.info("replication").number("master_repl_offset");
        awaitUntil(() -> {
            InfoText link = replica.info("replication");
            storedBytes = stored(primary);
            return link.text("master_link_status").equals("up") && link.number("master_repl_offset") >= offset
                    && Math.abs(stored(replica) - storedBytes) < storedBytes / 50;
        });
        System.out.printf("%tT %s: %d values, %d MB uncompressed, %d MB at the primary, %d MB at the replica%n", System.currentTimeMillis(),
                event, 2 * count, primary.info("memory").number("compression_plain_bytes") >> 20, storedBytes >> 20, stored(replica) >> 20);
    }

    private static long stored(TrialNode node) throws IOException {
        return node.info("memory").number("mem_budget_data");
    }

    private void awaitUntil(Callable<Boolean> done) {
        await().atMost(Duration.ofMinutes(8)).ignoreExceptionsInstanceOf(IOException.class)
                .failFast("a node has ended", () -> !primary.isRunning() || !replica.isRunning()).until(done);
    }
}
