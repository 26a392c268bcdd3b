package io.granary.node.replication.replicas;

import static io.granary.node.replication.replicas.Primaries.info;
import static io.granary.node.replication.replicas.Primaries.online;
import static io.granary.node.replication.replicas.Primaries.start;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.kit.LiveServer;
import io.granary.node.kit.TestNode;
import io.granary.node.simulation.Simulated;
import io.granary.node.slotmigration.LargeValue;
import io.granary.node.standalone.StandalonePorts;
import io.granary.slots.Slot;
import io.granary.slots.kit.CommandLine;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A replica such as Redis or Valkey, which announces no feature level, gets nothing that it does not know. */
class OlderReplicasTest {

    private static final String[] NEW_COMMAND = {"XADD", "stream", "IDMP", "producer", "1", "*", "field", "value"};
    private static final String LIBRARY_FOR_VALKEY = "#!lua name=mill\nserver.register_function('grind', function() return 1 end)";

    @Test
    void newCommandsAreRefusedWhileItIsConnected() {
        try (LiveServer server = start(LiveServer.Kind.GRANARY); Connection client = server.connect()) {
            try (TestReplica _ = online(server)) {
                assertThat(client.ask(NEW_COMMAND).text()).matches(
                        "ERR This command needs feature level \\d+, but replica 127.0.0.1:4711 has level 0. "
                                + "Upgrade all replicas of this master first");
                assertThat(client.ask("CF.ADD", "filter", "item").text()).startsWith("ERR This command needs feature level 22");
                assertThat(client.ask("XADD", "stream", "1-0", "field", "value").text()).isEqualTo("1-0");
            }
        }
    }

    /** The payload of a small sorted set and that of a large one do not show at the same place whether a member expires. */
    @Test
    @Tag("system")
    void restoredMembersWithAnExpiryAreRefusedWhileItIsConnected() {
        try (LiveServer server = start(LiveServer.Kind.GRANARY); Connection client = server.connect()) {
            client.ask("ZADDEX", "small", "EX", "1000", "MEMBERS", "1", "1", "one");
            client.askAll(IntStream.range(0, 9000).mapToObj(i -> CommandLine.split("ZADD large %d member:%d".formatted(i, i))).toList());
            client.ask("ZEXPIRE", "large", "1000", "MEMBERS", "1", "member:7");
            List<String> payloads = List.of(client.ask("DUMP", "small").text(), client.ask("DUMP", "large").text());
            client.ask("FLUSHALL");
            try (TestReplica _ = online(server)) {
                for (String payload : payloads) {
                    assertThat(client.ask("RESTORE", "key", "0", payload).text()).startsWith("ERR This command needs feature level");
                    assertThat(client.ask("EXISTS", "key").text()).isEqualTo("0");
                }
            }
        }
    }

    @Test
    void itIsRefusedAsLongAsAKeyHasAValueThatItDoesNotKnow() {
        try (LiveServer server = start(LiveServer.Kind.GRANARY); Connection client = server.connect()) {
            assertThat(client.ask(NEW_COMMAND).isError()).isFalse();
            try (TestReplica replica = TestReplica.to(server.port()).introduced()) {
                assertThat(replica.ask("PSYNC", "?", "-1")).startsWith("+FULLRESYNC");
                replica.rest();
            }
            for (int i = 0; i < 2; i++) {
                try (TestReplica replica = TestReplica.to(server.port()).introduced()) {
                    assertThat(replica.ask("PSYNC", "?", "-1")).matches("-NOMASTERLINK This master has values that need feature "
                            + "level \\d+, such as 'stream' in database 0. Upgrade the replica");
                }
            }
            assertThat(info(client, "sync_full")).isEqualTo("1");
            assertThat(((TestNode) server).log()).contains("they do not know the value of 'stream' in database 0");
            client.ask("DEL", "stream");
            online(server).close();
        }
    }

    private static TestReplica ofRedis(LiveServer server) {
        return TestReplica.to(server.port()).introduced();
    }

