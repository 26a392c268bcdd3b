package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.EitherServer;
import io.granary.node.kit.InfoText;
import io.granary.slots.kit.Connection;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;

/** How clients see and control each other: CLIENT LIST, KILL, PAUSE and REPLY. */
@ParameterizedClass(name = "{0}")
@EitherServer
class ClientsTest extends OnEitherServer {

    private static final int PAUSE_MS = 150;

    private static String id(Connection client) {
        return client.cli("CLIENT", "ID").substring("(integer) ".length());
    }

    private static Map<String, String> fields(Connection asking, String id) {
        String line = text(asking, "CLIENT", "LIST", "ID", id);
        Map<String, String> fields = new HashMap<>();
        for (String field : line.strip().split(" ")) {
            int equals = field.indexOf('=');
            fields.put(field.substring(0, equals), field.substring(equals + 1));
        }
        return fields;
    }

    private static String text(Connection client, String... request) {
        client.request(request);
        return client.frame().text();
    }

    // ---- LIST ----

    @Test
    void aClientIsSeenWithWhatItHasDone() {
        try (Connection seen = Connection.raw(server); Connection asking = Connection.raw(server)) {
            String id = id(seen);
            assertThat(fields(asking, id)).containsEntry("id", id).containsEntry("addr", seen.localAddress())
                    .containsEntry("laddr", "127.0.0.1:" + server.port()).containsEntry("name", "").containsEntry("db", "0")
                    .containsEntry("flags", "N").containsEntry("multi", "-1").containsEntry("cmd", "client|id")
                    .containsEntry("user", "default").containsEntry("resp", "2").containsEntry("sub", "0");
            seen.cli("CLIENT", "SETNAME", "seen");
            seen.cli("SELECT", "7");
            seen.cli("HELLO", "3");
            seen.cli("MULTI");
            seen.cli("SET", "a", "1");
            seen.cli("SET", "a", "2");
            assertThat(fields(asking, id)).containsEntry("name", "seen").containsEntry("db", "7").containsEntry("resp", "3")
                    .containsEntry("multi", "2").containsEntry("flags", "x").containsEntry("cmd", "set");
            assertThat(fields(asking, id(asking))).containsEntry("name", "").containsEntry("db", "0");
        }
    }

    @Test
    void aClientWhoseWatchedKeyWasTouchedIsSeenAsSuch() {
        try (Connection seen = Connection.raw(server); Connection asking = Connection.raw(server)) {
            String id = id(seen);
            seen.cli("WATCH", "touched");
            assertThat(fields(asking, id)).containsEntry("flags", "N");
            asking.cli("SET", "touched", "1");
            seen.cli("MULTI");
            assertThat(fields(asking, id)).containsEntry("flags", "xd");
        }
    }

    @Test
    void listIsInTheOrderOfArrivalAndShowsAllWithoutAFilter() {
        try (Connection one = Connection.raw(server); Connection two = Connection.raw(server); Connection three = Connection.raw(server)) {
            String first = id(one);
            String second = id(two);
            String third = id(three);
            // clients of earlier tests may still be connected
            await().untilAsserted(() -> {
                List<String> ids = text(two, "CLIENT", "LIST").lines().map(line -> line.split(" ")[0].substring(3)).toList();
                assertThat(ids).containsSubsequence(first, second, third);
                assertThat(text(two, "CLIENT", "LIST", "TYPE", "normal").lines().count()).isEqualTo(ids.size());
            });
            assertThat(text(two, "CLIENT", "LIST", "ID", third, "0", first).lines().map(line -> line.split(" ")[0]))
                    .containsExactly("id=" + third, "id=" + first);
        }
    }

    // ---- KILL ----

    @Test
    void killFindsClientsByAddressIdAndAll() {
        try (Connection killer = Connection.raw(server); Connection byAddress = Connection.raw(server);
                Connection byOldForm = Connection.raw(server);
                Connection byId = Connection.raw(server); Connection spared = Connection.raw(server)) {
            assertThat(byAddress.cli("PING") + byOldForm.cli("PING") + spared.cli("PING")).isEqualTo("PONGPONGPONG");
            assertThat(killer.cli("CLIENT", "KILL", "ADDR", byAddress.localAddress())).isEqualTo("(integer) 1");
            assertThat(byAddress.rest()).isEmpty();
            assertThat(killer.cli("CLIENT", "KILL", byOldForm.localAddress())).isEqualTo("OK");
            assertThat(byOldForm.rest()).isEmpty();
            String id = id(byId);
            assertThat(killer.cli("CLIENT", "KILL", "ID", id, "ADDR", spared.localAddress())).isEqualTo("(integer) 0");
            assertThat(killer.cli("CLIENT", "KILL", "ID", id, "TYPE", "normal", "USER", "default", "SKIPME", "no"))
                    .isEqualTo("(integer) 1");
            assertThat(byId.rest()).isEmpty();
            assertThat(spared.cli("PING")).isEqualTo("PONG");
            await().until(() -> killer.cli("CLIENT", "KILL", "ID", id).equals("(integer) 0"));
        }
    }

