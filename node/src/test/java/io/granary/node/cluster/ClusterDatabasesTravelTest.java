package io.granary.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.Node;
import io.granary.node.Surroundings;
import io.granary.node.config.Configuration;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.kit.ClusterConnection;
import io.granary.node.kit.Writer;
import io.granary.node.log.NodeLog;
import io.granary.node.process.Shutdown;
import io.granary.node.process.StartFailure;
import io.granary.node.simulation.Simulated;
import io.granary.node.standalone.StandalonePorts;
import io.granary.slots.kit.Connection;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The keys of all databases of a cluster are in its files, on its replicas, and move with their slot. */
@Tag("system")
class ClusterDatabasesTravelTest {

    private static final String[] FOUR = {"--cluster-databases", "4"};

    /** Writes a string and a large list into each database. All keys lie in slot 0, beside one of the standalone server. */
    private static void fill(int port) {
        try (Connection client = Connection.raw(port)) {
            for (int i = 0; i < 4; i++) {
                client.cli("SELECT", Integer.toString(i));
                assertThat(client.cli("SET", "{06S}", "db" + i)).isEqualTo("OK");
                assertThat(client.cli("EVAL", "for i = 1, 3000 do redis.call('RPUSH', KEYS[1], 'element ' .. i) end", "1", "{06S}list"))
                        .isEqualTo("(nil)");
            }
        }
    }

    private static void requireAll(int port) {
        try (Connection client = Connection.raw(port)) {
            for (int i = 0; i < 4; i++) {
                assertThat(client.cli("SELECT", Integer.toString(i))).isEqualTo("OK");
                assertThat(client.cli("DBSIZE")).isEqualTo("(integer) 2");
                assertThat(client.cli("GET", "{06S}")).isEqualTo("\"db" + i + "\"");
                assertThat(client.cli("LLEN", "{06S}list")).isEqualTo("(integer) 3000");
            }
        }
    }

    private static String[] with(String... more) {
        String[] all = new String[FOUR.length + more.length];
        System.arraycopy(FOUR, 0, all, 0, FOUR.length);
        System.arraycopy(more, 0, all, FOUR.length, more.length);
        return all;
    }

