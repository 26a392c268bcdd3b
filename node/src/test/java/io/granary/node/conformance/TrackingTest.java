package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.EitherServer;
import io.granary.node.kit.InfoText;
import io.granary.slots.kit.Connection;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;

/** Client-side caching: clients that track keys get invalidation messages, each at the right position between the replies. */
@ParameterizedClass(name = "{0}")
@EitherServer({"GRANARY", "REDIS_8"})
class TrackingTest extends OnEitherServer {

    private Connection client;
    private Connection other;

    @BeforeEach
    void connect() {
        other = server.connect();
        other.ask("FLUSHALL");
        client = Connection.raw(server);
        client.cli("HELLO", "3");
    }

    @AfterEach
    void close() {
        if (client != null) {
            client.close();
        }
        other.close();
    }

    /** Sends all requests at once. Returns everything that the client receives up to the reply to a final request. */
    private List<String> replies(String... requests) {
        for (String request : requests) {
            client.send(request + "\r\n");
        }
        client.request("ECHO", "the end");
        List<String> replies = new ArrayList<>();
        for (String reply = client.reply(); !reply.equals("\"the end\""); reply = client.reply()) {
            replies.add(words(reply));
        }
        return replies;
    }

    /** The elements of a reply in one line. */
    private static String words(String reply) {
        return reply.replaceAll("\\s*\\d+\\) ", " ").replace("\"", "").replaceAll("\\s+", " ").strip();
    }

    private String next() {
        return words(client.reply());
    }

    @Test
    void anotherClientsWriteIsToldOnce() {
        assertThat(replies("CLIENT TRACKING ON", "GET a", "MGET b c")).hasSize(3);
        other.ask("SET", "a", "1");
        assertThat(next()).isEqualTo("invalidate a");
        other.ask("SET", "a", "2");
        other.ask("DEL", "c");
        other.ask("MSET", "c", "1", "d", "1");
        assertThat(next()).isEqualTo("invalidate c");
        assertThat(replies()).isEmpty();
    }

    @Test
    void ownWritesAreToldBehindTheirReplies() {
        assertThat(replies("CLIENT TRACKING ON", "GET a", "SET a 1", "PING", "GET a", "MULTI", "SET a 2", "PING", "EXEC", "PING"))
                .containsExactly("OK", "(nil)", "OK", "invalidate a", "PONG", "1", "OK", "QUEUED", "QUEUED", "OK PONG",
                        "invalidate a", "PONG");
    }

    @Test
    void whatAnotherClientsWriteDoesForABlockedOneIsToldBehindItsReply() {
        assertThat(replies("CLIENT TRACKING ON", "LRANGE target 0 -1")).hasSize(2);
        client.request("BLMOVE", "source", "target", "LEFT", "LEFT", "0");
        await().until(() -> InfoText.of(other, "clients").number("blocked_clients") == 1);
        other.ask("RPUSH", "source", "element");
        assertThat(next()).isEqualTo("element");
        assertThat(next()).isEqualTo("invalidate target");
        assertThat(replies("CLIENT TRACKING OFF", "CLIENT TRACKING ON NOLOOP", "LRANGE target 0 -1")).hasSize(3);
        client.request("BLMOVE", "source", "target", "LEFT", "LEFT", "0");
        await().until(() -> InfoText.of(other, "clients").number("blocked_clients") == 1);
        other.ask("RPUSH", "source", "another");
        assertThat(next()).isEqualTo("another");
        assertThat(replies("PING")).containsExactly("PONG");
    }

    @Test
    void aKeyIsRememberedThatWasReadAfterAWait() {
        assertThat(replies("CLIENT TRACKING ON")).containsExactly("OK");
        client.request("XREAD", "BLOCK", "0", "STREAMS", "stream", "$");
        await().until(() -> InfoText.of(other, "clients").number("blocked_clients") == 1);
        other.ask("XADD", "stream", "1-1", "f", "v");
        assertThat(List.of(next(), next())).containsExactly("invalidate stream", "1# stream => 1-1 f v");
        other.ask("XADD", "stream", "1-2", "f", "v");
        assertThat(next()).isEqualTo("invalidate stream");
    }

    @Test
    void aFlushIsToldAsNull() {
        assertThat(replies("CLIENT TRACKING ON", "FLUSHALL", "PING", "FLUSHALL ASYNC", "PING"))
                .containsExactly("OK", "invalidate (nil)", "OK", "PONG", "OK", "invalidate (nil)", "PONG");
        other.ask("FLUSHDB");
        assertThat(next()).isEqualTo("invalidate (nil)");
    }

    @Test
    void noLoopLeavesOwnWritesOut() {
        assertThat(replies("CLIENT TRACKING ON NOLOOP", "GET a", "SET a 1", "GET a")).containsExactly("OK", "(nil)", "OK", "1");
        other.ask("SET", "a", "2");
        assertThat(next()).isEqualTo("invalidate a");
    }

    @Test
    void optInTracksWhatWasAnnounced() {
        assertThat(replies("CLIENT TRACKING ON OPTIN", "GET a", "CLIENT CACHING YES", "CLIENT GETNAME", "GET b", "GET c", "SET a 1",
                "SET b 1", "SET c 1")).containsExactly("OK", "(nil)", "OK", "(nil)", "(nil)", "(nil)", "OK", "OK", "invalidate b", "OK");
        assertThat(replies("CLIENT CACHING YES", "MULTI", "GET a", "GET b", "EXEC", "GET c", "SET a 2", "SET b 2", "SET c 2"))
                .endsWith("OK", "invalidate a", "OK", "invalidate b", "OK");
    }