    @Test
    void whoKillsHimselfGetsTheReplyFirst() {
        try (Connection client = Connection.raw(server)) {
            assertThat(client.cli("CLIENT", "KILL", "ID", id(client))).isEqualTo("(integer) 0");
            assertThat(client.cli("CLIENT", "KILL", "ID", id(client), "SKIPME", "yes")).isEqualTo("(integer) 0");
            client.request("CLIENT", "KILL", "ID", id(client), "SKIPME", "no").request("SET", "after-kill", "1");
            assertThat(client.rest()).isEqualTo(":1\r\n");
        }
        try (Connection old = Connection.raw(server)) {
            old.request("CLIENT", "KILL", old.localAddress());
            assertThat(old.rest()).isEqualTo("+OK\r\n");
        }
    }

    @Test
    void aKilledClientRunsNothingMoreOfItsPipeline() {
        try (Connection client = Connection.raw(server)) {
            StringBuilder pipeline = new StringBuilder();
            for (int i = 0; i < 1000; i++) {
                pipeline.append("INCR mid-pipeline\r\n");
                if (i == 500) {
                    pipeline.append("CLIENT KILL ID ").append(id(client)).append(" SKIPME no\r\n");
                }
            }
            client.send(pipeline.toString());
            assertThat(client.rest()).endsWith(":501\r\n:1\r\n");
        }
        try (Connection client = Connection.raw(server)) {
            assertThat(client.cli("GET", "mid-pipeline")).isEqualTo("\"501\"");
        }
    }

    @Test
    void clientsThatVanishInMidPipelineLeaveAServerThatWorks() {
        byte[] pipeline = "SET vanished 1\r\nGET vanished\r\nSET vanish".repeat(5_000).getBytes();
        for (int i = 0; i < 20; i++) {
            Connection.raw(server).send(pipeline).reset();
        }
        try (Connection client = Connection.raw(server)) {
            assertThat(client.cli("PING")).isEqualTo("PONG");
        }
    }

    // ---- PAUSE ----

    @Test
    void aPauseOfWritesLetsReadsGoOn() {
        try (Connection operator = Connection.raw(server); Connection writer = Connection.raw(server);
                Connection reader = Connection.raw(server)) {
            operator.cli("SET", "paused", "0");
            assertThat(operator.cli("CLIENT", "PAUSE", "60000", "WRITE")).isEqualTo("OK");
            writer.request("GET", "paused").request("INCR", "paused").request("GET", "paused");
            assertThat(writer.reply()).isEqualTo("\"0\"");
            assertThat(writer.isSilent(50)).isTrue();
            assertThat(reader.cli("GET", "paused")).isEqualTo("\"0\"");
            assertThat(reader.cli("MULTI") + reader.cli("GET", "paused") + reader.cli("EXEC")).isEqualTo("OKQUEUED1) \"0\"");
            assertThat(operator.cli("CLIENT", "UNPAUSE")).isEqualTo("OK");
            assertThat(writer.reply()).isEqualTo("(integer) 1");
            assertThat(writer.reply()).isEqualTo("\"1\"");
        }
    }

    @Test
    void aPauseOfWritesLetsScriptsGoOnThatDeclareNoWrites() {
        String script = "#!lua flags=no-writes\nreturn redis.call('GET', KEYS[1])";
        try (Connection operator = Connection.raw(server); Connection client = Connection.raw(server)) {
            operator.cli("SET", "paused", "4");
            operator.cli("FUNCTION", "LOAD", "REPLACE", "#!lua name=paused\n"
                    + "redis.register_function{function_name='five', flags={'no-writes'}, callback=function() return 5 end}");
            operator.cli("CLIENT", "PAUSE", "60000", "WRITE");
            assertThat(client.cli("EVAL", script, "1", "paused")).isEqualTo("\"4\"");
            assertThat(client.cli("EVALSHA", client.ask("SCRIPT", "LOAD", script).text(), "1", "paused")).isEqualTo("\"4\"");
            assertThat(client.cli("MULTI") + client.cli("FCALL", "five", "0") + client.cli("EXEC")).isEqualTo("OKQUEUED1) (integer) 5");
            client.request("EVAL", "#!lua\nreturn redis.call('INCR', KEYS[1])", "1", "paused");
            await().until(() -> InfoText.parse(text(operator, "INFO", "clients")).number("blocked_clients") == 1);
            operator.cli("CLIENT", "UNPAUSE");
            assertThat(client.reply()).isEqualTo("(integer) 5");
        }
    }

