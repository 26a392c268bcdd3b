package io.granary.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.simulation.Simulated;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** A node and its replica load their data and build their search indexes within {@code memory-limit}. */
@Tag("system")
class LoadWithinLimitTest {

    private static final long LIMIT_BYTES = 48 << 20;
    private static final String VECTOR = "AAAA".repeat(4000);
    private static final String CREATE = "FT.CREATE large PREFIX 1 doc: SCHEMA v VECTOR FLAT 6 TYPE FLOAT32 DIM 4000 DISTANCE_METRIC L2";
    private static final String UNFIT = "has no memory for the search index large";

    private static SimulatedServer start(Path folder, String clustered) throws IOException {
        SimulatedServer server = new SimulatedServer(folder, List.of("--memory-limit", Long.toString(LIMIT_BYTES), "--maxmemory", "auto",
                "--appendonly", "yes", "--auto-aof-rewrite-percentage", "0", "--repl-diskless-sync-delay", "0",
                "--active-defrag-ignore-bytes", "100kb", "--cluster-enabled", clustered));
        server.start();
        return server;
    }

    private static long info(Connection client, String field) {
        return client.ask("INFO", "memory").text().lines().filter(line -> line.startsWith(field + ":"))
                .mapToLong(line -> Long.parseLong(line.substring(field.length() + 1))).findFirst().orElseThrow();
    }

    private static void awaitWithinLimit(Connection client, Callable<Boolean> done) {
        await().atMost(Duration.ofMinutes(1)).until(() -> {
            assertThat(info(client, "memory_limit_used")).isLessThan(LIMIT_BYTES);
            return done.call();
        });
    }

    private static String count(Connection client, String index) {
        return client.cli("FT.SEARCH", index, "*", "LIMIT", "0", "0");
    }

    @Simulated
    void aReplayClosesTheGapsOfValuesThatHaveChangedTheirSize(@TempDir Path folder) throws IOException {
        String resize = """
                local first, count, length, ofEight = unpack(ARGV)
                for i = first, first + count - 1 do
                    if i % 8 < tonumber(ofEight) then redis.call('DEL', i) redis.call('SETRANGE', i, length, 'x') end
                end""";
        int keys = 8400;
        try (SimulatedServer server = start(folder, "no")) {
            try (Connection client = server.connect()) {
                for (int first = 0; first < keys; first += 200) {
                    assertThat(client.cli("EVAL", resize, "0", Integer.toString(first), "200", "2400", "8")).isEqualTo("(nil)");
                }
                for (int first = 0; first < keys; first += 200) {
                    assertThat(client.cli("EVAL", resize, "0", Integer.toString(first), "200", "2800", "7")).isEqualTo("(nil)");
                    awaitWithinLimit(client, () -> info(client, "mem_budget_gaps") < LIMIT_BYTES / 6);
                }
            }
            server.terminate();
            // the gaps of the load stay, so the test sees them
            server.startWith("--activedefrag", "no");
            try (Connection client = server.connect()) {
                assertThat(info(client, "memory_limit_used")).isLessThan(LIMIT_BYTES);
                assertThat(client.cli("DBSIZE")).isEqualTo("(integer) " + keys);
            }
        }
    }

    @Simulated
    void aFullCacheEvictsNoKeyAfterARestartOrAFullSync(@TempDir Path folder) throws IOException {
        // one large slot raises the average, for which the load sizes the tables of the small slots
        int large = 215_000;
        int small = 1000;
        try (SimulatedServer server = new SimulatedServer(folder, List.of("--memory-limit", Long.toString(LIMIT_BYTES),
                "--maxmemory-policy", "allkeys-lru", "--cluster-enabled", "yes", "--enable-debug-command", "yes", "--appendonly", "no"))) {
            server.start();
            long maxmemory;
            try (Connection client = server.connect()) {
                client.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
                await().until(() -> client.cli("GET", "any").equals("(nil)"));
                assertThat(client.cli("DEBUG", "POPULATE", Integer.toString(large), "{large}")).isEqualTo("OK");
                assertThat(client.cli("DEBUG", "POPULATE", Integer.toString(small), "small")).isEqualTo("OK");
                await().until(() -> info(client, "mem_overhead_db_hashtable_rehashing") == 0);
                assertThat(client.cli("SAVE")).isEqualTo("OK");
                maxmemory = info(client, "mem_budget_data") + 2048;
            }
            server.terminate();
            server.startWith("--maxmemory", Long.toString(maxmemory));
            try (Connection client = server.connect()) {
                await().until(() -> info(client, "mem_budget_data") < maxmemory);
                assertThat(client.cli("DBSIZE")).isEqualTo("(integer) " + (large + small));
                for (int i = 0; i < small; i++) {
                    assertThat(client.ask("GET", "small:" + i).text()).isEqualTo("value:" + i);
                }
            }
            try (SimulatedServer replica = new SimulatedServer(folder, List.of("--memory-limit", Long.toString(LIMIT_BYTES),
                    "--maxmemory-policy", "allkeys-lru", "--cluster-enabled", "yes", "--maxmemory", Long.toString(maxmemory)))) {
                replica.start();
                try (Connection ofPrimary = server.connect(); Connection client = replica.connect()) {
                    client.ask("CLUSTER", "MEET", "127.0.0.1", Integer.toString(server.port()));
                    await().until(() -> client.cli("CLUSTER", "REPLICATE", ofPrimary.ask("CLUSTER", "MYID").text()).equals("OK"));
                    await().atMost(Duration.ofMinutes(1)).until(() -> client.cli("INFO", "replication").contains("master_link_status:up"));
                    assertThat(client.cli("CLUSTER", "FAILOVER", "TAKEOVER")).isEqualTo("OK");
                    await().until(() -> client.cli("ROLE").contains("master") && info(client, "mem_budget_data") < maxmemory);
                    assertThat(client.cli("DBSIZE")).isEqualTo("(integer) " + (large + small));
                }
            }
        }
    }

