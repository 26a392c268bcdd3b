package io.granary.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.kit.ClusterConnection;
import io.granary.node.kit.TestNode;
import io.granary.node.simulation.Simulated;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** What clients see of a node with a {@code memory-limit}. */
@Tag("system")
class MemoryLimitTest {

    private static final long MB = 1 << 20;
    private static final int VALUE_BYTES = 16_000;
    private static final String WRITTEN = "OK";
    private static final String BEYOND_LIMIT = "OOM the request needs more memory";
    private static final String REFUSED = "OOM command not allowed when used memory > 'memory-limit'.";

    private int keys;

    private static TestNode node(String maxmemory, String... more) {
        return TestNode.start(Stream.concat(Stream.of("--memory-limit", "16mb", "--maxmemory", maxmemory,
                "--maxmemory-policy", "allkeys-lru", "--repl-diskless-sync-delay", "0", "--appendonly", "no"), Stream.of(more))
                .toArray(String[]::new));
    }

    /** The folder of a {@link TestNode} may be on a tmpfs, where a file saves no memory. */
    private static SimulatedServer withDisk(Path folder, String... directives) throws IOException {
        SimulatedServer server = new SimulatedServer(folder, List.of(directives));
        server.start();
        return server;
    }

    /** Returns the first error, or {@link #WRITTEN}. */
    private String write(Connection client, int mb) {
        String reply = WRITTEN;
        for (long bytes = 0; bytes < mb * MB && reply.equals(WRITTEN); bytes += VALUE_BYTES) {
            reply = client.ask("SET", "key" + keys++, "x".repeat(VALUE_BYTES)).text();
        }
        return reply;
    }

    private static long info(Connection client, String field) {
        return client.ask("INFO").text().lines().filter(line -> line.startsWith(field + ":"))
                .mapToLong(line -> Long.parseLong(line.substring(field.length() + 1))).findFirst().orElseThrow();
    }

    @Simulated
    void withoutMaxmemoryAFullNodeEvictsNothingAndServesReadsAndDeletions() {
        try (TestNode node = node("0"); Connection client = node.connect()) {
            assertThat(write(client, 20)).isEqualTo(REFUSED);
            assertThat(info(client, "evicted_keys")).isZero();
            assertThat(info(client, "mem_budget_data")).isBetween(13 * MB, 15 * MB);
            await().until(() -> client.cli("PROBLEMS").contains("its memory is full (memory-limit 16.00M)"));
            assertThat(client.ask("GET", "key0").text()).hasSize(VALUE_BYTES);
            assertThat(client.ask("DEL", "key0", "key1", "key2").text()).isEqualTo("3");
            assertThat(client.cli("SET", "small", "1")).isEqualTo("OK");
            client.configure("memory-limit", "0");
            assertThat(write(client, 4)).isEqualTo(WRITTEN);
        }
    }

    @Simulated
    void aCacheWhoseMaxmemoryIsTooHighEvictsOnlyForItsWrites() {
        try (TestNode node = node("1gb"); Connection client = node.connect()) {
            assertThat(write(client, 20)).isEqualTo(WRITTEN);
            assertThat(info(client, "memory_limit_used")).isLessThan(15 * MB);
            String size = client.cli("DBSIZE");
            client.configure("memory-limit", "8mb");
            await().during(Duration.ofSeconds(8)).until(() -> client.cli("DBSIZE").equals(size));
        }
    }

    @Simulated
    void aCacheWaitsOutABurstAndEvictsInALastingShortage() {
        try (TestNode node = node("48mb", "--memory-limit", "64mb", "--active-defrag-ignore-bytes", "100kb");
                Connection client = node.connect(); Connection operator = node.connect()) {
            write(client, 46);
            operator.configure("memory-limit", "46mb");
            assertThat(client.request("SET", "small", "1").isSilent(2000)).isTrue();
            operator.configure("memory-limit", "64mb");
            assertThat(client.frame().text()).isEqualTo(WRITTEN);
            assertThat(info(client, "evicted_keys")).isZero();

            operator.configure("memory-limit", "46mb");
            assertThat(write(client, 4)).isEqualTo(WRITTEN);
            assertThat(info(client, "mem_budget_data")).isGreaterThan(38 * MB);
            assertThat(info(client, "memory_limit_used")).isLessThan(46 * MB);
        }
    }