    @Test
    void aTransactionThatWritesWaitsAtItsEnd() {
        try (Connection operator = Connection.raw(server); Connection writer = Connection.raw(server)) {
            operator.cli("CLIENT", "PAUSE", "60000", "WRITE");
            assertThat(writer.cli("MULTI")).isEqualTo("OK");
            writer.request("SET", "paused", "5");
            boolean queued = !writer.isSilent(50);
            if (queued) {
                assertThat(writer.reply()).isEqualTo("QUEUED");
            }
            writer.request("EXEC");
            assertThat(writer.isSilent(50)).isTrue();
            operator.cli("CLIENT", "UNPAUSE");
            if (!queued) {
                assertThat(writer.reply()).isEqualTo("QUEUED");
            }
            assertThat(writer.reply()).isEqualTo("1) OK");
        }
    }

    @Test
    void aPauseOfAllHoldsEverybodyUntilItsTime() {
        try (Connection operator = Connection.raw(server); Connection other = Connection.raw(server)) {
            long start = System.nanoTime();
            assertThat(operator.cli("CLIENT", "PAUSE", Integer.toString(PAUSE_MS))).isEqualTo("OK");
            other.request("PING").request("PING");
            operator.request("PING");
            assertThat(other.reply()).isEqualTo("PONG");
            assertThat((System.nanoTime() - start) / 1_000_000).isBetween(PAUSE_MS - 10L, PAUSE_MS + 25_000L);
            assertThat(other.reply()).isEqualTo("PONG");
            assertThat(operator.reply()).isEqualTo("PONG");
        }
    }

    @Test
    void whoWaitsForTheEndOfAPauseIsBlocked() {
        try (Connection operator = Connection.raw(server); Connection writer = Connection.raw(server)) {
            String id = id(writer);
            operator.cli("CLIENT", "PAUSE", "60000", "WRITE");
            writer.request("SET", "paused", "1");
            await().until(() -> InfoText.parse(text(operator, "INFO", "clients")).number("blocked_clients") == 1);
            assertThat(fields(operator, id)).containsEntry("flags", "b");
            operator.cli("CLIENT", "UNPAUSE");
            assertThat(writer.reply()).isEqualTo("OK");
            assertThat(InfoText.parse(text(operator, "INFO", "clients")).number("blocked_clients")).isZero();
        }
    }

    @Test
    void nothingExpiresDuringAPause() {
        try (Connection operator = Connection.raw(server)) {
            long expired = InfoText.parse(text(operator, "INFO", "stats")).number("expired_keys");
            operator.cli("SET", "passing", "1", "PX", "1");
            operator.cli("CLIENT", "PAUSE", "60000", "WRITE");
            await().until(() -> operator.cli("GET", "passing").equals("(nil)"));
            assertThat(InfoText.parse(text(operator, "INFO", "stats")).number("expired_keys")).isEqualTo(expired);
            operator.cli("CLIENT", "UNPAUSE");
            assertThat(operator.cli("GET", "passing")).isEqualTo("(nil)");
            assertThat(InfoText.parse(text(operator, "INFO", "stats")).number("expired_keys")).isEqualTo(expired + 1);
        }
    }

    @Test
    @Tag("system")
    void whoLeavesDuringAPauseIsForgotten() {
        try (Connection operator = Connection.raw(server)) {
            operator.cli("CLIENT", "PAUSE", "60000", "WRITE");
            String id;
            try (Connection gone = Connection.raw(server)) {
                id = id(gone);
                gone.request("SET", "gone", "1");
                assertThat(gone.isSilent(30)).isTrue();
            }
            await().until(() -> text(operator, "CLIENT", "LIST", "ID", id).isBlank());
            operator.cli("CLIENT", "UNPAUSE");
            assertThat(operator.cli("EXISTS", "gone")).isEqualTo("(integer) 0");
        }
    }

    // ---- REPLY ----