    @Test
    void librariesThatItCannotLoadAreRefusedWhileItIsConnected() {
        try (LiveServer server = start(LiveServer.Kind.GRANARY); Connection client = server.connect()) {
            client.ask("FUNCTION", "LOAD", LIBRARY_FOR_VALKEY);
            String payload = client.ask("FUNCTION", "DUMP").text();
            client.ask("FUNCTION", "FLUSH");
            try (TestReplica replica = ofRedis(server)) {
                replica.ask("PSYNC", "?", "-1");
                replica.snapshot();
                String withVersion =
                        "#!lua name=mill\nlocal v = redis.VALKEY_VERSION redis.register_function('v', function() return v end)";
                String refusal = "ERR This command needs feature level 22";
                assertThat(client.ask("FUNCTION", "LOAD", LIBRARY_FOR_VALKEY).text()).startsWith(refusal);
                assertThat(client.ask("FUNCTION", "LOAD", withVersion).text()).startsWith(refusal);
                assertThat(client.ask("FUNCTION", "RESTORE", payload).text()).startsWith(refusal);
                assertThat(client.ask("FUNCTION", "RESTORE", payload, "FLUSH").text()).startsWith(refusal);
                assertThat(client.ask("FUNCTION", "LIST").items()).isEmpty();

                // this code reads the name only when its function runs
                String portable = "#!lua name=mill\nredis.register_function('grind', function() return rawget(_G, 'server') end)";
                assertThat(client.ask("FUNCTION", "LOAD", portable).text()).isEqualTo("mill");
            }
        }
    }

    @Test
    void itIsRefusedAsLongAsThereIsALibraryThatItCannotLoad() {
        try (LiveServer server = start(LiveServer.Kind.GRANARY); Connection client = server.connect()) {
            client.ask("FUNCTION", "LOAD", LIBRARY_FOR_VALKEY);
            try (TestReplica older = ofRedis(server); TestReplica valkey = TestReplica.to(server.port()).introduced()) {
                assertThat(older.ask("PSYNC", "?", "-1")).isEqualTo("-NOMASTERLINK This master has functions that need feature level 22, "
                        + "such as the library 'mill'. Upgrade the replica");
                valkey.ask("REPLCONF", "version", "8.1.0");
                assertThat(valkey.ask("PSYNC", "?", "-1")).startsWith("+FULLRESYNC");
                client.ask("FUNCTION", "DELETE", "mill");
                assertThat(older.ask("PSYNC", "?", "-1")).startsWith("+FULLRESYNC");
            }
        }
    }

