package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.kit.InfoText;
import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import io.granary.slots.kit.RedisServer;
import io.granary.slots.tier.Programs;
import io.granary.slots.tier.Tier;
import io.granary.tools.client.OneCall;
import io.granary.tools.cluster.TestLauncher;
import io.granary.tools.trial.WebSessions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compressed nodes exchange their data with servers that have no compression, and {@code check-rdb} predicts their size. */
class CompressedFilesTest {

    private static final WebSessions SESSIONS = new WebSessions(1);
    private static final int VALUES = 16_000;
    /** Half of the uncompressed size. */
    private static final long MAXMEMORY = 8 << 20;
    private static final int BATCH = 200;

    @TempDir
    private Path folder;

    private static void write(Connection server, int count, IntFunction<String> request) {
        for (int first = 0; first < count; first += BATCH) {
            assertThat(server.askAll(IntStream.range(first, first + BATCH).mapToObj(i -> Stream.of(request.apply(i).split(" ", -1))
                    .map(word -> word.getBytes(StandardCharsets.US_ASCII)).toList()).toList())).noneMatch(Frame::isError);
        }
    }

    private static String session(int number) {
        return "SET session:" + number + " " + SESSIONS.value(number);
    }

    private static long memory(Connection node, String field) {
        return InfoText.of(node, "memory").number(field);
    }

    private static long storedBytes(Connection node) {
        return memory(node, "compression_plain_bytes") - memory(node, "compression_saved_bytes");
    }

    /** The trainings of a load take about six seconds of CPU time, at background priority. So the timeout applies to each advance. */
    private static void awaitFullSync(Connection replica) {
        for (long bytes = 0; bytes < Long.MAX_VALUE; ) {
            long before = bytes;
            bytes = await().until(() -> {
                InfoText info = InfoText.of(replica);
                return info.text("master_link_status").equals("up") ? Long.MAX_VALUE
                        : Long.parseLong(info.fields().getOrDefault("loading_loaded_bytes", "0"));
            }, now -> now > before);
        }
    }

    private static String digest(Connection server) {
        await().until(() -> InfoText.of(server, "persistence").number("loading") == 0);
        return server.ask("DEBUG", "DIGEST").text();
    }

    private static TestNode small(Path directory) {
        return TestNode.start("--dir", directory.toString(), "--compression", "yes", "--maxmemory", Long.toString(MAXMEMORY),
                "--maxmemory-policy", "allkeys-lru", "--repl-diskless-load", "disabled");
    }

    @Test
    @Tag("soak")
    void dataOfRedisThatFitOnlyCompressedArriveByFileAndByImport() throws IOException {
        try (RedisServer redis = RedisServer.start("--dir", folder.toString())) {
            write(redis.connection(), VALUES, CompressedFilesTest::session);
            redis.ask("SAVE");
            String digest = digest(redis.connection());
            try (TestNode node = small(folder); Connection client = node.connect()) {
                assertThat(digest(client)).isEqualTo(digest);
                assertThat(storedBytes(client)).isLessThan(MAXMEMORY);
            }
            try (EmbeddedCluster cluster = EmbeddedCluster.start(1, "--compression", "yes", "--maxmemory", Long.toString(MAXMEMORY))) {
                OneCall.tell(cluster.node(0), "CONFIG", "SET", "maxmemory", "1500kb");
                assertThat(Run.expecting(1, "import", cluster.node(0).address(), "--from", redis.address()).err())
                        .contains("nothing was changed");
                OneCall.tell(cluster.node(0), "CONFIG", "SET", "maxmemory", Long.toString(MAXMEMORY));
                Run.expecting(0, "import", cluster.node(0).address(), "--from", redis.address());
                assertThat(OneCall.tell(cluster.node(0), "DBSIZE")).isEqualTo(Integer.toString(VALUES));
            }
        }
    }

    /** A dictionary counts as data before it has saved any. A node of this size trains one only on request. */
    @Test
    @Tag("system")
    void anImportLeavesRoomForTheNextDictionary() throws IOException {
        int values = 5000;
        long maxmemory = 2 << 20;
        try (RedisServer redis = RedisServer.start();
                EmbeddedCluster cluster = EmbeddedCluster.start(1, "--compression", "yes", "--maxmemory", Long.toString(maxmemory),
                        "--maxmemory-policy", "allkeys-lru");
                Connection client = Connection.to(cluster.node(0).port())) {
            write(redis.connection(), values, CompressedFilesTest::session);
            assertThat(Run.expecting(1, "import", cluster.node(0).address(), "--from", redis.address()).err())
                    .contains("the same command continues");
            long freeBytes = maxmemory - memory(client, "used_memory") + memory(client, "mem_not_counted_for_evict")
                    + memory(client, "mem_replication_backlog");

            client.ask("COMPRESSION", "TRAIN");
            await().until(() -> client.ask("COMPRESSION", "STATUS").items().get(1).text().equals("0"));

            assertThat(Long.parseLong(client.ask("DBSIZE").text()) + Long.parseLong(redis.ask("DBSIZE").text())).isEqualTo(values);
            assertThat(memory(client, "compression_dictionary_bytes")).isLessThan(freeBytes);
        }
    }