    @Test
    void optOutTracksAllButWhatWasAnnounced() {
        assertThat(replies("CLIENT TRACKING ON OPTOUT", "CLIENT CACHING NO", "GET a", "GET b", "SET a 1", "SET b 1"))
                .containsExactly("OK", "OK", "(nil)", "(nil)", "OK", "OK", "invalidate b");
    }

    @Test
    void broadcastTellsOfAllKeysWithAPrefixTogether() {
        assertThat(replies("CLIENT TRACKING ON BCAST PREFIX a PREFIX b")).containsExactly("OK");
        other.ask("MSET", "ab", "1", "c", "1", "aa", "1");
        assertThat(next()).isEqualTo("invalidate aa ab");
        other.ask("DEL", "ab");
        assertThat(next()).isEqualTo("invalidate ab");
    }

    @Test
    void broadcastTellsOfEarlierChangesInFrontOfAReply() {
        assertThat(replies("CLIENT TRACKING ON BCAST")).containsExactly("OK");
        for (int i = 0; i < 100; i++) {
            other.ask("SET", "key", "1");
            assertThat(replies("PING")).containsExactly("invalidate key", "PONG");
        }
    }

    @Test
    void messagesGoToTheClientThatWasNamed() {
        String id;
        try (Connection receiver = Connection.raw(server)) {
            id = receiver.cli("CLIENT", "ID").replace("(integer) ", "");
            receiver.cli("SUBSCRIBE", "__redis__:invalidate");
            assertThat(replies("CLIENT TRACKING ON REDIRECT " + id, "CLIENT GETREDIR", "GET a", "SET a 1"))
                    .containsExactly("OK", "(integer) " + id, "(nil)", "OK");
            assertThat(receiver.reply()).isEqualTo(
                    "1) \"message\"\n2) \"__redis__:invalidate\"\n3) 1) \"a\"");
        }
        await().until(() -> !other.ask("CLIENT", "LIST").text().contains("id=" + id + " "));
        client.cli("GET", "a");
        other.ask("SET", "a", "2");
        assertThat(next()).startsWith("tracking-redir-broken");
        assertThat(other.ask("CLIENT", "LIST").text()).contains(" flags=tR ");
    }

    @Test
    void expiredKeysAreToldOf() {
        // time stands still in a transaction, so the key is read before it expires
        assertThat(replies("CLIENT TRACKING ON", "MULTI", "SET a 1 PX 30", "GET a", "EXEC")).endsWith("OK 1");
        await().until(() -> other.ask("EXISTS", "a").text().equals("0"));
        assertThat(next()).isEqualTo("invalidate a");
    }

    @Test
    void tooManyKeysAreForgottenAndToldOf() {
        other.ask("CONFIG", "SET", "tracking-table-max-keys", "2");
        assertThat(replies("CLIENT TRACKING ON", "GET a", "GET b", "GET c", "GET d").stream()
                .filter(reply -> reply.startsWith("invalidate"))).hasSize(2);
        assertThat(InfoText.of(other, "stats").number("tracking_total_keys")).isEqualTo(2);
        other.ask("CONFIG", "SET", "tracking-table-max-keys", "1000000");
    }

    @Test
    void manyKeysTooManyAreForgottenWithoutACommand() {
        client.request("CLIENT", "TRACKING", "ON").reply();
        for (int i = 0; i < 500; i++) {
            client.cli("GET", "key:" + i);
        }
        other.ask("CONFIG", "SET", "tracking-table-max-keys", "1");
        await().until(() -> InfoText.of(other, "stats").number("tracking_total_keys") == 1);
        other.ask("CONFIG", "SET", "tracking-table-max-keys", "1000000");
    }

    @Test
    void optionsThatDoNotGoTogetherAreRefused() {
        assertThat(replies(
                "CLIENT TRACKING ON PREFIX a", "CLIENT TRACKING ON BCAST OPTIN", "CLIENT TRACKING ON OPTIN OPTOUT",
                "CLIENT TRACKING ON REDIRECT 99999999", "CLIENT TRACKING maybe", "CLIENT CACHING YES", "CLIENT TRACKING ON",
                "CLIENT CACHING YES", "CLIENT TRACKING ON BCAST", "CLIENT TRACKING OFF", "CLIENT TRACKING ON BCAST PREFIX foo",
                "CLIENT TRACKING ON BCAST PREFIX foob")).containsExactly(
                "(error) ERR PREFIX option requires BCAST mode to be enabled",
                "(error) ERR OPTIN and OPTOUT are not compatible with BCAST",
                "(error) ERR You can't specify both OPTIN mode and OPTOUT mode",
                "(error) ERR The client ID you want redirect to does not exist",
                "(error) ERR syntax error",
                "(error) ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode enabled",
                "OK",
                "(error) ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.",
                "(error) ERR You can't switch BCAST mode on/off before disabling tracking for this client, and then re-enabling it"
                        + " with a different mode.",
                "OK", "OK",
                "(error) ERR Prefix 'foob' overlaps with an existing prefix 'foo'. Prefixes for a single client must not overlap.");
    }
}
