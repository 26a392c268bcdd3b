package io.granary.node.replication.replicas;

import static io.granary.node.replication.replicas.Primaries.info;
import static io.granary.node.replication.replicas.Primaries.online;
import static io.granary.node.replication.replicas.Primaries.start;
import static io.granary.node.replication.replicas.TestReplica.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.EitherServer;
import io.granary.node.kit.GenerousWaits;
import io.granary.node.kit.LiveServer;
import io.granary.node.simulation.Simulated;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;

/** WAIT and the reports about the offsets of replicas, on redis-server and on Granary. */
@ExtendWith(GenerousWaits.class)
class AcknowledgementTest {

    private static final String SET = request("SELECT", "0") + request("SET", "a", "1");
    private static final String GETACK = request("REPLCONF", "GETACK", "*");

    private static void awaitBlocked(Connection client) {
        await().until(() -> info(client, "blocked_clients").equals("1"));
    }

    @ParameterizedTest
    @EitherServer
    void aReplicaIsNoClient(LiveServer.Kind kind) {
        try (LiveServer server = start(kind); Connection client = server.connect()) {
            int alone = Integer.parseInt(info(client, "connected_clients"));
            try (TestReplica replica = online(server)) {
                await().until(() -> info(client, "connected_slaves").equals("1"));
                // the server may still count the connection that checked whether the replica is online
                await().until(() -> Integer.parseInt(info(client, "connected_clients")) <= alone);
                replica.say("REPLCONF", "ACK", "0");
            }
        }
    }

    @ParameterizedTest
    @EitherServer
    void waitIsAnsweredWhenEnoughReplicasHaveTheWrite(LiveServer.Kind kind) {
        try (LiveServer server = start(kind); Connection client = server.connect(); Connection writer = Connection.raw(server);
                TestReplica replica = online(server)) {
            writer.cli("SET", "a", "1");
            writer.request("WAIT", "1", "0");
            awaitBlocked(client);
            assertThat(client.ask("CLIENT", "LIST").text()).contains(" flags=b ");
            assertThat(replica.read(SET.length() + GETACK.length())).isEqualTo(SET + GETACK);
            replica.say("REPLCONF", "ACK", Integer.toString(SET.length() - 1));
            await().until(() -> info(client, "slave0").contains("offset=" + (SET.length() - 1)));
            assertThat(info(client, "blocked_clients")).isEqualTo("1");
            replica.say("REPLCONF", "ACK", Integer.toString(SET.length()));
            assertThat(writer.reply()).isEqualTo("(integer) 1");
            assertThat(info(client, "blocked_clients")).isEqualTo("0");
        }
    }

    /** Such a write has the offset 0, because the log begins with the first replica. */
    @Test
    void aWriteBeforeTheFirstReplicaCountsOnlyWhenTheReplicaHasLoadedIt() {
        try (LiveServer server = start(LiveServer.Kind.GRANARY); Connection writer = Connection.raw(server);
                TestReplica replica = TestReplica.to(server.port()).introduced()) {
            writer.cli("SET", "a", "1");
            replica.ask("PSYNC", "?", "-1");
            replica.snapshot();
            Primaries.awaitOnline(server);
            assertThat(writer.cli("WAIT", "1", "20")).isEqualTo("(integer) 0");
            assertThat(writer.cli("WAITAOF", "0", "1", "20")).endsWith("2) (integer) 0");
            replica.say("REPLCONF", "ACK", "1000");
            assertThat(writer.cli("WAIT", "1", "0")).isEqualTo("(integer) 1");
        }
    }

