package io.granary.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.conformance.Wire;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.slots.Slot;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What clients can do with the databases of a cluster, as in Valkey 9: {@code cluster-databases}. */
class ClusterDatabasesTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private static EmbeddedCluster cluster;

    @BeforeAll
    static void start() {
        cluster = EmbeddedCluster.start(1, "--cluster-databases", "4", "--notify-keyspace-events", "KA");
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @BeforeEach
    void clear() {
        try (Wire client = client(0)) {
            assertThat(client.ask("FLUSHALL")).isEqualTo("OK");
        }
    }

    private static Wire client(int database) {
        Wire client = Wire.to(cluster.node(0).port());
        assertThat(client.ask("SELECT", Integer.toString(database))).isEqualTo("OK");
        return client;
    }

    private static String slot(String key) {
        return Integer.toString(Slot.of(key.getBytes(StandardCharsets.US_ASCII)));
    }

    @Test
    void eachDatabaseHasKeysOfItsOwn() {
        try (Wire zero = client(0); Wire three = client(3)) {
            zero.ask("SET", "k", "zero");
            three.ask("MSET", "k", "three", "{k}2", "x");
            assertThat(zero.ask("GET", "k")).isEqualTo("\"zero\"");
            assertThat(three.ask("GET", "k")).isEqualTo("\"three\"");
            assertThat(zero.ask("DBSIZE")).isEqualTo("(integer) 1");
            assertThat(three.ask("DBSIZE")).isEqualTo("(integer) 2");
            assertThat(zero.ask("KEYS", "*")).isEqualTo("1) \"k\"");
            assertThat(three.ask("KEYS", "{k}*")).isEqualTo("1) \"{k}2\"");
            assertThat(three.ask("SCAN", "0", "COUNT", "100")).contains("{k}2").contains("\"k\"");
            assertThat(zero.ask("SCAN", "0", "COUNT", "100")).doesNotContain("{k}2");
            assertThat(three.ask("CLUSTERSCAN", "0", "SLOT", slot("k"))).contains("0-");
            assertThat(zero.ask("RANDOMKEY")).isEqualTo("\"k\"");
            assertThat(three.ask("CLUSTER", "COUNTKEYSINSLOT", slot("k"))).isEqualTo("(integer) 2");
            assertThat(zero.ask("CLUSTER", "GETKEYSINSLOT", slot("k"), "10")).isEqualTo("1) \"k\"");
            assertThat(zero.ask("INFO", "keyspace")).contains("db0:keys=1,").contains("db3:keys=2,").doesNotContain("db1:");
            assertThat(three.ask("CLIENT", "INFO")).contains(" db=3 ");
            assertThat(three.ask("FLUSHDB")).isEqualTo("OK");
            assertThat(zero.ask("DBSIZE")).isEqualTo("(integer) 1");
            three.ask("SET", "k", "three");
            assertThat(zero.ask("FLUSHALL")).isEqualTo("OK");
            assertThat(three.ask("DBSIZE")).isEqualTo("(integer) 0");
        }
    }

    @Test
    void keysMoveAndAreCopiedFromOneToAnother() {
        try (Wire zero = client(0); Wire three = client(3)) {
            zero.ask("SET", "k", "v", "EX", "1000");
            assertThat(zero.ask("COPY", "k", "{k}2", "DB", "3")).isEqualTo("(integer) 1");
            assertThat(zero.ask("MOVE", "k", "3")).isEqualTo("(integer) 1");
            assertThat(zero.ask("MOVE", "k", "3")).isEqualTo("(integer) 0");
            assertThat(zero.ask("DBSIZE")).isEqualTo("(integer) 0");
            assertThat(three.ask("MGET", "k", "{k}2")).isEqualTo("1) \"v\"\n2) \"v\"");
            assertThat(three.ask("TTL", "k")).contains("(integer) ").doesNotContain("-");
            assertThat(three.ask("MOVE", "k", "3")).isEqualTo("(error) ERR source and destination objects are the same");
            assertThat(three.ask("MOVE", "k", "4")).isEqualTo("(error) ERR DB index is out of range");
            assertThat(three.ask("COPY", "k", "k", "DB", "4")).isEqualTo("(error) ERR DB index is out of range");
            assertThat(three.ask("SELECT", "4")).isEqualTo("(error) ERR DB index is out of range");
            assertThat(three.ask("SELECT", "-1")).isEqualTo("(error) ERR DB index is out of range");
            assertThat(three.ask("SWAPDB", "0", "3")).isEqualTo("(error) ERR SWAPDB is not allowed in cluster mode");
            assertThat(three.ask("GET", "k")).isEqualTo("\"v\"");
        }
    }

    @Test
    void transactionsAndScriptsSelectDatabases() {
        try (Wire client = client(0); Wire other = client(2)) {
            client.ask("MULTI");
            client.ask("SET", "k", "0");
            client.ask("SELECT", "2");
            client.ask("SET", "k", "2");
            assertThat(client.ask("EXEC")).isEqualTo("1) OK\n2) OK\n3) OK");
            assertThat(client.ask("GET", "k")).isEqualTo("\"2\"");
            assertThat(client.ask("EVAL", "redis.call('SELECT', 1) return redis.call('SET', KEYS[1], 'script')", "1", "k"))
                    .isEqualTo("OK");
            assertThat(client.ask("GET", "k")).isEqualTo("\"2\"");
            client.ask("SELECT", "1");
            assertThat(client.ask("GET", "k")).isEqualTo("\"script\"");
            client.ask("WATCH", "k");
            other.ask("SET", "k", "elsewhere");
            client.ask("MULTI");
            client.ask("GET", "k");
            assertThat(client.ask("EXEC")).isEqualTo("1) \"script\"");
            client.ask("WATCH", "k");
            other.ask("SELECT", "1");
            other.ask("SET", "k", "here");
            client.ask("MULTI");
            client.ask("GET", "k");
            assertThat(client.ask("EXEC")).isEqualTo("(nil)");
        }
    }

    @Test
    void aBlockedClientWaitsForTheKeyOfItsDatabase() {
        try (Wire waiting = client(3); Wire other = client(0)) {
            waiting.request("BLPOP", "list", "30");
            await().atMost(PATIENCE).until(() -> other.ask("INFO", "clients").contains("blocked_clients:1"));
            other.ask("RPUSH", "list", "of 0");
            other.ask("SELECT", "3");
            other.ask("RPUSH", "list", "of 3");
            assertThat(waiting.reply()).isEqualTo("1) \"list\"\n2) \"of 3\"");
        }
    }

    @Test
    void eventsAndMonitorNameTheDatabase() {
        try (Wire subscriber = client(0); Wire monitor = client(0); Wire three = client(3)) {
            subscriber.ask("PSUBSCRIBE", "__keyspace@*__:*");
            assertThat(monitor.ask("MONITOR")).isEqualTo("OK");
            three.ask("SET", "k", "v");
            assertThat(subscriber.reply()).contains("\"__keyspace@3__:k\"").contains("\"set\"");
            assertThat(monitor.reply()).contains(" [3 127.0.0.1:").contains("\"SET\" \"k\" \"v\"");
        }
    }

    @Test
    void aTrackingClientHearsOfTheKeyInAnyDatabase() {
        try (Wire tracking = client(3); Wire other = client(3)) {
            tracking.ask("HELLO", "3");
            assertThat(tracking.ask("CLIENT", "TRACKING", "ON")).isEqualTo("OK");
            tracking.ask("GET", "k");
            other.ask("SET", "k", "v");
            assertThat(tracking.reply()).contains("invalidate").contains("\"k\"");
        }
    }

    @Test
    void aRuleKeepsAUserInItsDatabases() {
        try (Wire operator = client(0); Wire client = client(0)) {
            assertThat(operator.ask("ACL", "SETUSER", "eve", "on", ">pw", "allkeys", "+@all", "resetdbs", "db=0,1")).isEqualTo("OK");
            client.ask("AUTH", "eve", "pw");
            assertThat(client.ask("SELECT", "1")).isEqualTo("OK");
            assertThat(client.ask("SELECT", "3")).contains("NOPERM");
            client.ask("SET", "k", "v");
            assertThat(client.ask("MOVE", "k", "3")).contains("NOPERM");
            operator.ask("ACL", "DELUSER", "eve");
        }
    }

    /** redis-cli asks for the keys of database 0 until there are none. It names the target as its user does. */
    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.1", "localhost"})
    void aToolThatKnowsOneDatabaseMovesTheKeysOfAll(String host) {
        try (EmbeddedCluster two = EmbeddedCluster.start(2, "--cluster-databases", "4");
                Wire source = Wire.to(two.node(0).port()); Wire target = Wire.to(two.node(1).port())) {
            String slot = slot("{06S}");
            String port = Integer.toString(two.node(1).port());
            for (int database = 0; database < 4; database++) {
                source.ask("SELECT", Integer.toString(database));
                source.ask("SET", "{06S}everywhere", "in " + database);
                source.ask("SET", "{06S}only" + database, "v");
            }
            source.ask("SELECT", "0");
            assertThat(source.ask("CLUSTER", "COUNTKEYSINSLOT", slot)).isEqualTo("(integer) 2");
            assertThat(target.ask("CLUSTER", "SETSLOT", slot, "IMPORTING", two.node(0).id().hex())).isEqualTo("OK");
            assertThat(source.ask("CLUSTER", "SETSLOT", slot, "MIGRATING", two.node(1).id().hex())).isEqualTo("OK");
            assertThat(source.ask("CLUSTER", "GETKEYSINSLOT", slot, "100").lines()).hasSize(5);
            for (String keys = source.ask("CLUSTER", "GETKEYSINSLOT", slot, "2"); !keys.equals("(empty array)");
                    keys = source.ask("CLUSTER", "GETKEYSINSLOT", slot, "2")) {
                List<String> migrate = new ArrayList<>(List.of("MIGRATE", host, port, "", "0", "30000", "KEYS"));
                keys.lines().forEach(line -> migrate.add(line.substring(line.indexOf('"') + 1, line.length() - 1)));
                assertThat(source.ask(migrate.toArray(String[]::new))).isEqualTo("OK");
            }
            assertThat(target.ask("CLUSTER", "SETSLOT", slot, "NODE", two.node(1).id().hex())).isEqualTo("OK");
            assertThat(source.ask("CLUSTER", "SETSLOT", slot, "NODE", two.node(1).id().hex())).isEqualTo("OK");
            for (int database = 0; database < 4; database++) {
                target.ask("SELECT", Integer.toString(database));
                assertThat(target.ask("GET", "{06S}everywhere")).isEqualTo("\"in " + database + "\"");
                assertThat(target.ask("EXISTS", "{06S}only" + database)).isEqualTo("(integer) 1");
                assertThat(target.ask("DBSIZE")).isEqualTo("(integer) 2");
            }
        }
    }

    /** Nothing tells whether the key of the other database has moved already. */
    @Test
    void aSlotThatMovesKeyByKeyRefusesMovesBetweenDatabases() {
        try (EmbeddedCluster two = EmbeddedCluster.start(2, "--cluster-databases", "4");
                Wire source = Wire.to(two.node(0).port()); Wire target = Wire.to(two.node(1).port())) {
            String slot = slot("{06S}");
            source.ask("SELECT", "2");
            source.ask("SET", "{06S}", "v");
            assertThat(target.ask("CLUSTER", "SETSLOT", slot, "IMPORTING", two.node(0).id().hex())).isEqualTo("OK");
            assertThat(source.ask("CLUSTER", "SETSLOT", slot, "MIGRATING", two.node(1).id().hex())).isEqualTo("OK");
            String tryAgain = "(error) TRYAGAIN Multiple keys request during rehashing of slot";
            assertThat(source.ask("MOVE", "{06S}", "1")).isEqualTo(tryAgain);
            assertThat(source.ask("COPY", "{06S}", "{06S}2", "DB", "1")).isEqualTo(tryAgain);
            assertThat(source.ask("GET", "{06S}")).isEqualTo("\"v\"");
            source.ask("SELECT", "0");
            assertThat(source.ask("GET", "{06S}")).startsWith("(error) ASK " + slot);
            source.ask("MULTI");
            source.ask("SELECT", "2");
            source.ask("GET", "{06S}");
            assertThat(source.ask("EXEC")).isEqualTo("1) OK\n2) \"v\"");
            assertThat(source.ask(
                    "MIGRATE", "127.0.0.1", Integer.toString(two.node(1).port()), "", "2", "30000", "KEYS", "{06S}")).isEqualTo("OK");
            assertThat(source.ask("DBSIZE")).isEqualTo("(integer) 0");
            target.ask("SELECT", "2");
            target.ask("ASKING");
            assertThat(target.ask("GET", "{06S}")).isEqualTo("\"v\"");
        }
    }
}
