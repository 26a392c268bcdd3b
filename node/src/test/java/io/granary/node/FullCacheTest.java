package io.granary.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** A full node evicts keys, or uses the disk, for whatever needs memory. Its data leave about 1 MB beside the reserve. */
@Tag("system")
class FullCacheTest {

    private static final int MB = 1 << 20;
    private static final String VALUE = "x".repeat(16_000);
    private static final String LARGE = "y".repeat(3 * MB);
    private static final int DOCUMENTS = 200;
    private static final String REFUSAL_REPORT = "had no memory for a client";

    @TempDir
    private Path directory;
    private final List<AutoCloseable> resources = new ArrayList<>();
    private SimulatedServer server;
    private Connection client;
    private int keys;

    private void start(String... directives) throws IOException {
        server = server(Stream.concat(Stream.of("--memory-limit", "32mb", "--maxmemory", "28mb", "--maxmemory-policy", "allkeys-lru"),
                Stream.of(directives)).toArray(String[]::new));
        client = connect();
    }

    private SimulatedServer server(String... directives) throws IOException {
        SimulatedServer started = new SimulatedServer(directory, List.of(directives));
        resources.add(started);
        started.start();
        return started;
    }

    private Connection connect() throws IOException {
        Connection connection = server.connect().timeoutMs(60_000);
        resources.add(connection);
        return connection;
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable resource : resources.reversed()) {
            resource.close();
        }
    }

    /** Writes until the node evicts a key or refuses. */
    private void fill() {
        long evicted = info("evicted_keys");
        for (int batch = 0; batch < 1000 && info("evicted_keys") == evicted; batch++) {
            for (int i = 0; i < 16; i++) {
                if (client.ask("SET", "key" + keys++, VALUE).isError()) {
                    return;
                }
            }
        }
    }

    private long info(String field) {
        return info(client, field);
    }

    private static long info(Connection connection, String field) {
        return connection.ask("INFO").text().lines().filter(line -> line.startsWith(field + ":"))
                .mapToLong(line -> Long.parseLong(line.substring(field.length() + 1))).findFirst().orElseThrow();
    }

    /** Stores the large value under a full cache, in which it is the oldest key. */
    private void fillAboveLargeValue() throws IOException {
        start("--maxmemory-policy", "volatile-ttl", "--appendonly", "no");
        client.ask("SET", "large", LARGE);
        for (int i = 0; i < 1800; i++) {
            client.ask("SET", "key" + i, VALUE, "EX", "9999");
        }
        assertThat(info("evicted_keys")).isPositive();
        client.ask("EXPIRE", "large", "999");
    }

    @Simulated
    void aRunawayScriptDoesNotEmptyTheCache() throws IOException {
        start();
        fill();
        long before = Long.parseLong(client.ask("DBSIZE").text());

        assertThat(client.ask("EVAL_RO", "local t = {} for i = 1, 1e4 do t[i] = string.rep('x', 1e5) .. i end", "0").isError()).isTrue();
        assertThat(Long.parseLong(client.ask("DBSIZE").text())).isGreaterThan(before / 2);
    }

    @Simulated
    void anEndlessReplyOfAScriptWithALargeKeyDoesNotEmptyTheCache() throws IOException {
        fillAboveLargeValue();
        long before = Long.parseLong(client.ask("DBSIZE").text());

        String script = "local t, s = {}, string.rep('x', 1e5) for i = 1, 1e4 do t[i] = s end return t";
        assertThat(client.ask("EVAL_RO", script, "1", "large").isError()).isTrue();
        assertThat(Long.parseLong(client.ask("DBSIZE").text())).isGreaterThan(before / 4);
    }

    @Simulated
    void aLargeRequestEvictsKeysAndTheDataGrowAgain() throws IOException {
        start("--activedefrag", "no");
        fill();
        long fullBytes = info("mem_budget_data");
        assertThat(client.cli("SET", "large", LARGE)).isEqualTo("OK");
        assertThat(info("mem_budget_data")).isBetween(fullBytes / 3, fullBytes);
        assertThat(info("memory_limit_used")).isLessThan(32L * MB);
        assertThat(client.cli("PROBLEMS")).doesNotContain(REFUSAL_REPORT);
        fill();
        assertThat(info("mem_budget_data")).isGreaterThan(fullBytes - MB);
    }

    @Simulated
    void eachLargeRequestOfAPipelineEvictsKeys() throws IOException {
        start();
        fill();
        client.send("SETRANGE first 9000000 x\r\nSETRANGE second 9000000 x\r\n");
        assertThat(client.frame().text()).isEqualTo("9000001");
        assertThat(client.frame().text()).isEqualTo("9000001");
    }

    @Simulated
    void aLargeValueWaitsForTheMemoryOfADeletedOne() throws IOException {
        start();
        client.ask("SET", "small", "1");
        client.ask("SETRANGE", "large", "20000000", "x");
        for (String policy : List.of("allkeys-lru", "noeviction")) {
            client.configure("maxmemory-policy", policy);
            client.send("DEL large\r\nSETRANGE large 20000000 x\r\n");
            assertThat(client.frame().text()).isEqualTo("1");
            assertThat(client.frame().text()).as(policy).isEqualTo("20000001");
        }
        assertThat(info("evicted_keys")).isZero();
    }

    @Simulated
    void aLargeReplyEvictsOtherKeysThanItsOwn() throws IOException {
        fillAboveLargeValue();
        assertThat(client.ask("GET", "large").text()).hasSize(LARGE.length());
        assertThat(client.ask("INFO", "errorstats").text()).doesNotContain("errorstat_");
    }

    @Simulated
    void aTransactionStartsOverAndRunsOnce() throws IOException {
        fillAboveLargeValue();
        Stream.of("WATCH count", "MULTI", "INCR count", "GET large").forEach(request -> client.ask(request.split(" ")));
        List<Frame> replies = client.ask("EXEC").items();
        assertThat(replies.getFirst().text()).isEqualTo("1");
        assertThat(replies.getLast().text()).hasSize(LARGE.length());
    }

    @Simulated
    void aTransactionKeepsWatchingWhileItWaitsForMemory() throws IOException {
        fillAboveLargeValue();
        // the policy evicts this key first
        client.ask("SET", "watched", "1", "EX", "99");
        Stream.of("WATCH watched", "MULTI", "GET large").forEach(request -> client.ask(request.split(" ")));
        Connection operator = connect();
        operator.ask("CLIENT", "PAUSE", "500", "WRITE");
        assertThat(client.request("EXEC").isSilent(100)).isTrue();
        operator.ask("SET", "watched", "2");
        assertThat(client.reply()).isEqualTo("(nil)");
    }

    @Simulated
    void aScriptThatCatchesTheRefusalStartsOver() throws IOException {
        fillAboveLargeValue();
        String script = "local value = redis.pcall('GET', KEYS[1]); return {#value, redis.call('INCR', 'count')}";
        assertThat(client.ask("EVAL", script, "1", "large").items()).map(Frame::text).containsExactly("" + LARGE.length(), "1");
    }

    @Simulated
    void aScriptNeedsNoCopiesOfTheBuffersOfARead() throws IOException {
        start("--maxmemory-policy", "volatile-ttl");
        IntStream.range(0, 220).forEach(i -> client.ask("GEOADD", "places", "1", "1", i + VALUE));
        refill();
        String script = "return #redis.call('GEORADIUS_RO', KEYS[1], 1, 1, 1, 'km')";
        assertThat(client.ask("EVAL", script, "1", "places").text()).isEqualTo("220");
    }

    @Simulated
    void whatCanNeverFitEvictsNothing() throws IOException {
        start();
        fill();
        client.ask("SADD", "set", VALUE);
        long evicted = info("evicted_keys");
        assertThat(client.cli("SRANDMEMBER", "set", "-1000000")).contains("the reply needs more memory");
        assertThat(client.cli("SETRANGE", "huge", "100000000", "x")).contains("OOM the request needs more memory");
        Connection announcer = connect().send("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$100000000\r\n" + "z".repeat(MB));
        assertThat(announcer.reply()).contains("OOM the request needs more memory");
        assertThat(info("evicted_keys")).isLessThan(evicted + 5);
        assertThat(client.cli("PROBLEMS")).contains(REFUSAL_REPORT);
    }

    @Simulated
    void anAnnouncedRequestEvictsNothing() throws IOException {
        start();
        fill();
        long evicted = info("evicted_keys");
        assertThat(connect().send("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$6000000\r\nz").isSilent(3000)).isTrue();
        assertThat(info("evicted_keys")).isEqualTo(evicted);
    }

    @Simulated
    void slowReadersDoNotEmptyTheCache() throws IOException {
        fillAboveLargeValue();
        client.ask("PERSIST", "large");
        long fullBytes = info("mem_budget_data");
        for (int i = 0; i < 12; i++) {
            resources.add(Connection.raw(server.port(), 4096).request("GET", "large"));
            Pause.ms(1000);
            assertThat(info("mem_budget_data")).isGreaterThan(fullBytes / 3);
        }
        assertThat(info("memory_limit_used")).isLessThan(32L * MB);
    }

    @Simulated
    void aReplyAboveTheLimitOfItsClientEvictsNothing() throws IOException {
        fillAboveLargeValue();
        client.configure("client-output-buffer-limit", "normal 2900kb 0 0");
        long evicted = info("evicted_keys");
        assertThat(connect().request("GET", "large").rest()).isEmpty();
        assertThat(info("evicted_keys")).isEqualTo(evicted);
    }

    @Simulated
    void aMemoryGroupKeepsItsReserve() throws IOException {
        start("--memory-group", "kept pattern kept* reserve 20mb");
        IntStream.range(0, 1100).forEach(i -> client.ask("SET", "kept" + i, VALUE));
        fill();
        assertThat(client.cli("SETRANGE", "large", "4000000", "x")).doesNotContain("OOM");
        assertThat(client.cli("SETRANGE", "huge", "15000000", "x")).contains("OOM");
        assertThat(client.ask("KEYS", "kept*").items()).hasSize(1100);
    }

    @Simulated
    void aFullStoreDeletesMoreNamesThanItsMemoryHoldsAndReplicatesThat() throws IOException {
        start("--maxmemory-policy", "noeviction", "--repl-diskless-sync-delay", "0");
        try (Connection replica = server().connect()) {
            replica.ask("REPLICAOF", "127.0.0.1", Integer.toString(server.port()));
            await().until(() -> replica.cli("INFO", "replication").contains("master_link_status:up"));
            fill();
            String stored = client.ask("DBSIZE").text();
            Stream<String> absent = IntStream.range(0, 40_000).mapToObj(i -> i + "-".repeat(100));
            client.request(Stream.of(Stream.of("del"), absent, IntStream.range(0, keys).mapToObj(i -> "key" + i)).flatMap(words -> words)
                    .toArray(String[]::new)).request("SET", "after", "1");
            assertThat(client.frame().text()).isEqualTo(stored);
            assertThat(client.frame().text()).isEqualTo("OK");
            await().until(() -> replica.cli("KEYS", "*").equals("1) \"after\""));
            assertThat(info("sync_full")).isOne();
        }
    }

    @Simulated
    void aFullStoreRunsATransactionOfDeletionsThatExceedsItsMemory() throws IOException {
        start("--maxmemory-policy", "noeviction", "--repl-diskless-sync-delay", "0");
        try (Connection replica = server().connect()) {
            replica.ask("REPLICAOF", "127.0.0.1", Integer.toString(server.port()));
            await().until(() -> replica.cli("INFO", "replication").contains("master_link_status:up"));
            fill();
            long stored = Long.parseLong(client.ask("DBSIZE").text());
            client.ask("MULTI");
            for (int i = 0; i < 300; i++) {
                assertThat(client.cli("UNLINK", "key" + i, VALUE)).isEqualTo("QUEUED");
            }
            Stream<String> absent = IntStream.range(0, 40_000).mapToObj(i -> i + "-".repeat(100));
            assertThat(client.cli(Stream.of(Stream.of("DEL"), absent, IntStream.range(1, keys - 20).mapToObj(i -> "key" + i))
                    .flatMap(words -> words).toArray(String[]::new))).isEqualTo("QUEUED");
            client.ask("DBSIZE");
            assertThat(info(connect(), "memory_limit_used")).isLessThan(32L * MB);

            List<Frame> replies = client.ask("EXEC").items();
            assertThat(replies.subList(299, 302)).map(Frame::text).containsExactly("1", "" + (keys - 320), "" + (stored - keys + 20));
            await().until(() -> replica.cli("DBSIZE").equals(client.cli("DBSIZE")));
            assertThat(info("sync_full")).isOne();
        }
    }

    @Simulated
    void aSpilledTransactionHidesNoWritesFromTheLimit() throws IOException {
        start();
        fill();
        client.ask("MULTI");
        assertThat(client.cli("DEL", LARGE)).isEqualTo("QUEUED");
        assertThat(IntStream.range(0, 20).mapToObj(i -> client.cli("SET", "large" + i, LARGE.substring(MB)))
                .filter(reply -> !reply.equals("QUEUED")).findFirst()).get().asString().contains("OOM");
    }

    /** Stores documents of 3 MB in all, and fills the cache with keys that it may evict. */
    private void fillAboveDocuments(String index, String... directives) throws IOException {
        start(Stream.concat(Stream.of("--maxmemory-policy", "volatile-ttl"), Stream.of(directives)).toArray(String[]::new));
        if (client.cli("CLUSTER", "ADDSLOTSRANGE", "0", "16383").equals("OK")) {
            await().until(() -> client.cli("CLUSTER", "INFO").contains("cluster_state:ok"));
        }
        assertThat(client.cli("FT.CREATE", index, "PREFIX", "1", "{k}doc", "SCHEMA", "n", "NUMERIC")).isEqualTo("OK");
        IntStream.range(0, DOCUMENTS).forEach(i -> client.ask("HSET", "{k}doc" + i, "n", "" + i, "text", VALUE));
        refill();
    }

    private void refill() {
        long evicted = info("evicted_keys");
        for (int i = 0; i < 3000 && info("evicted_keys") < evicted + 100; i += 50) {
            IntStream.range(0, 50).forEach(_ -> client.ask("SET", "{f}" + keys++, VALUE, "EX", "9999"));
        }
    }

    private void readWithCursor(String index) {
        List<Frame> part = client.ask("FT.AGGREGATE", index, "*", "LOAD", "*", "WITHCURSOR", "COUNT", "10").items();
        refill();
        Frame rest = client.ask("FT.CURSOR", "READ", index, part.getLast().text(), "COUNT", "99999");
        assertThat(rest.isError() ? rest.text() : "").isEmpty();
        assertThat(rest.items().getFirst().items()).hasSize(1 + DOCUMENTS - 10);
    }

    @Simulated
    void aCursorEvictsForItsRows() throws IOException {
        fillAboveDocuments("{k}index");
        readWithCursor("{k}index");
    }

    @Simulated
    void aCursorEvictsNothingForRowsThatItsStepsDrop() throws IOException {
        fillAboveDocuments("{k}index");
        for (String steps : List.of("LIMIT 0 3", "SORTBY 1 @n MAX 3", "APPLY @n%3 AS rest GROUPBY 2 @rest @text")) {
            String request = "FT.AGGREGATE {k}index * LOAD 2 @n @text " + steps + " WITHCURSOR COUNT 1";
            String cursor = client.ask(request.split(" ")).items().getLast().text();
            refill();
            long evicted = info("evicted_keys");
            assertThat(client.ask("FT.CURSOR", "READ", "{k}index", cursor, "COUNT", "99999").items().getFirst().items()).hasSize(1 + 2);
            assertThat(info("evicted_keys")).as(steps).isEqualTo(evicted);
        }
    }

    @Simulated
    void aSearchOverAllShardsEvictsForItsRows() throws IOException {
        fillAboveDocuments("index", "--cluster-enabled", "yes");
        Frame found = client.ask("FT.SEARCH", "index", "*", "LIMIT", "0", "999");
        assertThat(found.isError() ? found.text() : "").isEmpty();
        assertThat(found.items()).hasSize(1 + 2 * DOCUMENTS);
        refill();
        readWithCursor("index");
    }

    @Simulated
    void aSearchInStepsThatCanNeverFitEnds() throws IOException {
        fillAboveDocuments("{k}index");
        IntStream.range(0, 3000).forEach(i -> client.ask("HSET", "{k}doc-" + i, "n", "1", "text", "x".repeat(1000)));
        long before = Long.parseLong(client.ask("DBSIZE").text());

        assertThat(client.cli("FT.AGGREGATE", "{k}index", "*", "LOAD", "1", "text", "APPLY",
                "format('%s%s%s%s%s%s%s%s', @text, @text, @text, @text, @text, @text, @text, @text)", "AS", "long")).contains("memory");
        assertThat(Long.parseLong(client.ask("DBSIZE").text())).isGreaterThan(before - 1000);
    }

    @Simulated
    void aDeletionWaitsForTheSpoolOfASave() throws IOException {
        start("--save", "3600 1", "--rdb-key-save-delay", "100000");
        fill();
        client.ask("BGSAVE");
        client.ask(Stream.concat(Stream.of("UNLINK"), IntStream.range(0, keys).mapToObj(i -> "key" + i)).toArray(String[]::new));
        assertThat(client.ask("DBSIZE").text()).isEqualTo("0");
        client.configure("rdb-key-save-delay", "0");
        await().atMost(Duration.ofMinutes(5)).until(() -> info("rdb_bgsave_in_progress") == 0);
        assertThat(client.cli("INFO", "persistence")).contains("rdb_last_bgsave_status:ok");
        assertThat(info("rdb_saves")).isOne();
    }

    @Simulated
    void theTrackingTableYieldsByInvalidatingKeys() throws IOException {
        start("--maxmemory-policy", "noeviction");
        fill();
        Connection reader = connect();
        reader.resp3(true);
        reader.ask("CLIENT", "TRACKING", "ON");
        int reads = 1000;
        long invalidated = 0;
        for (int i = 0; i < reads; i++) {
            reader.request("GET", i + VALUE);
            while (!(reader.frame() instanceof Frame.Null)) {
                invalidated++;
            }
        }
        assertThat(info("memory_limit_used")).isLessThan(32L * MB);
        assertThat(info("tracking_total_keys")).isPositive();
        assertThat(invalidated + info("tracking_total_keys")).isBetween(reads - 100L, (long) reads);
    }
}