    /**
     * The primary sends the replication log only after the replica's first acknowledgement. Until then, both clients can share one
     * REPLCONF GETACK.
     */
    @Test
    void oneQuestionIsEnoughForAllThatWait() {
        try (LiveServer server = start(LiveServer.Kind.GRANARY); Connection client = server.connect();
                Connection first = Connection.raw(server); Connection second = Connection.raw(server);
                TestReplica replica = TestReplica.to(server.port()).introduced()) {
            assertThat(replica.ask("PSYNC", "?", "-1")).startsWith("+FULLRESYNC");
            replica.snapshot();
            await().until(() -> info(client, "slave0").contains("state=online"));
            first.cli("SET", "a", "1");
            first.request("WAIT", "1", "0");
            second.cli("SET", "a", "1");
            second.request("WAIT", "1", "0");
            await().until(() -> info(client, "blocked_clients").equals("2"));
            replica.say("REPLCONF", "ACK", "0");
            String sets = SET + request("SET", "a", "1");
            assertThat(replica.read(sets.length() + GETACK.length())).isEqualTo(sets + GETACK);
            replica.say("REPLCONF", "ACK", Integer.toString(sets.length()));
            assertThat(first.reply() + second.reply()).isEqualTo("(integer) 1(integer) 1");
            assertThat(first.cli("SET", "b", "2")).isEqualTo("OK");
            String next = request("SET", "b", "2");
            assertThat(replica.read(next.length())).isEqualTo(next);
        }
    }

    @ParameterizedTest
    @EitherServer
    void waitTellsHowManyThereAreWhenItsTimeIsOver(LiveServer.Kind kind) {
        try (LiveServer server = start(kind); Connection writer = Connection.raw(server); TestReplica replica = online(server)) {
            assertThat(writer.cli("WAIT", "1", "0")).as("nothing was written").isEqualTo("(integer) 1");
            writer.cli("SET", "a", "1");
            assertThat(writer.cli("WAIT", "0", "0")).isEqualTo("(integer) 0");
            assertThat(writer.cli("WAIT", "1", "20")).isEqualTo("(integer) 0");
            replica.say("REPLCONF", "ACK", "100000");
            assertThat(writer.cli("WAIT", "1", "0")).isEqualTo("(integer) 1");
            assertThat(writer.cli("WAIT", "2", "20")).isEqualTo("(integer) 1");
        }
    }

    @ParameterizedTest
    @EitherServer
    void whatIsSentBehindWaitWaitsToo(LiveServer.Kind kind) {
        try (LiveServer server = start(kind); Connection writer = Connection.raw(server); TestReplica replica = online(server)) {
            writer.send(request("SET", "a", "1") + request("WAIT", "1", "0") + request("GET", "a"));
            assertThat(writer.reply()).isEqualTo("OK");
            replica.read(SET.length() + GETACK.length());
            writer.send(request("GET", "b"));
            replica.say("REPLCONF", "ACK", Integer.toString(SET.length()));
            assertThat(writer.reply() + writer.reply() + writer.reply()).isEqualTo("(integer) 1\"1\"(nil)");
        }
    }

    @ParameterizedTest
    @EitherServer
    void waitInATransactionDoesNotWait(LiveServer.Kind kind) {
        try (LiveServer server = start(kind); Connection writer = Connection.raw(server); TestReplica replica = online(server)) {
            writer.cli("MULTI");
            writer.cli("SET", "a", "1");
            writer.cli("WAIT", "1", "0");
            assertThat(writer.cli("EXEC")).isEqualTo("1) OK\n2) (integer) 1");
            assertThat(replica.read(SET.length())).isEqualTo(SET);
        }
    }

    @ParameterizedTest
    @EitherServer
    void anOperatorEndsTheWait(LiveServer.Kind kind) {
        try (LiveServer server = start(kind); Connection client = server.connect(); Connection writer = Connection.raw(server)) {
            writer.cli("SET", "a", "1");
            String id = writer.cli("CLIENT", "ID").substring("(integer) ".length());
            assertThat(client.ask("CLIENT", "UNBLOCK", id).text()).isEqualTo("0");
            writer.request("WAIT", "1", "0");
            awaitBlocked(client);
            assertThat(client.ask("CLIENT", "UNBLOCK", id, "ERROR").text()).isEqualTo("1");
            assertThat(writer.reply()).isEqualTo("(error) UNBLOCKED client unblocked via CLIENT UNBLOCK");
            writer.request("WAIT", "1", "0");
            awaitBlocked(client);
            assertThat(client.ask("CLIENT", "UNBLOCK", id).text()).isEqualTo("1");
            assertThat(writer.reply()).isEqualTo("(integer) 0");
            assertThat(writer.cli("PING")).isEqualTo("PONG");
        }
    }