    @Simulated
    void storedDataAboveTheLimitAreLoadedAndKept(@TempDir Path folder) {
        try (TestNode before = node("20mb", "--dir", folder.toString(), "--memory-limit", "0"); Connection client = before.connect()) {
            assertThat(write(client, 17)).isEqualTo(WRITTEN);
            assertThat(client.cli("SAVE")).isEqualTo("OK");
        }
        try (TestNode after = node("20mb", "--dir", folder.toString()); Connection client = after.connect()) {
            await().until(() -> client.cli("PROBLEMS").contains("its memory is full"));
            assertThat(client.ask("DBSIZE").text()).isEqualTo(Integer.toString(keys));
        }
    }

    /** These data are above the size at which a node without {@code maxmemory} stops their growth. */
    private void saveNearlyAllThatFits(Path folder) {
        try (TestNode node = node("0", "--dir", folder.toString(), "--memory-limit", "16640kb"); Connection client = node.connect()) {
            assertThat(write(client, 20)).isEqualTo(REFUSED);
            assertThat(client.cli("SAVE")).isEqualTo("OK");
        }
    }

    @Simulated
    void storedDataThatJustFitKeepTheirRoom(@TempDir Path folder) {
        saveNearlyAllThatFits(folder);
        try (TestNode node = node("0", "--dir", folder.toString()); Connection client = node.connect()) {
            await().until(() -> client.cli("PROBLEMS").contains("memory-full"));
            IntStream.range(0, 20).forEach(i -> client.ask("DEL", "key" + i));
            await().pollDelay(Duration.ofSeconds(2)).until(() -> !client.cli("PROBLEMS").contains("memory-full"));
            assertThat(IntStream.range(0, 20).mapToObj(i -> client.cli("SET", "key" + i, "y".repeat(VALUE_BYTES)))).containsOnly(WRITTEN);
            assertThat(write(client, 1)).isEqualTo(REFUSED);
        }
    }

    @Simulated
    void aMaxmemoryThatJustFitsKeepsItsMeaning() {
        try (TestNode node = node("14900kb"); Connection client = node.connect()) {
            write(client, 14);
            while (info(client, "mem_budget_data") + 2 * VALUE_BYTES < info(client, "maxmemory")) {
                assertThat(client.cli("SET", "key" + keys++, "x".repeat(VALUE_BYTES))).isEqualTo(WRITTEN);
                assertThat(info(client, "evicted_keys")).isZero();
            }
            assertThat(write(client, 4)).isEqualTo(WRITTEN);
            assertThat(info(client, "memory_limit_used")).isLessThan(16 * MB);
        }
    }

    @Simulated
    void aCompressedBitmapThatDoesNotFitIsRefusedAndLeavesNothing() {
        try (TestNode node = node("0", "--memory-limit", "0", "--bitmap-default-roaring", "yes"); Connection client = node.connect()) {
            client.ask("SET", "dense", "U".repeat(3 << 20));
            client.ask("SETRANGE", "sparse", Long.toString(3 * MB), "x");
            client.ask("BITOP", "OR", "compressed", "dense");
            long dataBytes = info(client, "mem_budget_data");
            client.configure("memory-limit", Long.toString(info(client, "memory_limit_used") + 2 * MB));
            assertThat(client.cli("BITOP", "NOT", "result", "compressed")).contains(BEYOND_LIMIT);
            await().until(() -> info(client, "mem_budget_data") < dataBytes + MB / 8);
            assertThat(client.cli("SETBIT", "dense", "0", "1")).contains(BEYOND_LIMIT);
            await().until(() -> info(client, "mem_budget_data") < dataBytes + MB / 8);
            assertThat(client.ask("GETRANGE", "dense", "0", "0").text()).isEqualTo("U");
            assertThat(client.cli("BITOP", "NOT", "result", "sparse")).doesNotContain("(error)");
        }
    }