    @ParameterizedTest
    @CsvSource({"no, yes", "yes, yes", "yes, no"})
    void theyAreInTheFilesOfTheNode(String appendOnly, String preamble) {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                1, with("--appendonly", appendOnly, "--aof-use-rdb-preamble", preamble, "--save", "3600 1"))) {
            EmbeddedNode node = cluster.node(0);
            fill(node.port());
            try (Connection standalone = Connection.raw(StandalonePorts.open(node)); Connection operator = Connection.raw(node.port())) {
                assertThat(standalone.cli("SET", "own", "standalone")).isEqualTo("OK");
                operator.cli("BGREWRITEAOF");
                await().until(() -> operator.cli("INFO", "persistence").contains("aof_rewrite_in_progress:0"));
                operator.cli("SELECT", "3");
                operator.cli("SET", "late", "1");
                operator.cli("DEL", "late");
                await().until(() -> appendOnly.equals("yes") || operator.cli("SAVE").equals("OK"));
            }
            node.stop();
            refuseFewerDatabases(cluster, appendOnly);
            node.start();
            cluster.awaitOk();
            requireAll(node.port());
            try (Connection standalone = Connection.raw(StandalonePorts.open(node))) {
                assertThat(standalone.cli("KEYS", "*")).isEqualTo("1) \"own\"");
            }
        }
    }

    /** A node that began with some of its keys would lose the others with its next file. */
    private static void refuseFewerDatabases(EmbeddedCluster cluster, String appendOnly) {
        Node smaller = withThreeDatabases(cluster, cluster.node(0), appendOnly);
        try {
            assertThatThrownBy(smaller::start).isInstanceOf(StartFailure.class).hasMessageContaining("cluster-databases");
        } finally {
            smaller.stop();
        }
    }

    /** A node with the port and the files of another one that has stopped. */
    private static Node withThreeDatabases(EmbeddedCluster cluster, EmbeddedNode former, String appendOnly) {
        String port = Integer.toString(former.port());
        return new Node(Configuration.of("--port", port, "--bind", "127.0.0.1", "--dir", cluster.directory().resolve(port).toString(),
                "--cluster-enabled", "yes", "--cluster-databases", "3", "--appendonly", appendOnly, "--save", "3600 1"),
                NodeLog.silent(), Surroundings.MACHINE, new Shutdown());
    }

    /** An append-only file begins with the database that was selected before. */
    @ParameterizedTest
    @CsvSource({"0, yes", "1, yes", "1, no"})
    void aNodeStartsWithFewerDatabasesAfterTheKeysOfTheOthersWereDeleted(int index, String appendOnly) throws StartFailure {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(1, 1, with("--appendonly", appendOnly, "--save", "3600 1"));
                Connection client = Connection.raw(cluster.node(0).port())) {
            EmbeddedNode node = cluster.node(index);
            client.cli("SET", "k", "stays");
            client.cli("SELECT", "3");
            client.cli("SET", "k", "v");
            client.cli("DEL", "k");
            assertThat(client.cli("WAIT", "1", "0")).isEqualTo("(integer) 1");
            if (appendOnly.equals("yes")) {
                rewrite(node.port());
            }
            node.stop();
            Node smaller = withThreeDatabases(cluster, node, appendOnly);
            smaller.start();
            try (Connection same = Connection.raw(node.port())) {
                same.cli("READONLY");
                await().until(() -> same.cli("GET", "k").equals("\"stays\""));
                if (index == 1) {
                    client.cli("SELECT", "1");
                    client.cli("SET", "k", "arrives");
                    same.cli("SELECT", "1");
                    await().until(() -> same.cli("GET", "k").equals("\"arrives\""));
                }
            } finally {
                smaller.stop();
            }
        }
    }

    private static void rewrite(int port) {
        try (Connection operator = Connection.raw(port)) {
            await().until(() -> operator.cli("BGREWRITEAOF").contains("started"));
            await().until(() -> operator.cli("INFO", "persistence").contains("aof_rewrite_in_progress:0"));
        }
    }

    @Simulated
    void aReplicaHasThemAfterAFullAndAPartialSyncAndServesThemAfterAFailover() {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1, FOUR)) {
            fill(cluster.node(0).port());
            EmbeddedNode replica = cluster.node(3);
            replica.stop();
            replica.start();
            cluster.awaitOk();
            try (Connection client = Connection.raw(cluster.node(0).port()); Connection operator = Connection.raw(cluster.node(0).port())) {
                client.cli("SELECT", "3");
                client.cli("SET", "{06S}late", "1");
                assertThat(operator.cli("CLIENT", "KILL", "TYPE", "replica")).isEqualTo("(integer) 1");
                client.cli("DEL", "{06S}late");
                await().until(() -> client.cli("WAIT", "1", "1000").equals("(integer) 1"));
            }
            cluster.node(0).stop();
            await().until(() -> replica.view().myself().isPrimary());
            await().until(() -> replica.view().ok());
            requireAll(replica.port());
        }
    }

    @Simulated
    void theyMoveWithTheirSlotWhileAClientWrites() {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(2, 1, FOUR)) {
            EmbeddedNode source = cluster.node(0);
            EmbeddedNode target = cluster.node(1);
            fill(source.port());
            Writer writer = new Writer(0, number -> List.of("RPUSH", "{06S}written", number))
                    .start(ClusterConnection.to(List.of(source.port()), Connection::raw, "SELECT", "2"));
            try (writer; Connection operator = Connection.raw(source.port())) {
                await().until(writer.advancesBy(100));
                assertThat(operator.cli("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "0", "NODE", target.id().hex())).isEqualTo("OK");
                await().until(() -> source.view().owner(0).id().equals(target.id()));
                await().until(writer.advancesBy(100));
                writer.stop();
                assertThat(writer.errors()).allMatch(error -> error.startsWith("MOVED"));
                await().until(() -> !operator.cli("INFO", "keyspace").contains("db"));
            }
            try (Connection client = Connection.raw(target.port())) {
                client.cli("SELECT", "2");
                assertThat(writer.history().checkList(Writer.numbers(client.ask("LRANGE", "{06S}written", "0", "-1")))).isEmpty();
                assertThat(writer.history().acks()).map(ack -> Integer.valueOf(ack.reply()))
                        .isEqualTo(IntStream.rangeClosed(1, writer.count()).boxed().toList());
                client.cli("DEL", "{06S}written");
            }
            requireAll(target.port());
        }
    }

    /** Otherwise the replica would be empty there when it takes over. */
    @Simulated
    void aReplicaWithFewerDatabasesIsRefusedWhileTheOthersHaveKeys() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1, FOUR);
                EmbeddedCluster other = EmbeddedCluster.unformed(1, "--cluster-databases", "2");
                Connection primary = Connection.raw(cluster.node(0).port()); Connection replica = Connection.raw(other.node(0).port())) {
            primary.cli("SELECT", "2");
            primary.cli("SET", "k", "v");
            assertThat(replica.cli("CLUSTER", "MEET", "127.0.0.1", Integer.toString(cluster.node(0).port()))).isEqualTo("OK");
            await().until(() -> replica.cli("CLUSTER", "REPLICATE", cluster.node(0).id().hex()).equals("OK"));
            await().until(() -> replica.cli("INFO", "replication").contains("master_link_status:down"));
            assertThat(primary.cli("WAIT", "1", "500")).isEqualTo("(integer) 0");
            assertThat(primary.cli("DEL", "k")).isEqualTo("(integer) 1");
            await().until(() -> replica.cli("INFO", "replication").contains("master_link_status:up"));
            assertThat(primary.cli("SET", "k", "v")).contains("does not have database 2").contains("cluster-databases");
            primary.cli("SELECT", "1");
            assertThat(primary.cli("SET", "k", "v")).isEqualTo("OK");
            assertThat(primary.cli("MOVE", "k", "3")).contains("does not have database 3");
            assertThat(primary.cli("GET", "k")).isEqualTo("\"v\"");
            assertThat(primary.cli("WAIT", "1", "0")).isEqualTo("(integer) 1");
        }
    }

    @Test
    void aTargetWithFewerDatabasesDoesNotGetTheSlot() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1, FOUR);
                EmbeddedCluster other = EmbeddedCluster.unformed(1);
                Connection source = Connection.raw(cluster.node(0).port()); Connection target = Connection.raw(other.node(0).port())) {
            fill(cluster.node(0).port());
            target.cli("CLUSTER", "MEET", "127.0.0.1", Integer.toString(cluster.node(0).port()));
            String id = other.node(0).id().hex();
            await().until(
                    () -> source.cli("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "0", "NODE", id).equals("OK"));
            await().until(() -> source.cli("CLUSTER", "GETSLOTMIGRATIONS").contains("failed"));
            requireAll(cluster.node(0).port());
        }
    }
}