    @ParameterizedTest
    @EitherServer
    void aClientThatGoesIsWaitedForNoMore(LiveServer.Kind kind) {
        try (LiveServer server = start(kind); Connection client = server.connect(); TestReplica replica = online(server)) {
            try (Connection writer = Connection.raw(server)) {
                writer.request("WAIT", "3", "0");
                awaitBlocked(client);
            }
            await().until(() -> info(client, "blocked_clients").equals("0"));
            replica.say("REPLCONF", "ACK", "1000");
            assertThat(client.ask("PING").text()).isEqualTo("PONG");
        }
    }

    @ParameterizedTest
    @EitherServer
    void unreasonableArgumentsAreRefused(LiveServer.Kind kind) {
        try (LiveServer server = start(kind); Connection client = Connection.raw(server)) {
            assertThat(client.cli("WAIT", "x", "0")).isEqualTo("(error) ERR value is not an integer or out of range");
            assertThat(client.cli("WAIT", "1", "x")).isEqualTo("(error) ERR timeout is not an integer or out of range");
            assertThat(client.cli("WAIT", "1", "-1")).isEqualTo("(error) ERR timeout is negative");
            assertThat(client.cli("WAIT", "-5", "0")).isEqualTo("(integer) 0");
        }
    }

    @ParameterizedTest
    @EitherServer
    void writesNeedReplicasThatAreNear(LiveServer.Kind kind) {
        try (LiveServer server = start(kind, "--min-replicas-to-write", "1", "--min-replicas-max-lag", "10");
                Connection client = server.connect(); Connection writer = Connection.raw(server)) {
            await().until(() -> writer.cli("SET", "a", "1").equals("(error) NOREPLICAS Not enough good replicas to write."));
            assertThat(writer.cli("GET", "a")).isEqualTo("(nil)");
            assertThat(info(client, "min_slaves_good_slaves")).isEqualTo("0");
            writer.cli("MULTI");
            assertThat(writer.cli("SET", "a", "1")).startsWith("(error) NOREPLICAS");
            assertThat(writer.cli("EXEC")).startsWith("(error) EXECABORT");
            try (TestReplica replica = online(server)) {
                await().until(() -> writer.cli("SET", "a", "1").equals("OK"));
                assertThat(info(client, "min_slaves_good_slaves")).isEqualTo("1");
                assertThat(replica.read(SET.length())).isEqualTo(SET);
            }
            await().until(() -> writer.cli("SET", "a", "2").startsWith("(error) NOREPLICAS"));
            client.ask("CONFIG", "SET", "min-replicas-to-write", "0");
            assertThat(writer.cli("SET", "a", "2")).isEqualTo("OK");
        }
    }

    /** The primary cannot know whether its successor has failed or has taken over. */
    @Simulated
    void aMissingReplicaRefusesNoWriteBeforeTheFailoverHasEnded() {
        try (LiveServer primary = Primaries.start(LiveServer.Kind.GRANARY, "--min-replicas-to-write", "1");
                Connection operator = primary.connect(); Connection writer = primary.connect()) {
            try (TestReplica replica = TestReplica.to(primary.port()).introduced()) {
                replica.ask("PSYNC", "?", "-1");
                replica.snapshot();
                replica.say("REPLCONF", "ACK", "0");
                await().until(() -> writer.cli("SET", "a", "1").equals("OK"));
                assertThat(operator.cli("FAILOVER")).isEqualTo("OK");
            }
            await().until(() -> operator.ask("INFO", "replication").text().contains("min_slaves_good_slaves:0"));
            assertThat(writer.request("SET", "a", "2").isSilent(100)).isTrue();
            assertThat(operator.cli("FAILOVER", "ABORT")).isEqualTo("OK");
            assertThat(writer.frame().text()).startsWith("NOREPLICAS");
        }
    }
}