    @Simulated
    void aResultThatDoesNotFitIsRefusedAndLeavesNothing() {
        try (TestNode node = node("0"); Connection client = node.connect()) {
            for (int i = 0; i < 200; i++) {
                client.ask("SADD", "set", i + "x".repeat(VALUE_BYTES));
                client.ask("GEOADD", "places", "0", "0", i + "x".repeat(VALUE_BYTES));
            }
            client.ask("SETRANGE", "bits", Long.toString(2 * MB), "x");
            long dataBytes = info(client, "mem_budget_data");
            client.configure("memory-limit", Long.toString(info(client, "memory_limit_used") + 3 * MB));
            List<String> requests = List.of("SUNIONSTORE result set", "SINTERSTORE result set set", "ZUNIONSTORE result 1 set",
                    "ZRANGESTORE result places 0 -1", "SORT set ALPHA LIMIT 0 1", "GEORADIUS places 0 0 1 km", "BITOP NOT result bits");
            assertThat(requests).allSatisfy(request -> assertThat(client.cli(request.split(" "))).contains(BEYOND_LIMIT));
            assertThat(info(client, "mem_budget_data")).isLessThan(dataBytes + MB / 8);
            client.configure("memory-limit", "64mb");
            assertThat(requests).allSatisfy(request -> assertThat(client.cli(request.split(" "))).doesNotContain("(error)"));
        }
    }

    @Simulated
    void aScriptCannotWriteBeyondTheLimit() {
        try (TestNode node = node("0"); Connection client = node.connect()) {
            String script = "for i = 1, 2000 do redis.call('SETRANGE', i, 16000, 'x') end";
            assertThat(client.cli("EVAL", script, "0")).contains(BEYOND_LIMIT);
            assertThat(info(client, "memory_limit_used")).isLessThan(16 * MB);
        }
    }

    @Simulated
    void aSlowReaderWaitsAndCostsNoKey() {
        try (TestNode node = node("auto"); Connection client = node.connect(); Connection slow = Connection.raw(node.port(), 4096)) {
            write(client, 12);
            int requests = 1200;
            slow.send("GET key0\r\n".repeat(requests));
            await().until(() -> info(client, "memory_pressure") > 0);
            slow.request("PING");
            assertThat(client.cli("SET", "small", "1")).isEqualTo("OK");
            assertThat(info(client, "keyspace_hits")).isLessThan(requests);
            for (int i = 0; i < requests; i++) {
                assertThat(slow.frame().text()).hasSize(VALUE_BYTES);
            }
            assertThat(slow.frame().text()).isEqualTo("PONG");
            assertThat(info(client, "evicted_keys")).isZero();
        }
    }

    @Simulated
    void flushedKeysGiveWayToNewOnes() {
        try (TestNode node = node("auto", "--maxmemory-policy", "noeviction"); Connection client = node.connect()) {
            write(client, 12);
            client.ask("FLUSHALL");
            await().until(() -> info(client, "mem_budget_flushed") >= 12 * MB);
            assertThat(write(client, 12)).isEqualTo(WRITTEN);
            assertThat(info(client, "memory_limit_used")).isLessThan(16 * MB);
        }
    }

    @Simulated
    void aShortRequestCreatesNoValueThatDoesNotFit() {
        try (TestNode node = node("auto"); Connection client = node.connect()) {
            client.ask("SETRANGE", "large", "9000000", "x");
            client.ask("BLESS", "SET", "large", "NO-EVICT");
            assertThat(client.ask("COPY", "large", "second").text()).startsWith("OOM").contains("memory-limit");
            assertThat(client.ask("CMS.INITBYDIM", "sketch", "2000000", "1").text()).startsWith("OOM").contains("memory-limit");
            assertThat(client.ask("DBSIZE").text()).isEqualTo("1");
        }
    }

    @Simulated
    void aFullReplicaRecoversWhenItsPrimaryHasDeletedKeys(@TempDir Path folder) throws IOException {
        try (SimulatedServer primary = withDisk(folder, "--repl-diskless-sync-delay", "0");
                SimulatedServer replica = withDisk(folder, "--memory-limit", "16mb", "--repl-timeout", "15");
                Connection ofPrimary = primary.connect(); Connection ofReplica = replica.connect()) {
            ofReplica.ask("REPLICAOF", "127.0.0.1", Integer.toString(primary.port()));
            ofPrimary.ask("SET", "large", "x");
            assertThat(ofPrimary.ask("WAIT", "1", "5000").text()).isEqualTo("1");
            ofPrimary.ask("SETRANGE", "large", "20000000", "x");
            await().until(() -> ofReplica.cli("PROBLEMS").contains("takes no changes from its primary"));
            ofPrimary.ask("DEL", "large");
            ofPrimary.ask("SET", "small", "1");
            await().until(() -> ofReplica.cli("KEYS", "*").equals("1) \"small\""));
        }
    }