    @Test
    void repliesCanBeTurnedOffAndOn() {
        try (Connection client = Connection.raw(server)) {
            client.request("CLIENT", "REPLY", "OFF").request("SET", "off", "1").request("NOSUCH").request("PING")
                    .request("CLIENT", "REPLY", "SKIP").request("PING").request("INCR", "off")
                    .request("CLIENT", "REPLY", "ON").request("GET", "off");
            assertThat(client.reply()).isEqualTo("OK");
            assertThat(client.reply()).isEqualTo("\"2\"");
        }
    }

    @Test
    void oneReplyCanBeSkipped() {
        try (Connection client = Connection.raw(server)) {
            client.request("CLIENT", "REPLY", "SKIP").request("ECHO", "1").request("ECHO", "2")
                    .request("CLIENT", "REPLY", "SKIP").request("CLIENT", "REPLY", "SKIP").request("ECHO", "3")
                    .request("ECHO", "4").request("CLIENT", "REPLY", "SKIP").request("NOSUCH").request("ECHO", "5");
            assertThat(client.reply()).isEqualTo("\"2\"");
            assertThat(client.reply()).isEqualTo("\"4\"");
            assertThat(client.reply()).isEqualTo("\"5\"");
        }
    }

    @Test
    void resetTurnsRepliesOnAgain() {
        try (Connection client = Connection.raw(server)) {
            client.request("CLIENT", "REPLY", "OFF").request("PING").request("RESET").request("ECHO", "on");
            assertThat(client.reply()).isEqualTo("RESET");
            assertThat(client.reply()).isEqualTo("\"on\"");
        }
    }

    // ---- limits for connections ----

    @Test
    void oneClientTooManyIsToldSo() {
        try (Connection operator = server.connect()) {
            String before = operator.ask("CONFIG", "GET", "maxclients").items().getLast().text();
            operator.configure("maxclients", "1");
            try (Connection refused = Connection.raw(server)) {
                assertThat(refused.rest()).isEqualTo("-ERR max number of clients reached\r\n");
            } finally {
                operator.configure("maxclients", before);
            }
            try (Connection client = Connection.raw(server)) {
                assertThat(client.cli("PING")).isEqualTo("PONG");
            }
        }
    }

    @Test
    @Tag("system")
    void aCrowdThatIsRefusedDoesNotHinderThoseWhoAreServed() {
        try (Connection operator = server.connect()) {
            String before = operator.ask("CONFIG", "GET", "maxclients").items().getLast().text();
            operator.configure("maxclients", "5");
            List<Connection> crowd = new ArrayList<>();
            for (int i = 0; i < 1_200; i++) {
                crowd.add(Connection.raw(server));
            }
            assertThat(operator.ask("PING").text()).isEqualTo("PONG");
            await().untilAsserted(() ->
                    assertThat(InfoText.of(operator, "stats").number("rejected_connections")).isGreaterThan(1_190));
            crowd.forEach(Connection::close);
            operator.configure("maxclients", before);
            try (Connection client = Connection.raw(server)) {
                assertThat(client.cli("PING")).isEqualTo("PONG");
            }
        }
    }

    @Test
    void strangersMaySendLittle() {
        try (Connection operator = server.connect(); Connection known = Connection.raw(server)) {
            known.cli("PING");
            operator.configure("requirepass", "secret");
            try (Connection arguments = Connection.raw(server); Connection bytes = Connection.raw(server);
                    Connection stranger = Connection.raw(server)) {
                assertThat(arguments.send("*11\r\n").rest())
                        .isEqualTo("-ERR Protocol error: unauthenticated multibulk length\r\n");
                assertThat(bytes.send("*1\r\n$16385\r\n").rest())
                        .isEqualTo("-ERR Protocol error: unauthenticated bulk length\r\n");
                assertThat(stranger.cli("ECHO", "x".repeat(16_384))).isEqualTo("(error) NOAUTH Authentication required.");
                stranger.request("AUTH", "secret").request("ECHO", "x".repeat(16_385)).request(
                        "DEL", "1", "2", "3", "4", "5", "6", "7", "8", "9", "10", "11");
                assertThat(stranger.reply()).isEqualTo("OK");
                assertThat(stranger.reply()).hasSize(16_387);
                assertThat(stranger.reply()).isEqualTo("(integer) 0");
                assertThat(known.cli("ECHO", "x".repeat(20_000))).hasSize(20_002);
            } finally {
                operator.configure("requirepass", "");
            }
        }
    }
}
