package io.granary.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.slots.Slot;
import io.granary.slots.kit.Connection;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What clients can do with the databases of a cluster, as in Valkey 9: {@code cluster-databases}. */
class ClusterDatabasesTest {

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
        try (Connection client = client(0)) {
            assertThat(client.cli("FLUSHALL")).isEqualTo("OK");
        }
    }

    private static Connection client(int database) {
        Connection client = Connection.raw(cluster.node(0).port());
        assertThat(client.cli("SELECT", Integer.toString(database))).isEqualTo("OK");
        return client;
    }

    private static String slot(String key) {
        return Integer.toString(Slot.of(key.getBytes(StandardCharsets.US_ASCII)));
    }

    @Test
    void eachDatabaseHasKeysOfItsOwn() {
        try (Connection zero = client(0); Connection three = client(3)) {
            zero.cli("SET", "k", "zero");
            three.cli("MSET", "k", "three", "{k}2", "x");
            assertThat(zero.cli("GET", "k")).isEqualTo("\"zero\"");
            assertThat(three.cli("GET", "k")).isEqualTo("\"three\"");
            assertThat(zero.cli("DBSIZE")).isEqualTo("(integer) 1");
            assertThat(three.cli("DBSIZE")).isEqualTo("(integer) 2");
            assertThat(zero.cli("KEYS", "*")).isEqualTo("1) \"k\"");
            assertThat(three.cli("KEYS", "{k}*")).isEqualTo("1) \"{k}2\"");
            assertThat(three.cli("SCAN", "0", "COUNT", "100")).contains("{k}2").contains("\"k\"");
            assertThat(zero.cli("SCAN", "0", "COUNT", "100")).doesNotContain("{k}2");
            assertThat(three.cli("CLUSTERSCAN", "0", "SLOT", slot("k"))).contains("0-");
            assertThat(zero.cli("RANDOMKEY")).isEqualTo("\"k\"");
            assertThat(three.cli("CLUSTER", "COUNTKEYSINSLOT", slot("k"))).isEqualTo("(integer) 2");
            assertThat(zero.cli("CLUSTER", "GETKEYSINSLOT", slot("k"), "10")).isEqualTo("1) \"k\"");
            assertThat(zero.cli("INFO", "keyspace")).contains("db0:keys=1,").contains("db3:keys=2,").doesNotContain("db1:");
            assertThat(three.cli("CLIENT", "INFO")).contains(" db=3 ");
            assertThat(three.cli("FLUSHDB")).isEqualTo("OK");
            assertThat(zero.cli("DBSIZE")).isEqualTo("(integer) 1");
            three.cli("SET", "k", "three");
            assertThat(zero.cli("FLUSHALL")).isEqualTo("OK");
            assertThat(three.cli("DBSIZE")).isEqualTo("(integer) 0");
        }
    }

    @Test
    void keysMoveAndAreCopiedFromOneToAnother() {
        try (Connection zero = client(0); Connection three = client(3)) {
            zero.cli("SET", "k", "v", "EX", "1000");
            assertThat(zero.cli("COPY", "k", "{k}2", "DB", "3")).isEqualTo("(integer) 1");
            assertThat(zero.cli("MOVE", "k", "3")).isEqualTo("(integer) 1");
            assertThat(zero.cli("MOVE", "k", "3")).isEqualTo("(integer) 0");
            assertThat(zero.cli("DBSIZE")).isEqualTo("(integer) 0");
            assertThat(three.cli("MGET", "k", "{k}2")).isEqualTo("1) \"v\"\n2) \"v\"");
            assertThat(three.cli("TTL", "k")).contains("(integer) ").doesNotContain("-");
            assertThat(three.cli("MOVE", "k", "3")).isEqualTo("(error) ERR source and destination objects are the same");
            assertThat(three.cli("MOVE", "k", "4")).isEqualTo("(error) ERR DB index is out of range");
            assertThat(three.cli("COPY", "k", "k", "DB", "4")).isEqualTo("(error) ERR DB index is out of range");
            assertThat(three.cli("SELECT", "4")).isEqualTo("(error) ERR DB index is out of range");
            assertThat(three.cli("SELECT", "-1")).isEqualTo("(error) ERR DB index is out of range");
            assertThat(three.cli("SWAPDB", "0", "3")).isEqualTo("(error) ERR SWAPDB is not allowed in cluster mode");
            assertThat(three.cli("GET", "k")).isEqualTo("\"v\"");
        }
    }

    @Test
    void transactionsAndScriptsSelectDatabases() {
        try (Connection client = client(0); Connection other = client(2)) {
            client.cli("MULTI");
            client.cli("SET", "k", "0");
            client.cli("SELECT", "2");
            client.cli("SET", "k", "2");
            assertThat(client.cli("EXEC")).isEqualTo("1) OK\n2) OK\n3) OK");
            assertThat(client.cli("GET", "k")).isEqualTo("\"2\"");
            assertThat(client.cli("EVAL", "redis.call('SELECT', 1) return redis.call('SET', KEYS[1], 'script')", "1", "k"))
                    .isEqualTo("OK");
            assertThat(client.cli("GET", "k")).isEqualTo("\"2\"");
            client.cli("SELECT", "1");
            assertThat(client.cli("GET", "k")).isEqualTo("\"script\"");
            client.cli("WATCH", "k");
            other.cli("SET", "k", "elsewhere");
            client.cli("MULTI");
            client.cli("GET", "k");
            assertThat(client.cli("EXEC")).isEqualTo("1) \"script\"");
            client.cli("WATCH", "k");
            other.cli("SELECT", "1");
            other.cli("SET", "k", "here");
            client.cli("MULTI");
            client.cli("GET", "k");
            assertThat(client.cli("EXEC")).isEqualTo("(nil)");
        }
    }

    @Test
    void aBlockedClientWaitsForTheKeyOfItsDatabase() {
        try (Connection waiting = client(3); Connection other = client(0)) {
            waiting.request("BLPOP", "list", "30");
            await().until(() -> other.cli("INFO", "clients").contains("blocked_clients:1"));
            other.cli("RPUSH", "list", "of 0");
            other.cli("SELECT", "3");
            other.cli("RPUSH", "list", "of 3");
            assertThat(waiting.reply()).isEqualTo("1) \"list\"\n2) \"of 3\"");
        }
    }

    @Test
    void eventsAndMonitorNameTheDatabase() {
        try (Connection subscriber = client(0); Connection monitor = client(0); Connection three = client(3)) {
            subscriber.cli("PSUBSCRIBE", "__keyspace@*__:*");
            assertThat(monitor.cli("MONITOR")).isEqualTo("OK");
            three.cli("SET", "k", "v");
            assertThat(subscriber.reply()).contains("\"__keyspace@3__:k\"").contains("\"set\"");
            assertThat(monitor.reply()).contains(" [3 127.0.0.1:").contains("\"SET\" \"k\" \"v\"");
        }
    }

    @Test
    void aTrackingClientHearsOfTheKeyInAnyDatabase() {
        try (Connection tracking = client(3); Connection other = client(3)) {
            tracking.cli("HELLO", "3");
            assertThat(tracking.cli("CLIENT", "TRACKING", "ON")).isEqualTo("OK");
            tracking.cli("GET", "k");
            other.cli("SET", "k", "v");
            assertThat(tracking.reply()).contains("invalidate").contains("\"k\"");
        }
    }

    @Test
    void aRuleKeepsAUserInItsDatabases() {
        try (Connection operator = client(0); Connection client = client(0)) {
            assertThat(operator.cli("ACL", "SETUSER", "eve", "on", ">pw", "allkeys", "+@all", "resetdbs", "db=0,1")).isEqualTo("OK");
            client.cli("AUTH", "eve", "pw");
            assertThat(client.cli("SELECT", "1")).isEqualTo("OK");
            assertThat(client.cli("SELECT", "3")).contains("NOPERM");
            client.cli("SET", "k", "v");
            assertThat(client.cli("MOVE", "k", "3")).contains("NOPERM");
            assertThat(client.cli("CLUSTER", "FLUSHSLOT", slot("k"))).contains("NOPERM");
            assertThat(client.cli("UNDO", "FLUSHALL")).contains("NOPERM");
            operator.cli("ACL", "DELUSER", "eve");
        }
    }

    /** redis-cli asks for the keys of database 0 until there are none. It names the target as its user does. */
    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.1", "localhost"})
    @Tag("system")
    void aToolThatKnowsOneDatabaseMovesTheKeysOfAll(String host) {
        try (EmbeddedCluster two = EmbeddedCluster.start(2, "--cluster-databases", "4");
                Connection source = Connection.raw(two.node(0).port()); Connection target = Connection.raw(two.node(1).port())) {
            String slot = slot("{06S}");
            String port = Integer.toString(two.node(1).port());
            for (int database = 0; database < 4; database++) {
                source.cli("SELECT", Integer.toString(database));
                source.cli("SET", "{06S}everywhere", "in " + database);
                source.cli("SET", "{06S}only" + database, "v");
            }
            source.cli("SELECT", "0");
            assertThat(source.cli("CLUSTER", "COUNTKEYSINSLOT", slot)).isEqualTo("(integer) 2");
            assertThat(target.cli("CLUSTER", "SETSLOT", slot, "IMPORTING", two.node(0).id().hex())).isEqualTo("OK");
            assertThat(source.cli("CLUSTER", "SETSLOT", slot, "MIGRATING", two.node(1).id().hex())).isEqualTo("OK");
            source.cli("ACL", "SETUSER", "eve", "on", ">pw", "allkeys", "+@all", "db=0");
            source.cli("AUTH", "eve", "pw");
            assertThat(source.cli("MIGRATE", host, port, "{06S}only1", "0", "30000")).contains("NOPERM");
            source.cli("RESET");
            assertThat(source.cli("CLUSTER", "GETKEYSINSLOT", slot, "100").lines()).hasSize(5);
            for (String keys = source.cli("CLUSTER", "GETKEYSINSLOT", slot, "2"); !keys.equals("(empty array)");
                    keys = source.cli("CLUSTER", "GETKEYSINSLOT", slot, "2")) {
                List<String> migrate = new ArrayList<>(List.of("MIGRATE", host, port, "", "0", "30000", "KEYS"));
                keys.lines().forEach(line -> migrate.add(line.substring(line.indexOf('"') + 1, line.length() - 1)));
                assertThat(source.cli(migrate.toArray(String[]::new))).isEqualTo("OK");
            }
            assertThat(target.cli("CLUSTER", "SETSLOT", slot, "NODE", two.node(1).id().hex())).isEqualTo("OK");
            assertThat(source.cli("CLUSTER", "SETSLOT", slot, "NODE", two.node(1).id().hex())).isEqualTo("OK");
            for (int database = 0; database < 4; database++) {
                target.cli("SELECT", Integer.toString(database));
                assertThat(target.cli("GET", "{06S}everywhere")).isEqualTo("\"in " + database + "\"");
                assertThat(target.cli("EXISTS", "{06S}only" + database)).isEqualTo("(integer) 1");
                assertThat(target.cli("DBSIZE")).isEqualTo("(integer) 2");
            }
        }
    }

    /** Nothing tells whether the key of the other database has moved already. */
    @Test
    void aSlotThatMovesKeyByKeyRefusesMovesBetweenDatabases() {
        try (EmbeddedCluster two = EmbeddedCluster.start(2, "--cluster-databases", "4");
                Connection source = Connection.raw(two.node(0).port()); Connection target = Connection.raw(two.node(1).port())) {
            String slot = slot("{06S}");
            source.cli("SELECT", "2");
            source.cli("SET", "{06S}", "v");
            assertThat(target.cli("CLUSTER", "SETSLOT", slot, "IMPORTING", two.node(0).id().hex())).isEqualTo("OK");
            assertThat(source.cli("CLUSTER", "SETSLOT", slot, "MIGRATING", two.node(1).id().hex())).isEqualTo("OK");
            String tryAgain = "(error) TRYAGAIN Multiple keys request during rehashing of slot";
            assertThat(source.cli("MOVE", "{06S}", "1")).isEqualTo(tryAgain);
            assertThat(source.cli("COPY", "{06S}", "{06S}2", "DB", "1")).isEqualTo(tryAgain);
            assertThat(source.cli("GET", "{06S}")).isEqualTo("\"v\"");
            source.cli("SELECT", "0");
            assertThat(source.cli("GET", "{06S}")).startsWith("(error) ASK " + slot);
            source.cli("MULTI");
            source.cli("SELECT", "2");
            source.cli("GET", "{06S}");
            assertThat(source.cli("EXEC")).isEqualTo("1) OK\n2) \"v\"");
            assertThat(source.cli(
                    "MIGRATE", "127.0.0.1", Integer.toString(two.node(1).port()), "", "2", "30000", "KEYS", "{06S}")).isEqualTo("OK");
            assertThat(source.cli("DBSIZE")).isEqualTo("(integer) 0");
            target.cli("SELECT", "2");
            target.cli("ASKING");
            assertThat(target.cli("GET", "{06S}")).isEqualTo("\"v\"");
        }
    }
}
