package io.granary.node.features.compression;

import static io.granary.node.kit.ClusterConnection.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.changes.CompressionEntry;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.kit.InfoText;
import io.granary.node.kit.OneRequest;
import io.granary.node.kit.TestNode;
import io.granary.node.simulation.Simulated;
import io.granary.node.zstd.Documents;
import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.slots.kit.Connection;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** The directive and the dictionaries, as an operator sees them. */
@Tag("system")
class ValueCompressionTest {

    private static final Documents SESSIONS = new Documents(1);
    private static final Documents JOBS = new Documents(2);
    /** Enough for a training without a request. */
    private static final int MANY = 4500;
    private static final int FEW = 600;
    private static final int BATCH = 100;
    /** A key takes less with the right dictionary, and twice as much without it. */
    private static final int COMPRESSED_BYTES_MAX = 300;

    @TempDir
    private Path folder;

    private static void fill(Connection client, Documents documents, int count) {
        for (int first = 0; first < count; first += BATCH) {
            assertThat(client.askAll(IntStream.range(first, first + BATCH).mapToObj(i -> request("SET", "k" + i, documents.text(i)))
                    .toList())).noneMatch(Frame::isError);
        }
    }

    private static void assertHas(Connection client, Documents documents, int count) {
        for (int first = 0; first < count; first += BATCH) {
            assertThat(client.askAll(IntStream.range(first, first + BATCH).mapToObj(i -> request("GET", "k" + i)).toList()))
                    .map(Frame::text).isEqualTo(IntStream.range(first, first + BATCH).mapToObj(documents::text).toList());
        }
    }

    private static long figure(Connection client, String name) {
        return InfoText.of(client, "memory").number("compression_" + name);
    }

    private static long dataBytes(Connection client) {
        return InfoText.of(client, "memory").number("mem_budget_data");
    }

    private static String status(Connection client, String field) {
        List<String> reply = client.ask("COMPRESSION", "STATUS").items().stream().map(Frame::text).toList();
        return reply.get(reply.indexOf(field) + 1);
    }

    private static void eventually(Runnable assertion) {
        await().pollInterval(Duration.ofMillis(200)).untilAsserted(assertion::run);
    }

    private static void awaitCompressed(Connection client, int count) {
        eventually(() -> {
            assertThat(figure(client, "saved_bytes")).isGreaterThan((long) count * (Documents.BYTES - COMPRESSED_BYTES_MAX));
            assertThat(figure(client, "pending_slots")).isZero();
            assertThat(figure(client, "dictionaries")).isEqualTo(1);
        });
    }

    private static void train(Connection client) {
        eventually(() -> assertThat(figure(client, "slots")).isPositive());
        assertThat(client.cli("COMPRESSION", "TRAIN")).isEqualTo("OK");
        eventually(() -> assertThat(status(client, "running")).isEqualTo("0"));
    }

    /** Fills a node with so many data that they fit only with their dictionary. */
    private static void fillUp(Connection client) {
        fill(client, SESSIONS, FEW);
        train(client);
        fill(client, SESSIONS, 5 * FEW);
        awaitCompressed(client, 5 * FEW);
        client.configure("maxmemory", "1500kb");
    }

    @Simulated
    void theDictionaryFollowsTheKindOfTheDataAlsoOnAReplica() {
        try (TestNode node = TestNode.start("--repl-diskless-sync-delay", "0"); Connection client = node.connect();
                TestNode other = TestNode.start("--replicaof", "127.0.0.1", "" + node.port()); Connection replica = other.connect()) {
            eventually(() -> assertThat(replica.cli("INFO", "replication")).contains("master_link_status:up"));
            fill(client, SESSIONS, MANY);
            client.configure("compression", "yes");
            awaitCompressed(client, MANY);

            fill(client, JOBS, MANY);
            awaitCompressed(client, MANY);

            eventually(() -> assertThat(figure(replica, "saved_bytes")).isEqualTo(figure(client, "saved_bytes")));
            assertHas(replica, JOBS, MANY);
            assertThat(status(replica, "trainings")).isEqualTo("0");
            assertThat(replica.cli("COMPRESSION", "TRAIN")).contains("from its primary");
        }
    }

