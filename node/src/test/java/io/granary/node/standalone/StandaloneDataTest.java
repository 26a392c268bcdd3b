package io.granary.node.standalone;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.kit.LiveServer;
import io.granary.node.simulation.Simulated;
import io.granary.slots.kit.Connection;
import io.granary.slots.tier.Programs;
import io.granary.slots.transcript.SampleValues;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The keys of the standalone server stay when its owner restarts, fails, or gives up the slot. */
@Tag("system")
class StandaloneDataTest {

    private static final int DATABASES = 16;

    /** Writes a string, a large list and a hash with an expiring field into each database, and a key of the cluster between them. */
    private static void fill(int port, int clusterPort) {
        try (Connection client = Connection.raw(port); Connection node = Connection.raw(clusterPort)) {
            for (int i = 0; i < DATABASES; i++) {
                client.cli("SELECT", Integer.toString(i));
                assertThat(client.cli("SET", "name", "db" + i)).isEqualTo("OK");
                assertThat(client.cli("EVAL", "for i = 1, 1000 do redis.call('RPUSH', KEYS[1], 'element ' .. i) end", "1", "list"))
                        .isEqualTo("(nil)");
                client.cli("HSET", "hash", "f", "v");
                client.cli("HPEXPIRE", "hash", "1000000", "FIELDS", "1", "f");
                assertThat(node.cli("SET", "{06S}" + i, "cluster")).isEqualTo("OK");
            }
        }
    }

    private static void requireAll(int port) {
        try (Connection client = Connection.raw(port)) {
            for (int i = 0; i < DATABASES; i++) {
                assertThat(client.cli("SELECT", Integer.toString(i))).isEqualTo("OK");
                assertThat(client.cli("DBSIZE")).isEqualTo("(integer) 3");
                assertThat(client.cli("GET", "name")).isEqualTo("\"db" + i + "\"");
                assertThat(client.cli("LLEN", "list")).isEqualTo("(integer) 1000");
                assertThat(client.cli("HPTTL", "hash", "FIELDS", "1", "f")).contains("(integer) 9");
            }
        }
    }