    @Simulated
    void aFullReplicaStopsReadingUntilItHasRoom() {
        try (TestNode primary = node("0", "--memory-limit", "0"); TestNode replica = node("auto");
                Connection ofPrimary = primary.connect(); Connection ofReplica = replica.connect()) {
            ofReplica.ask("REPLICAOF", "127.0.0.1", Integer.toString(primary.port()));
            write(ofPrimary, 1);
            assertThat(ofPrimary.ask("WAIT", "1", "5000").text()).isEqualTo("1");
            write(ofPrimary, 20);
            assertThat(ofPrimary.ask("WAIT", "1", "2000").text()).isEqualTo("0");
            assertThat(info(ofReplica, "memory_limit_used")).isLessThan(16 * MB);
            assertThat(ofReplica.cli("PROBLEMS")).contains("takes no changes from its primary");
            ofReplica.configure("memory-limit", "32mb");
            assertThat(ofPrimary.ask("WAIT", "1", "5000").text()).isEqualTo("1");
            assertThat(ofReplica.ask("DBSIZE").text()).isEqualTo(Integer.toString(keys));
        }
    }

    /** Each value has about 20 MB, and each payload less than 2 MB. */
    @Simulated
    void restoreCountsTheRealSizeOfAPayload() {
        String loop = "local long = string.rep('x', 4000) for i = 1, 5000 do redis.call(%s) end";
        try (TestNode large = node("0", "--memory-limit", "0"); TestNode small = node("0");
                Connection source = large.connect(); Connection target = small.connect()) {
            byte[] zeros = dump(source, "redis.call('SETBIT', KEYS[1], 8 * 20000000 - 1, 0)");
            Map<String, byte[]> payloads = new TreeMap<>(Map.of(
                    "string", zeros,
                    "sketch", packedAsByRedis(dump(source, "redis.call('CMS.INITBYDIM', KEYS[1], 1000000, 5)"), zeros),
                    "list", dump(source, loop.formatted("'RPUSH', KEYS[1], long")),
                    "hash", dump(source, loop.formatted("'HSET', KEYS[1], i, long")),
                    "set", dump(source, loop.formatted("'SADD', KEYS[1], long .. i")),
                    "sorted set", dump(source, loop.formatted("'ZADD', KEYS[1], i, long .. i")),
                    "stream", dump(source, loop.formatted("'XADD', KEYS[1], '*', 'f', long")),
                    "JSON", dump(source, "redis.call('JSON.SET', KEYS[1], '$', '[]') "
                            + loop.formatted("'JSON.ARRAPPEND', KEYS[1], '$', '\"' .. long .. '\"'"))));
            assertThat(payloads).allSatisfy((type, payload) -> {
                assertThat(payload.length).as(type).isLessThan(2 << 20);
                List<byte[]> restore = new ArrayList<>(ClusterConnection.request("RESTORE", "key", "0", "", "REPLACE"));
                restore.set(3, payload);
                target.ask("SET", "key", "former");
                assertThat(target.ask(restore).text()).as(type).startsWith(BEYOND_LIMIT);
                assertThat(target.ask("GET", "key").text()).isEqualTo("former");

                target.configure("memory-limit", "128mb");
                assertThat(target.ask(restore).text()).as(type).isEqualTo(WRITTEN);
                target.ask("DEL", "key");
                await().until(() -> info(target, "mem_budget_data") < MB);
                target.configure("memory-limit", "16mb");
            });
        }
    }

    private static byte[] dump(Connection source, String script) {
        source.ask("DEL", "key");
        assertThat(source.cli("EVAL", script, "1", "key")).as(script).isEqualTo("(nil)");
        return ((Frame.Bulk) source.ask("DUMP", "key")).bytes();
    }

    /** Replaces the 20,000,000 zeros at the end of a module's payload by those of a string. A checksum of 0 is not verified. */
    private static byte[] packedAsByRedis(byte[] module, byte[] string) {
        int footer = 10;
        int afterZeros = module.length - footer - 1;
        int beforeLength = afterZeros - 20_000_000 - 5;
        return ByteBuffer.allocate(beforeLength + string.length).put(module, 0, beforeLength).put(string, 1, string.length - 1 - footer)
                .put(module, afterZeros, 1 + footer - Long.BYTES).array();
    }
}