    /** The library belongs to the cluster by now, so the replica's primary cannot refuse it. */
    @Simulated
    void itIsDisconnectedBeforeASharedLibraryArrivesThatItCannotLoad() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, "--cluster-shared", "functions");
                Connection first = Connection.to(cluster.node(0).port()); Connection second = Connection.to(cluster.node(1).port());
                TestReplica replica = TestReplica.to(cluster.node(1).port()).introduced()) {
            assertThat(replica.ask("PSYNC", "?", "-1")).startsWith("+FULLRESYNC");
            replica.snapshot();
            replica.say("REPLCONF", "ACK", "0");

            assertThat(first.ask("FUNCTION", "LOAD", LIBRARY_FOR_VALKEY).text()).isEqualTo("mill");

            await().until(() -> second.cli("FUNCTION", "LIST").contains("grind"));
            assertThat(replica.rest()).doesNotContain("grind");
        }
    }

    /** The log still has the new command, so the replica needs the data without it. */
    @Test
    void itDoesNotContinueBeforeANewCommand() {
        try (LiveServer server = start(LiveServer.Kind.GRANARY); Connection client = server.connect()) {
            online(server).close();
            String next = Long.toString(Long.parseLong(info(client, "master_repl_offset")) + 1);
            client.ask(NEW_COMMAND);
            client.ask("DEL", "stream");
            try (TestReplica replica = TestReplica.to(server.port()).introduced()) {
                assertThat(replica.ask("PSYNC", info(client, "master_replid"), next)).startsWith("+FULLRESYNC");
            }
        }
    }

    /** It would stop at a command that it does not know, or lose the value. */
    @Test
    void itIsDisconnectedBeforeASlotArrivesWithANewValue() throws IOException {
        int slot = Slot.of("key".getBytes(StandardCharsets.US_ASCII));
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2)) {
            int owner = cluster.node(0).view().owner(slot).id().equals(cluster.node(0).id()) ? 0 : 1;
            EmbeddedNode next = cluster.node(1 - owner);
            try (Connection source = Connection.to(cluster.node(owner).port()); Connection target = Connection.to(next.port());
                    TestReplica replica = TestReplica.to(next.port()).introduced()) {
                assertThat(replica.ask("PSYNC", "?", "-1")).startsWith("+FULLRESYNC");
                replica.snapshot();
                source.ask("CONFIG", "SET", "bitmap-default-roaring", "yes");
                source.ask("SETBIT", "key", "7", "1");
                String number = Integer.toString(slot);
                assertThat(source.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", number, number, "NODE", next.id().hex()).text())
                        .isEqualTo("OK");
                assertThat(replica.rest()).doesNotContain("BITLOADCHUNK");
                await().untilAsserted(() -> assertThat(target.ask("BITPOS", "key", "1").text()).isEqualTo("7"));
            }
        }
    }

    /** The source has no such replica, so it sends the command itself. */
    @Simulated
    void itGetsOlderCommandsForADeletionInASlotThatIsArriving() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, "--rdb-key-save-delay", "50000");
                Connection source = Connection.to(cluster.node(0).port()); Connection target = Connection.to(cluster.node(1).port());
                TestReplica replica = TestReplica.to(cluster.node(1).port()).introduced()) {
            assertThat(replica.ask("PSYNC", "?", "-1")).startsWith("+FULLRESYNC");
            replica.snapshot();
            replica.say("REPLCONF", "ACK", "0");
            IntStream.range(0, 20).forEach(i -> source.ask("XADD", "{06S}" + i, "1-1", "field", "value"));
            source.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "0", "NODE", cluster.node(1).id().hex());
            await().until(() -> target.cli("CLUSTER", "GETSLOTMIGRATIONS").contains("receiving-snapshot"));

            assertThat(source.cli("XDELEX", "{06S}0", "IDS", "1", "1-1")).isEqualTo("1) (integer) 1");

            assertThat(replica.until(TestReplica.request("XDEL", "{06S}0", "1-1"))).doesNotContain("XDELEX");
        }
    }

    /** It would deliver them to the subscribers of the cluster. */
    @Test
    void itGetsNoMessagesOfTheStandaloneServer() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1);
                TestReplica replica = TestReplica.to(cluster.node(0).port()).introduced()) {
            assertThat(replica.ask("PSYNC", "?", "-1")).startsWith("+FULLRESYNC");
            replica.snapshot();
            replica.say("REPLCONF", "ACK", "0");
            StandalonePorts.open(cluster.node(0), "standalone-replica-port");
            try (Connection client = Connection.raw(StandalonePorts.open(cluster.node(0)));
                    Connection clusterClient = Connection.raw(cluster.node(0).port())) {
                assertThat(client.cli("PUBLISH", "news", "hello")).isEqualTo("(integer) 0");
                clusterClient.cli("SET", "k", "the end");
            }
            assertThat(replica.until("the end")).contains("SET").doesNotContain("PUBLISH");
        }
    }

    /** Clients that reach the owner of the slot directly need no other node, which would ask for the level of the replicas. */
    @Test
    void writesToTheStandaloneServerAreRefusedWhileItIsConnected() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1)) {
            EmbeddedNode node = cluster.node(0);
            int port = StandalonePorts.open(node);
            try (TestReplica replica = TestReplica.to(node.port()).introduced()) {
                assertThat(replica.ask("PSYNC", "?", "-1")).startsWith("+FULLRESYNC");
                replica.snapshot();
                try (Connection client = Connection.raw(port); Connection clusterClient = Connection.raw(node.port())) {
                    assertThat(client.cli("SET", "k", "v")).contains("needs feature level").contains("127.0.0.1:4711");
                    assertThat(client.cli("EVAL", "return redis.call('SET', 'k', 'v')", "0")).contains("needs feature level");
                    assertThat(client.cli("GET", "k")).isEqualTo("(nil)");
                    assertThat(clusterClient.cli("SET", "k", "v")).isEqualTo("OK");
                }
            }
            try (Connection client = Connection.raw(port); TestReplica replica = TestReplica.to(node.port()).introduced()) {
                assertThat(client.cli("SET", "k", "v")).isEqualTo("OK");
                assertThat(replica.ask("PSYNC", "?", "-1"))
                        .startsWith("-NOMASTERLINK This master has keys or clients of the standalone server");
            }
        }
    }

    /**
     * The source has begun to send a document as a list, because the target had no older replica. The replica could not turn the list into
     * the document. The move fails and says so, and the next move knows the level of the replica.
     */
    @Simulated
    @Tag("system")
    void aMoveFailsIfItAttachesInTheMiddleOfALargeValue() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, "--repl-diskless-sync-delay", "0");
                Connection source = Connection.to(cluster.node(0).port()); Connection target = Connection.to(cluster.node(1).port());
                TestReplica replica = TestReplica.to(cluster.node(1).port())) {
            String slot = source.ask("CLUSTER", "KEYSLOT", "b").text();
            String[] move = {"CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", cluster.node(1).id().hex()};
            LargeValue.JSON.create(source, "b", 8_000_000);

            // the source rests after the first parts, and the target applies no others before it has the replica
            source.ask("CONFIG", "SET", "rdb-key-save-delay", "1000000");
            source.ask(move);
            await().pollInterval(Duration.ofMillis(5)).until(() -> target.ask("CLUSTER", "COUNTKEYSINSLOT", slot).text().equals("1"));
            target.ask("CLIENT", "PAUSE", "60000", "WRITE");
            source.ask("CONFIG", "SET", "rdb-key-save-delay", "0");
            replica.ask("REPLCONF", "capa", "eof", "capa", "setslot");
            replica.ask("PSYNC", "?", "-1");
            replica.snapshot();
            replica.say("REPLCONF", "ACK", "0");
            target.ask("CLIENT", "UNPAUSE");

            await().untilAsserted(() -> assertThat(source.cli("CLUSTER", "GETSLOTMIGRATIONS"))
                    .contains("failed", "does not know the command 'loadparts'"));
            await().until(() -> target.cli("CLUSTER", "GETSLOTMIGRATIONS").contains("failed"));
            assertThat(source.ask(move).text()).isEqualTo("OK");
            await().untilAsserted(() -> assertThat(source.cli("CLUSTER", "GETSLOTMIGRATIONS")).contains("success"));
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "21|0.6.0|0.7.0", "19|0.4.0|0.5.0, 0.6.0, 0.7.0", "15|0.1.0|0.2.0, 0.3.0, 0.4.0, 0.5.0, 0.6.0, 0.7.0"})
    void aReplicaBelowTheVersionFloorLearnsItsUpgradePath(int level, String version, String path) {
        try (LiveServer server = start(LiveServer.Kind.GRANARY); TestReplica replica = TestReplica.to(server.port())) {
            replica.ask("REPLCONF", "capa", "eof", "capa", "level:" + level);
            assertThat(replica.ask("PSYNC", "?", "-1")).startsWith("-NOMASTERLINK The replica runs Granary " + version)
                    .endsWith("one release at a time: " + path);
        }
    }

    @Test
    void aReplicaOfThisVersionGetsEverything() {
        try (LiveServer server = start(LiveServer.Kind.GRANARY); Connection client = server.connect();
                TestReplica replica = TestReplica.to(server.port())) {
            replica.ask("REPLCONF", "capa", "eof", "capa", "psync2", "capa", "level:9999");
            replica.ask("PSYNC", "?", "-1");
            replica.snapshot();
            assertThat(client.ask(NEW_COMMAND).isError()).isFalse();
        }
    }
}