    @Test
    @Tag("system")
    void anImportSendsAQueueThatFitsOnlyCompressedInParts() throws IOException {
        try (RedisServer redis = RedisServer.start();
                EmbeddedCluster cluster = EmbeddedCluster.start(1, "--compression", "yes", "--maxmemory", "2304kb",
                        "--enable-debug-command", "yes");
                Connection client = Connection.to(cluster.node(0).port())) {
            write(redis.connection(), 2400, i -> "RPUSH queue " + SESSIONS.value(i));
            write(redis.connection(), 1000, i -> "XADD stream * job " + SESSIONS.value(i));
            write(redis.connection(), BATCH, i -> "HSET hash " + i + " " + SESSIONS.value(i));
            redis.ask("MSET", "a", "1", "b", "2", "c", "3");
            redis.ask("EXPIRE", "queue", "1000");
            String digest = digest(redis.connection());
            client.ask("COMPRESSION", "SLOTS", "0-16383", "DICTIONARY", SESSIONS.value(-1));
            client.configure("proto-max-bulk-len", "1mb");
            Run.expecting(0, "import", cluster.node(0).address(), "--from", redis.address());
            assertThat(digest(client)).isEqualTo(digest);
        }
    }

    @Test
    @Tag("system")
    void aReplicaOfRedisTakesDataThatFitCompressedAndRefusesOthers() {
        try (RedisServer redis = RedisServer.start("--repl-diskless-sync-delay", "0")) {
            write(redis.connection(), VALUES, CompressedFilesTest::session);
            String digest = digest(redis.connection());
            try (TestNode node = small(folder); Connection client = node.connect()) {
                client.configure("memory-limit", "64mb");
                client.ask("REPLICAOF", "127.0.0.1", Integer.toString(redis.port()));
                awaitFullSync(client);
                assertThat(digest(client)).isEqualTo(digest);
                await().until(() -> storedBytes(client) < MAXMEMORY);
                requireRefusalOfNoise(client);
                assertThat(digest(client)).isEqualTo(digest);
                assertThat(client.cli("CONFIG", "SET", "memory-limit", "0", "maxmemory", "0", "compression", "no")).isEqualTo("OK");
                await().until(() -> memory(client, "compression_dictionaries") == 0);
            }
        }
    }

    /** These values would fit if they compressed as the present ones do. */
    private static void requireRefusalOfNoise(Connection replica) {
        try (RedisServer redis = RedisServer.start("--repl-diskless-sync-delay", "0", "--rdbcompression", "no")) {
            write(redis.connection(), 1000, i -> "SET noise:" + i + " " + new WebSessions(i + 2, 30_000).value(i));
            replica.configure("memory-limit", "16mb");
            replica.ask("REPLICAOF", "127.0.0.1", Integer.toString(redis.port()));
            await().untilAsserted(() -> assertThat(replica.cli("PROBLEMS")).contains("do not fit into the memory"));
        }
    }

    @Test
    @Tag("system")
    void otherServersLoadTheFileButCannotReplicate() throws IOException {
        try (TestNode node = small(folder); Connection client = node.connect()) {
            client.ask("COMPRESSION", "SLOTS", "0-16383", "DICTIONARY", SESSIONS.value(-1));
            write(client, BATCH, CompressedFilesTest::session);
            write(client, BATCH, i -> "RPUSH list " + SESSIONS.value(i));
            write(client, BATCH, i -> "XADD stream * job " + SESSIONS.value(i));
            assertThat(memory(client, "compression_saved_bytes")).isPositive();
            client.ask("SAVE");
            for (Path program : List.of(Programs.installed("redis-server/bin/redis-server"),
                    Programs.installed("valkey-server/bin/valkey-server"))) {
                Path log = Files.createTempFile(folder, "server", ".log");
                try (RedisServer other = RedisServer.run(program.toString(), "--dir", folder.toString(), "--logfile", log.toString())) {
                    assertThat(digest(other.connection())).as("%s", program).isEqualTo(digest(client));
                    other.ask("REPLICAOF", "127.0.0.1", Integer.toString(node.port()));
                    await().untilAsserted(() -> assertThat(log).content().contains("This master compresses its values"));
                }
            }
        }
    }