    private static void save(EmbeddedNode node, String appendOnly) {
        if (appendOnly.equals("no")) {
            try (Connection operator = Connection.raw(node.port())) {
                await().until(() -> operator.cli("SAVE").equals("OK"));
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"no, yes", "yes, yes", "yes, no"})
    void theyAreInTheFilesOfTheNode(String appendOnly, String preamble) {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                1, "--appendonly", appendOnly, "--aof-use-rdb-preamble", preamble, "--save", "3600 1")) {
            EmbeddedNode node = cluster.node(0);
            fill(StandalonePorts.open(node), node.port());
            save(node, appendOnly);
            node.stop();
            node.start();
            cluster.awaitOk();
            int port = StandalonePorts.open(node);
            requireAll(port);
            try (Connection operator = Connection.raw(node.port()); Connection client = Connection.raw(port)) {
                operator.cli("BGREWRITEAOF");
                client.cli("SELECT", "7");
                client.cli("SET", "late", "1");
                client.cli("DEL", "late");
                await().until(() -> operator.cli("INFO", "persistence").contains("aof_rewrite_in_progress:0"));
            }
            save(node, appendOnly);
            node.stop();
            node.start();
            cluster.awaitOk();
            requireAll(StandalonePorts.open(node));
        }
    }

    /** The way back to a server of its own. The client reaches a node that does not own the slot, and the slot has other keys, too. */
    @Test
    void redisServerLoadsTheFileThatRedisCliGets(@TempDir Path folder) throws IOException, InterruptedException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, "--enable-debug-command", "yes", "--repl-diskless-sync-delay", "0")) {
            int port = StandalonePorts.open(cluster.node(1));
            List<Map<String, String>> expected = new ArrayList<>();
            try (Connection client = Connection.to(port); Connection node = Connection.raw(cluster.node(0).port())) {
                assertThat(node.cli("SET", "{06S}", "cluster")).isEqualTo("OK");
                for (String database : List.of("0", "15")) {
                    client.ask("SELECT", database);
                    SampleValues.fill(client, database);
                    expected.add(SampleValues.digests(client));
                    client.ask("BLESS", "SET", database + "list:short", "NO-EVICT");
                    client.ask("LIMIT", database + "list:short", "MAXLEN", "9999");
                }
            }
            Process cli = new ProcessBuilder(Programs.find("redis-cli").toString(), "-p", Integer.toString(port),
                    "--rdb", folder.resolve("dump.rdb").toString())
                    .redirectErrorStream(true).redirectOutput(folder.resolve("out").toFile()).start();
            assertThat(cli.waitFor()).as(Files.readString(folder.resolve("out"))).isZero();
            try (LiveServer redis = LiveServer.Kind.REDIS.start("--dir", folder.toString()); Connection client = redis.connect()) {
                assertThat(client.ask("INFO", "keyspace").text()).contains("db0:", "db15:").doesNotContain("db1:");
                List<Map<String, String>> loaded = new ArrayList<>();
                for (String database : List.of("0", "15")) {
                    client.ask("SELECT", database);
                    loaded.add(SampleValues.digests(client));
                }
                assertThat(loaded).isEqualTo(expected);
            }
        }
    }

    /** Otherwise a restart would bring the keys back. The save point itself is not reached for an hour. */
    @Test
    void aFlushOfAllDatabasesIsSavedAtOnce() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1, "--appendonly", "no", "--save", "3600 1")) {
            try (Connection client = Connection.raw(StandalonePorts.open(cluster.node(0)));
                    Connection operator = Connection.raw(cluster.node(0).port())) {
                client.cli("SET", "k", "v");
                await().until(() -> operator.cli("SAVE").equals("OK"));
                assertThat(operator.cli("INFO", "persistence")).contains("rdb_changes_since_last_save:0");
                client.cli("FLUSHALL");
                await().until(() -> operator.cli("INFO", "persistence").contains("rdb_saves:2"));
            }
        }
    }

    @Simulated
    void aReplicaHasThemAfterAFailover() {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1)) {
            int port = StandalonePorts.open(cluster.node(1));
            fill(port, cluster.node(0).port());
            try (Connection client = Connection.raw(port)) {
                assertThat(client.cli("SET", "last", "1")).isEqualTo("OK");
                assertThat(client.cli("WAIT", "1", "0")).isEqualTo("(integer) 1");
                assertThat(client.cli("DEL", "last")).isEqualTo("(integer) 1");
                assertThat(client.cli("WAIT", "1", "0")).isEqualTo("(integer) 1");
                cluster.node(0).stop();
                assertThat(client.rest()).isEmpty();
                await().until(() -> cluster.node(3).view().isMine(0));
            }
            requireAll(port);
        }
    }

    /** Clients write while the slot moves. Each of them loses its connection, and repeats what was not acknowledged. */
    @Simulated
    void aMoveOfTheSlotTakesThemAlong() throws InterruptedException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(2, 1)) {
            int port = StandalonePorts.open(cluster.node(0));
            fill(port, cluster.node(0).port());
            AtomicBoolean writing = new AtomicBoolean(true);
            AtomicInteger written = new AtomicInteger();
            Thread writer = Thread.ofVirtual().start(() -> write(port, writing, written));
            try (Connection operator = Connection.raw(cluster.node(0).port())) {
                assertThat(operator.cli("CLUSTER", "SETSLOT", "0", "MIGRATING", cluster.node(1).id().hex()))
                        .contains("CLUSTER MIGRATESLOTS");
                assertThat(operator.cli("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "0", "NODE", cluster.node(1).id().hex()))
                        .isEqualTo("OK");
                await().until(() -> cluster.node(0).view().owner(0).id().equals(cluster.node(1).id()));
                await().until(() -> operator.cli("CLUSTER", "COUNTKEYSINSLOT", "0").equals("(integer) 0"));
            }
            int before = written.get();
            await().until(() -> written.get() > before + 100);
            writing.set(false);
            writer.join();
            try (Connection client = Connection.raw(port)) {
                client.cli("SELECT", "5");
                assertThat(client.cli("LLEN", "written")).isEqualTo("(integer) " + written.get());
                client.cli("DEL", "written");
            }
            requireAll(port);
        }
    }

    /** Tools such as redis-cli --cluster reshard see only the keys of the cluster. */
    @Simulated
    void aClientThatWasConnectedCannotWriteWhileAToolMovesTheSlot() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2)) {
            int port = StandalonePorts.open(cluster.node(0));
            try (Connection client = Connection.raw(port); Connection operator = Connection.raw(cluster.node(0).port())) {
                assertThat(client.cli("PING")).isEqualTo("PONG");
                assertThat(operator.cli("CLUSTER", "SETSLOT", "0", "MIGRATING", cluster.node(1).id().hex())).isEqualTo("OK");
                client.request("SET", "lost", "1");
                assertThat(client.rest()).isEmpty();
                assertThat(operator.cli("CLUSTER", "COUNTKEYSINSLOT", "0")).isEqualTo("(integer) 0");
            }
        }
    }

    /** Its node cannot deliver the replies that it has got from the former owner. */
    @Simulated
    void aClientThatReadsNothingIsDisconnectedWhenTheOwnerChanges() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, "--cluster-node-timeout", "2000")) {
            EmbeddedNode node = cluster.node(1);
            try (Connection client = Connection.raw(StandalonePorts.open(node)); Connection operator = Connection.raw(node.port());
                    Connection owner = Connection.raw(cluster.node(0).port())) {
                assertThat(client.cli("SET", "long", "x".repeat(5_000_000))).isEqualTo("OK");
                for (int i = 0; i < 20; i++) {
                    client.request("GET", "long");
                }
                assertThat(operator.cli("INFO", "standalone")).contains("standalone_joins:1");
                assertThat(owner.cli("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "0", "NODE", node.id().hex())).isEqualTo("OK");
                await().until(() -> operator.cli("INFO", "standalone").contains("standalone_joins:0"));
            }
        }
    }

    /** Appends numbers to a list. After a lost connection, looks whether the last one has arrived. */
    private static void write(int port, AtomicBoolean writing, AtomicInteger written) {
        int done = 0;
        while (writing.get()) {
            try (Connection client = Connection.raw(port)) {
                client.cli("SELECT", "5");
                String length = client.cli("LLEN", "written");
                assertThat(length).isIn("(integer) " + done, "(integer) " + (done + 1));
                done = Integer.parseInt(length.substring("(integer) ".length()));
                written.set(done);
                while (writing.get()) {
                    assertThat(client.cli("RPUSH", "written", Integer.toString(done))).isEqualTo("(integer) " + (done + 1));
                    done++;
                    written.set(done);
                }
            } catch (UncheckedIOException _) {
                // the owner has changed
            }
        }
    }
}