    @Simulated
    void compressionEndsOnlyIfThePlainDataFit() {
        try (TestNode node = TestNode.start("--compression", "yes"); Connection client = node.connect()) {
            fillUp(client);
            assertThat(client.cli("CONFIG", "SET", "compression", "no")).containsPattern("would need [12].\\d+M more memory");
            assertThat(client.cli("COMPRESSION", "SLOTS", "0", "OFF")).contains("more memory");
            client.ask("CONFIG", "SET", "maxmemory", "5mb", "memory-group", "jobs pattern k* limit 2mb");
            eventually(() -> assertThat(client.cli("INFO", "memory")).contains("memory_groups_changing:0"));
            client.configure("compression", "no");
            eventually(() -> assertThat(client.cli("PROBLEMS")).contains("cannot turn compression off", "the memory group jobs"));
            awaitCompressed(client, 5 * FEW);

            client.configure("memory-group", "jobs pattern k* limit 4mb");
            eventually(() -> assertThat(figure(client, "dictionaries")).isZero());
            assertThat(figure(client, "saved_bytes")).isZero();
            assertHas(client, SESSIONS, 5 * FEW);
        }
    }

    @Simulated
    void aFullCacheAndItsReplicaEndCompressionByEvicting() {
        try (TestNode node = TestNode.start("--repl-diskless-sync-delay", "0", "--compression", "yes", "--maxmemory-policy", "allkeys-lru");
                Connection client = node.connect(); TestNode other = TestNode.start("--replicaof", "127.0.0.1", "" + node.port(),
                        "--compression", "yes", "--maxmemory-policy", "allkeys-lru"); Connection replica = other.connect()) {
            fillUp(client);
            awaitCompressed(replica, 5 * FEW);
            replica.configure("maxmemory", "1500kb");

            replica.configure("compression", "no");
            client.configure("compression", "no");

            for (Connection each : List.of(client, replica)) {
                eventually(() -> assertThat(figure(each, "dictionaries")).isZero());
                assertThat(dataBytes(each)).isBetween(1000L << 10, 1500L << 10);
            }
            assertThat(replica.cli("DBSIZE")).isEqualTo(client.cli("DBSIZE"));
        }
    }

    @Simulated
    void aMemoryGroupEvictsItsOwnKeysWhileTheyExpand() {
        try (TestNode node = TestNode.start("--compression", "yes", "--memory-group", "cache pattern k* limit 1mb policy allkeys-lru");
                Connection client = node.connect()) {
            client.ask("SET", "other", SESSIONS.text(0));
            fillUp(client);
            client.ask("CONFIG", "SET", "maxmemory", "0", "compression", "no");
            eventually(() -> assertThat(figure(client, "dictionaries")).isZero());
            assertThat(dataBytes(client)).isBetween(900L << 10, 1200L << 10);
            assertThat(client.ask("GET", "other").text()).isEqualTo(SESSIONS.text(0));
        }
    }

    @Simulated
    void aCacheWhosePermanentKeysDoNotFitRefusesAndEvictsNothing() {
        try (TestNode node = TestNode.start("--compression", "yes", "--maxmemory-policy", "volatile-lru");
                Connection client = node.connect()) {
            fillUp(client);
            client.ask("SET", "page", "x", "EX", "1000");
            client.configure("compression", "no");

            eventually(() -> assertThat(client.cli("PROBLEMS")).contains("even without the keys that may be evicted"));
            assertThat(client.ask("GET", "page").text()).isEqualTo("x");
            assertHas(client, SESSIONS, 5 * FEW);
        }
    }

    @Simulated
    void aCacheEndsCompressionByEvictingOnlyKeysWithAnExpiry() {
        try (TestNode node = TestNode.start("--compression", "yes", "--maxmemory-policy", "volatile-lru");
                Connection client = node.connect()) {
            fillUp(client);
            client.askAll(IntStream.range(FEW, 5 * FEW).mapToObj(i -> request("EXPIRE", "k" + i, "9999")).toList());
            client.configure("compression", "no");

            eventually(() -> assertThat(figure(client, "dictionaries")).isZero());
            assertHas(client, SESSIONS, FEW);
        }
    }

    @Simulated
    void aCacheEndsCompressionIfItsProtectedGroupsFit() {
        try (TestNode node = TestNode.start("--compression", "yes", "--maxmemory-policy", "allkeys-lru");
                Connection client = node.connect()) {
            client.configure("memory-group", "kept pattern k* reserve 300kb");
            fillUp(client);
            client.configure("compression", "no");
            eventually(() -> assertThat(client.cli("PROBLEMS")).contains("even without the keys that may be evicted"));
            assertHas(client, SESSIONS, 5 * FEW);

            client.configure("memory-group", "kept pattern k29* policy noeviction");
            eventually(() -> assertThat(figure(client, "dictionaries")).isZero());
            assertThat(client.ask("KEYS", "k29*").items()).hasSize(111);
        }
    }