    @Test
    @Tag("system")
    void aNodeWithoutTheLibraryLoadsAFileThatFitsButBecomesNoReplica() throws IOException {
        Path launcher = Files.writeString(folder.resolve("other-platform"),
                "#!/bin/sh\n_JAVA_OPTIONS='-Djava.library.path=/proc -Djava.io.tmpdir=/proc' exec '"
                        + TestLauncher.writeTo(folder) + "' \"$@\"\n");
        assertThat(launcher.toFile().setExecutable(true)).isTrue();
        try (TestNode node = small(folder); Connection client = node.connect()) {
            client.configure("repl-diskless-sync-delay", "0");
            await().until(() -> memory(client, "compression_slots") > 0);
            write(client, BATCH, CompressedFilesTest::session);
            client.ask("SAVE");
            Path copy = Files.createDirectory(folder.resolve("copy"));
            Files.copy(folder.resolve("dump.rdb"), copy.resolve("dump.rdb"));
            try (RedisServer other = RedisServer.run(launcher.toString(), "--dir", copy.toString(), "--repl-diskless-load", "disabled")) {
                assertThat(digest(other.connection())).isEqualTo(digest(client));
                other.ask("REPLICAOF", "127.0.0.1", Integer.toString(node.port()));
                await().untilAsserted(() -> assertThat(other.connection().cli("PROBLEMS")).contains("needs the native library"));
                assertThat(digest(other.connection())).isEqualTo(digest(client));

                client.configure("compression", "no");
                await().until(() -> other.connection().cli("INFO", "replication").contains("master_link_status:up"));
                client.configure("compression", "yes");
                await().until(() -> other.connection().cli("INFO", "replication").contains("master_link_status:down"));
            }
        }
    }

    @Test
    @Tag("system")
    void aStreamThatIsLoadedInPartsKeepsItsGroupsAndProducers() {
        try (TestNode node = TestNode.start(); Connection client = node.connect()) {
            write(client, BATCH, i -> "XADD stream IDMP producer " + i + " * job " + SESSIONS.value(i));
            client.ask("XGROUP", "CREATE", "stream", "workers", "0");
            client.ask("XREADGROUP", "GROUP", "workers", "alice", "STREAMS", "stream", ">");
            String payload = client.cli("DUMP", "stream");

            assertThat(client.cli("DEBUG", "RELOAD")).isEqualTo("OK");

            assertThat(client.cli("DUMP", "stream")).isEqualTo(payload);
        }
    }

    @Test
    @Tag("system")
    @Tag("seeded")
    void theEstimateForMixedDataIsWithin15Percent() throws IOException {
        List<IntFunction<String>> kinds = kinds();
        requireEstimate(Tier.size(30_000, 300_000), i -> kinds.get(i % kinds.size()).apply(i));
    }

    @Test
    @Tag("system")
    void theEstimateCoversPendingEntriesAndShortStreams() throws IOException {
        int entries = 30_000;
        requireEstimate(entries + 2, i -> i == 0 ? "XGROUP CREATE stream workers 0 MKSTREAM"
                : i <= entries ? "XADD stream * status waiting-for-a-worker-of-the-default-queue"
                : "XREADGROUP GROUP workers a STREAMS stream >");
        // each stream has one full node, and a nearly empty one
        requireEstimate(300 * 105, i -> "XADD stream:" + (i % 300) + " * status waiting-for-a-worker");
    }

    @Test
    @Tag("soak")
    void theEstimateForEachKindOfDataIsWithin15Percent() throws IOException {
        for (IntFunction<String> kind : kinds()) {
            requireEstimate(kind.apply(1).length() > 100 ? 60_000 : 400_000, kind);
        }
    }

    private static List<IntFunction<String>> kinds() {
        return List.of(CompressedFilesTest::session, i -> "SET counter:" + i + " " + i + " EX 100000",
                i -> "HSET job:" + i + " attempts 1 data " + SESSIONS.value(i), i -> "LPUSH queue " + SESSIONS.value(i),
                i -> "XADD stream * data " + SESSIONS.value(i), i -> "HSET large field:" + i + " " + i,
                i -> "ZADD scores " + (i * 7919L % 100_003) + " player:" + i, i -> "SADD tags:" + (i / 3000) + " member:" + i);
    }

    private void requireEstimate(int count, IntFunction<String> request) throws IOException {
        Path directory = Files.createTempDirectory(folder, "data");
        try (RedisServer redis = RedisServer.start("--dir", directory.toString(), "--rdbcompression", "no")) {
            write(redis.connection(), count, request);
            redis.ask("SAVE");
        }
        JsonNode estimate = Run.expecting(0, "check-rdb", directory.resolve("dump.rdb").toString(), "--json").json().get("memory");
        try (TestNode node = TestNode.start("--dir", directory.toString()); Connection client = node.connect()) {
            long plainBytes = storedBytes(client);
            assertThat(estimate.get("plainBytes").asLong()).as(request.apply(1)).isCloseTo(plainBytes, withinPercentage(15));
            client.configure("compression", "yes");
            await().during(Duration.ofSeconds(1)).untilAsserted(() -> {
                assertThat(memory(client, "compression_pending_slots")).isZero();
                assertThat(estimate.get("compressedBytes").asLong()).isCloseTo(storedBytes(client), withinPercentage(15));
            });
            assertThat(estimate.get("plainBytes").asLong()).isCloseTo(memory(client, "compression_plain_bytes"), withinPercentage(15));
            System.out.printf("%.12s: estimated %s, loaded %d and %d%n", request.apply(1), estimate, plainBytes, storedBytes(client));
        }
    }
}