    @Simulated
    void anIndexThatDoesNotFitStopsNeitherThePrimaryNorItsReplica(@TempDir Path folder) throws IOException {
        try (SimulatedServer primary = start(folder, "no"); SimulatedServer replica = start(folder, "no");
                Connection ofReplica = replica.connect()) {
            ofReplica.ask("REPLICAOF", "127.0.0.1", Integer.toString(primary.port()));
            createUnfitIndex(primary);
            awaitWithinLimit(ofReplica, () -> ofReplica.cli("PROBLEMS").contains(UNFIT));
            restartAndMakeRoom(primary);
            awaitWithinLimit(ofReplica, () -> count(ofReplica, "large").equals("1) (integer) 500"));
        }
    }

    @Simulated
    void theSameHoldsForAnIndexOfACluster(@TempDir Path folder) throws IOException {
        try (SimulatedServer server = start(folder, "yes")) {
            try (Connection client = server.connect()) {
                client.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
                await().until(() -> client.cli("SET", "small", "1").equals("OK"));
            }
            createUnfitIndex(server);
            restartAndMakeRoom(server);
        }
    }

    @Simulated
    void aNodeThatWasFilledWithAnIndexHasThisIndexAfterARestart(@TempDir Path folder) throws IOException {
        try (SimulatedServer server = start(folder, "no")) {
            int documents = 0;
            try (Connection client = server.connect()) {
                client.ask(CREATE.split(" "));
                while (documents < 5000 && !client.ask("HSET", "doc:" + documents, "v", VECTOR).isError()) {
                    documents++;
                }
                assertThat(count(client, "large")).isEqualTo("1) (integer) " + documents);
            }
            server.terminate();
            server.start();
            try (Connection client = server.connect()) {
                assertThat(count(client, "large")).isEqualTo("1) (integer) " + documents);
                assertThat(info(client, "memory_limit_used")).isBetween(LIMIT_BYTES * 3 / 4, LIMIT_BYTES);
            }
        }
    }

    @Simulated
    void aTemporaryIndexThatDoesNotFitExpiresWithItsDocuments(@TempDir Path folder) throws IOException {
        for (String clustered : List.of("no", "yes")) {
            try (SimulatedServer server = start(folder, clustered); Connection client = server.connect()) {
                client.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
                await().until(() -> client.cli("SET", "doc:string", "1").equals("OK"));
                client.ask("HSET", "doc:invalid", "v", "short", "n", "1");
                for (int i = 0; i < 1800; i++) {
                    client.ask("HSET", "doc:" + i, "v", VECTOR, "n", Integer.toString(i));
                }
                assertThat(client.cli(CREATE.replace("SCHEMA", "FILTER @n>0 TEMPORARY 20 SCHEMA n NUMERIC").split(" "))).isEqualTo("OK");
                awaitWithinLimit(client, () -> client.cli("PROBLEMS").contains(UNFIT));
                await().atMost(Duration.ofMinutes(1)).until(() -> client.ask("FT._LIST").items().isEmpty());
                assertThat(client.ask("KEYS", "*").items()).extracting(Frame::text)
                        .containsExactlyInAnyOrder("doc:string", "doc:invalid", "doc:0");
            }
        }
    }

    private static void createUnfitIndex(SimulatedServer server) throws IOException {
        try (Connection client = server.connect()) {
            for (int i = 0; i < 1800; i++) {
                assertThat(client.cli("HSET", "doc:" + i, "v", VECTOR, "n", "1")).isEqualTo("(integer) 2");
            }
            assertThat(client.cli(CREATE.split(" "))).isEqualTo("OK");
            assertThat(client.cli("FT.INFO", "large")).contains("percent_indexed");
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> client.cli("FT.CREATE small PREFIX 1 doc: SCHEMA n NUMERIC".split(" ")).equals("OK"));
            requireServiceWithoutTheIndex(client);
        }
    }

    private static void requireServiceWithoutTheIndex(Connection client) {
        awaitWithinLimit(client, () -> client.cli("PROBLEMS").contains(UNFIT) && count(client, "small").equals("1) (integer) 1800"));
        assertThat(client.cli("FT.INFO", "large")).contains("OOM failure", "memory-limit");
        assertThat(count(client, "large")).contains("OOM the search index does not fit");
        await().during(Duration.ofSeconds(3)).atMost(Duration.ofSeconds(4)).until(() -> client.cli("SET", "small", "1").equals("OK"));
    }

    private static void restartAndMakeRoom(SimulatedServer server) throws IOException {
        server.terminate();
        server.start();
        try (Connection client = server.connect()) {
            requireServiceWithoutTheIndex(client);
            for (int i = 500; i < 1800; i++) {
                client.ask("DEL", "doc:" + i);
            }
            awaitWithinLimit(client, () -> count(client, "large").equals("1) (integer) 500"));
            assertThat(client.cli("PROBLEMS")).doesNotContain(UNFIT);
        }
    }
}