    @Simulated
    void openValuesDisplaceFewKeysOfAMemoryGroup() throws InterruptedException {
        try (TestNode node = TestNode.start("--compression", "yes", "--memory-group", "cache pattern k* limit 1mb policy allkeys-lru");
                Connection client = node.connect()) {
            fillUp(client);
            client.configure("maxmemory", "16mb");
            for (int first = 0; first < 5 * FEW; first += BATCH) {
                client.askAll(IntStream.range(first, first + BATCH).mapToObj(i -> request("SETRANGE", "k" + i, "0", "x")).toList());
                Thread.sleep(100);
            }
            assertThat(figure(client, "open_bytes")).isBetween(1L, 300L << 10);
        }
    }

    /** Gives the slot a dictionary that fits none of its values, as a misleading sample would. */
    private static void adoptWorseDictionary(Connection client) {
        assertThat(client.ask(List.of(new CompressionEntry(SlotSet.ALL, JOBS.dictionary()).words())).text()).isEqualTo("OK");
    }

    @Simulated
    void aPrimaryReturnsFromADictionaryThatEnlargesItsDataAndSoDoItsCopies() throws InterruptedException {
        String[] durable = {"--dir", folder.toString(), "--appendonly", "yes", "--appendfsync", "always", "--compression", "yes",
            "--repl-diskless-sync-delay", "0"};
        try (TestNode node = TestNode.start(durable); Connection client = node.connect();
                TestNode other = TestNode.start("--replicaof", "127.0.0.1", "" + node.port()); Connection replica = other.connect()) {
            fillUp(client);
            awaitCompressed(replica, 5 * FEW);
            replica.configure("maxmemory", "1500kb");
            Thread.sleep(200);
            adoptWorseDictionary(client);
            for (int i = 0; i < 500; i++) {
                assertThat(List.of(dataBytes(client), dataBytes(replica))).allMatch(bytes -> bytes < (1600 << 10));
                Thread.sleep(2);
            }
            assertThat(status(client, "problem")).contains("has enlarged the data");
            awaitCompressed(client, 5 * FEW);
            awaitCompressed(replica, 5 * FEW);
            assertHas(replica, SESSIONS, 5 * FEW);
        }
        try (TestNode node = TestNode.start(durable); Connection client = node.connect()) {
            awaitCompressed(client, 5 * FEW);
            assertThat(InfoText.of(client, "stats").number("evicted_keys")).isZero();
        }
    }

    @Simulated
    void aSmallerReplicaStopsAtItsLimitIfItsPrimaryKeepsAWorseDictionary() {
        try (TestNode node = TestNode.start("--repl-diskless-sync-delay", "0", "--compression", "yes"); Connection client = node.connect();
                TestNode other = TestNode.start("--replicaof", "127.0.0.1", "" + node.port()); Connection replica = other.connect()) {
            fillUp(client);
            awaitCompressed(replica, 5 * FEW);
            client.configure("maxmemory", "0");
            replica.configure("maxmemory", "1500kb");
            adoptWorseDictionary(client);

            eventually(() -> assertThat(replica.cli("PROBLEMS")).contains("cannot convert its remaining values"));
            assertThat(dataBytes(replica)).isLessThan(1600 << 10);
            assertHas(replica, SESSIONS, 5 * FEW);
        }
    }

    @Simulated
    void editedValuesStayOpenUntilWritesNeedTheirMemory() throws InterruptedException {
        try (TestNode node = TestNode.start("--compression", "yes"); Connection client = node.connect()) {
            fillUp(client);
            client.configure("maxmemory", "8mb");
            Thread.sleep(200);
            client.askAll(IntStream.range(0, 5 * FEW).mapToObj(i -> request("SETRANGE", "k" + i, "0", "x")).toList());
            Thread.sleep(5000);
            assertThat(figure(client, "open_bytes")).isGreaterThan(2 << 20);

            assertThat(client.askAll(IntStream.range(0, 60).mapToObj(i -> request("SET", "large" + i, "x".repeat(95_000))).toList()))
                    .noneMatch(Frame::isError);
        }
    }

