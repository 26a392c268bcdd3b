package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.docs.TestDistribution;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Expiry, eviction and the replica keep up with 16 event loops that write at full speed. {@code -Dgranary.seconds=20} shortens the five
 * minutes.
 */
@Tag("soak")
class ManyLoopsTest {

    private static final long SECONDS = Long.getLong("granary.seconds", 300);
    private static final long LIMIT_BYTES = 32 << 20;
    /** The size of the values that fill the cache before the load begins. */
    private static final int FILLER_BYTES = 500_000;
    private static final int NODE_TIMEOUT_MS = 15_000;
    private static final String VALUE = "v".repeat(200);

    /** The first kind of keys keeps the cache full. The others expire soon: in all slots, in one slot, and as fields. */
    private static final List<String> WRITES = List.of(
            "SET cached:__rand_int__ " + VALUE + " EX 3600", "SET short:__rand_int__ " + VALUE + " PX 100",
            "SET {queue}:__rand_int__ " + VALUE + " PX 100", "HSETEX hash:__rand_int__ PX 100 FIELDS 1 field value");

    private final List<Process> writers = new ArrayList<>();
    @TempDir
    private Path folder;

    @AfterEach
    void stopWriters() throws InterruptedException {
        for (Process writer : writers) {
            writer.destroyForcibly().waitFor();
        }
    }

    @Test
    void aFullCacheRefusesNoWriteAndKeepsItsReplica() throws Exception {
        Program granary = new Program("granary", List.of("env", "JAVA25_HOME=" + System.getProperty("java.home"),
                TestDistribution.built().resolve("bin/granary-server").toString()));
        try (TrialCluster cluster = TrialCluster.start(List.of(granary, granary), NodePorts.next(2), folder, NODE_TIMEOUT_MS,
                "--io-threads", "16", "--maxmemory", Long.toString(LIMIT_BYTES), "--maxmemory-policy", "allkeys-lru",
                "--enable-debug-command", "yes")) {
            cluster.awaitSettled();
            TrialNode primary = cluster.primaries().getFirst();
            TrialNode replica = cluster.replicaOf(primary);
            for (int i = 0; i < LIMIT_BYTES / FILLER_BYTES; i++) {
                primary.ask("SETRANGE", "filler:" + i, FILLER_BYTES, "x");
            }
            primary.ask("CONFIG", "RESETSTAT");

            long mostBytes = write(primary);

            InfoText stats = primary.info("stats");
            System.out.printf(Locale.ROOT, "%d s: %d commands, %d keys evicted, %d keys and %d fields expired, at most %d bytes of data%n",
                    SECONDS, stats.number("total_commands_processed"), stats.number("evicted_keys"), stats.number("expired_keys"),
                    stats.number("expired_subkeys"), mostBytes);
            assertThat(stats.number("total_error_replies")).as(primary.ask("INFO", "errorstats")).isZero();
            assertThat(List.of("evicted_keys", "expired_keys", "expired_subkeys")).allMatch(name -> stats.number(name) > 0);
            assertThat(mostBytes).isLessThan(LIMIT_BYTES * 5 / 4);
            requireEqual(primary, replica);
            assertThat(primary.info("stats").number("sync_full") + primary.info("stats").number("sync_partial_ok"))
                    .as("new connections of the replica").isZero();
        }
    }

    /** Writes for the whole time. Returns the largest size of the data meanwhile. */
    private long write(TrialNode primary) throws IOException, InterruptedException {
        Path errors = folder.resolve("writers.log");
        for (String request : WRITES) {
            String command = "redis-benchmark -h " + primary.address().host() + " -p " + primary.address().port()
                    + " -q -c 16 -P 64 -n 2000000000 -r 2000000000 " + request;
            writers.add(new ProcessBuilder(command.split(" ")).redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .redirectError(ProcessBuilder.Redirect.appendTo(errors.toFile())).start());
        }
        long mostBytes = 0;
        long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS);
        while (System.nanoTime() - endNanos < 0) {
            writers.getFirst().waitFor(1, TimeUnit.SECONDS);
            assertThat(writers).as("redis-benchmark ends at the first error: %s", Files.readString(errors)).allMatch(Process::isAlive);
            assertThat(primary.info("replication").number("connected_slaves")).isOne();
            mostBytes = Math.max(mostBytes, primary.info("memory").number("used_memory_dataset"));
        }
        stopWriters();
        return mostBytes;
    }

    private static void requireEqual(TrialNode primary, TrialNode replica) throws IOException {
        // a paused primary neither expires nor evicts keys
        primary.ask("CLIENT", "PAUSE", 120_000, "WRITE");
        await().untilAsserted(() -> assertThat(content(replica)).isEqualTo(content(primary)));
        primary.ask("CLIENT", "UNPAUSE");
    }

    private static String content(TrialNode node) throws IOException {
        return node.ask("DBSIZE") + " keys, " + node.ask("DEBUG", "DIGEST");
    }
}