    @Simulated
    void scriptsLeaveFewValuesOpenIfTheMemoryHasShrunkSinceTheLastTick() throws InterruptedException {
        try (TestNode node = TestNode.start("--compression", "yes", "--memory-limit", "128mb"); Connection client = node.connect()) {
            fill(client, SESSIONS, FEW);
            train(client);
            IntStream.range(0, 300).forEach(i -> client.ask("SET", "large" + i, "x".repeat(60_000)));
            // an overwritten value keeps its charge, but not its memory
            for (int i = 0; i < 300; i++) {
                client.ask("SETRANGE", "large" + i, "0", "y");
                client.ask("SET", "large" + i, "x".repeat(60_000));
                Thread.sleep(5);
            }
            Thread.sleep(200);
            assertThat(client.askAll(List.of(request("CONFIG", "SET", "memory-limit", "16mb"),
                    request("EVAL", "for i = 0, 299 do redis.call('GETBIT', 'large' .. i, 0) end return 'read'", "0"),
                    request("EVAL", "for i = 0, 299 do redis.call('SETRANGE', 'large' .. i, 0, 'y') end return 'edited'", "0"))))
                    .map(Frame::text).containsExactly("OK", "read", "edited");
            assertThat(dataBytes(client)).isLessThan(8 << 20);
        }
    }

    @Simulated
    void aFullCacheEvictsUpToAnEighthForTheBitmapsThatItKeepsReading() throws InterruptedException {
        try (TestNode node = TestNode.start("--compression", "yes", "--maxmemory-policy", "allkeys-lru");
                Connection client = node.connect()) {
            fillUp(client);
            IntStream.range(0, 100).forEach(i -> client.ask("SET", "bits" + i, "0".repeat(4000)));
            client.configure("maxmemory", Long.toString(dataBytes(client)));
            Thread.sleep(200);
            for (int round = 0; round < 40; round++) {
                client.askAll(IntStream.range(0, 100).mapToObj(i -> request("GETBIT", "bits" + i, "1")).toList());
                Thread.sleep(100);
            }
            long limit = InfoText.of(client, "memory").number("maxmemory");
            assertThat(figure(client, "open_bytes")).isBetween(limit / 10, limit / 7);
            assertThat(dataBytes(client)).isLessThan(limit + limit / 50);
        }
    }

    @Simulated
    void writesCountPlainBytesWhileTheValuesExpand() {
        try (TestNode node = TestNode.start("--compression", "yes"); Connection client = node.connect()) {
            fillUp(client);
            client.ask("CONFIG", "SET", "compression", "no", "maxmemory", "4mb");
            assertThat(client.askAll(List.of(request("COMPRESSION", "SLOTS", "0", "OFF"), request("SETRANGE", "a", "1500000", "x"),
                    request("SET", "b", "x"))).getLast().text()).startsWith("OOM");
        }
    }

    @Simulated
    void aNodeThatRestartsWithoutTheDirectiveKeepsItsDataCompressedUntilTheyFit() {
        try (TestNode node = TestNode.start("--dir", folder.toString(), "--appendonly", "yes", "--appendfsync", "always",
                "--compression", "yes"); Connection client = node.connect()) {
            fillUp(client);
        }
        try (TestNode node = TestNode.start("--dir", folder.toString(), "--appendonly", "yes", "--maxmemory", "1500kb");
                Connection client = node.connect()) {
            awaitCompressed(client, 5 * FEW);
            eventually(() -> assertThat(client.cli("PROBLEMS")).contains("compression-refused", "cannot turn compression off"));
            client.configure("maxmemory", "0");
            eventually(() -> assertThat(figure(client, "saved_bytes")).isZero());
            eventually(() -> assertThat(client.cli("PROBLEMS")).doesNotContain("compression-refused"));
            assertHas(client, SESSIONS, 5 * FEW);
        }
    }

    @Simulated
    void theDictionaryOfFlushedKeysStaysOnlyForTheirUndo() throws InterruptedException {
        try (TestNode node = TestNode.start("--compression", "yes"); Connection client = node.connect()) {
            fillUp(client);
            client.ask("FLUSHALL");
            Thread.sleep(2000);
            client.ask("COMPRESSION", "TRAIN");
            Thread.sleep(4000);
            assertThat(status(client, "problem")).contains("flushed keys");
            client.configure("compression", "no");
            Thread.sleep(4000);
            client.configure("compression", "yes");
            client.ask("UNDO", "FLUSHALL");
            awaitCompressed(client, 5 * FEW);
            assertHas(client, SESSIONS, 5 * FEW);

            client.ask("FLUSHALL");
            client.ask("MEMORY", "PURGE");
            eventually(() -> assertThat(figure(client, "dictionary_bytes")).isZero());
        }
    }

    @Simulated
    void aSmallerReplicaVetoesTheEndOfCompressionAndKeepsItsKeysIfItComesAnyway() throws InterruptedException {
        int keys = 12_000;
        try (TestNode node = TestNode.start("--repl-diskless-sync-delay", "0", "--compression", "yes"); Connection client = node.connect();
                TestNode other = TestNode.start("--replicaof", "127.0.0.1", "" + node.port(), "--memory-limit", "9mb",
                        "--repl-backlog-size", "64kb", "--compression", "yes"); Connection replica = other.connect()) {
            fill(client, SESSIONS, FEW);
            train(client);
            awaitCompressed(replica, FEW);
            fill(client, SESSIONS, keys);
            awaitCompressed(replica, keys);
            assertThat(replica.cli("CONFIG", "SET", "compression", "no")).contains("more memory");

            assertThat(replica.cli("CONFIG", "SET", "memory-limit", "0", "compression", "no")).isEqualTo("OK");
            replica.configure("memory-limit", "9mb");
            Thread.sleep(2000);
            assertThat(client.cli("CONFIG", "SET", "compression", "no")).contains("the replica 127.0.0.1:" + other.port() + " cannot hold");
            // an absent replica has no veto
            replica.ask("REPLICAOF", "127.0.0.1", "1");
            eventually(() -> assertThat(client.cli("CONFIG", "SET", "compression", "no")).isEqualTo("OK"));
            client.ask("COMPRESSION", "SLOTS", "0", "OFF");
            replica.ask("REPLICAOF", "127.0.0.1", "" + node.port());
            Thread.sleep(4000);
            assertThat(client.cli("INFO", "stats")).contains("sync_partial_ok:1");
            assertThat(figure(replica, "pending_slots")).isEqualTo(1);

            replica.ask("REPLICAOF", "NO", "ONE");
            awaitCompressed(replica, keys);
            assertHas(replica, SESSIONS, keys);
        }
    }

    @Simulated
    void aRequestReplacesTheDictionaryWithoutAGain() {
        try (TestNode node = TestNode.start("--compression", "yes"); Connection client = node.connect()) {
            fill(client, SESSIONS, FEW);
            train(client);
            train(client);
            assertThat(status(client, "adopted")).isEqualTo("2");
            awaitCompressed(client, FEW);
        }
    }

    @Simulated
    void theDirectiveReachesAllNodesOfACluster() {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(2, 1, "--cluster-shared", "settings")) {
            for (String value : List.of("yes", "no")) {
                assertThat(OneRequest.cli(cluster.node(0), "CONFIG", "SET", "compression", value)).isEqualTo("OK");
                eventually(() -> assertThat(cluster.nodes()).allSatisfy(node -> assertThat(OneRequest.ask(node, "INFO", "memory"))
                        .contains("compression_slots:" + (value.equals("yes") ? Slot.COUNT : 0))));
            }
        }
    }

    @Simulated
    void aPausedPrimaryLogsNoChange() throws InterruptedException {
        try (TestNode node = TestNode.start(); Connection client = node.connect()) {
            client.ask("CLIENT", "PAUSE", "5000", "WRITE");
            client.configure("compression", "yes");
            Thread.sleep(3000);
            assertThat(figure(client, "slots")).isZero();
            eventually(() -> assertThat(figure(client, "slots")).isEqualTo(1));
        }
    }

    @Simulated
    void anOlderReplicaPreventsCompression() {
        try (TestNode node = TestNode.start(); Connection client = node.connect(); Connection older = node.connect()) {
            older.request("PSYNC", "?", "-1");
            eventually(() -> assertThat(client.cli("INFO", "replication")).contains("connected_slaves:1"));
            assertThat(client.cli("CONFIG", "SET", "compression", "yes")).contains("cannot compress values. Replace it");
            assertThat(figure(client, "enabled")).isZero();
        }
    }

    @Simulated
    void invalidRequestsChangeNothing() {
        try (TestNode node = TestNode.start(); Connection client = node.connect()) {
            assertThat(client.cli("COMPRESSION", "TRAIN")).contains("turned off");
            for (String slots : List.of("", " ", "x", "5-1", "16384", "-1")) {
                assertThat(client.cli("COMPRESSION", "SLOTS", slots, "DICTIONARY", "")).contains("out of range slot");
            }
            assertThat(client.cli("COMPRESSION", "SLOTS", "0", "DICTIONARY")).contains("syntax error");
            assertThat(client.cli("COMPRESSION", "SLOTS", "0", "DICTIONARY", "x".repeat(70_000))).contains("at most 65536 bytes");
            byte[] cut = Arrays.copyOf(SESSIONS.dictionary(), 20);
            assertThat(client.ask(List.of(new CompressionEntry(SlotSet.ALL, cut).words())).text()).contains("corrupt");
            client.ask("ACL", "SETUSER", "default", "-@all", "+@write", "+info");
            assertThat(client.cli("COMPRESSION", "SLOTS", "0", "DICTIONARY", "")).contains("NOPERM");
            assertThat(figure(client, "dictionaries")).isZero();
        }
    }
}
