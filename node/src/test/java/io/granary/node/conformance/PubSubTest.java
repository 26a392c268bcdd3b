package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.EitherServer;
import io.granary.node.kit.InfoText;
import io.granary.slots.kit.Connection;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;

/** Subscribers and publishers, several clients at a time. */
@ParameterizedClass(name = "{0}")
@EitherServer({"GRANARY", "REDIS_8"})
class PubSubTest extends OnEitherServer {

    private static String lines(String... lines) {
        return String.join("\n", lines);
    }

    private static String message(String channel, String text) {
        return lines("1) \"message\"", "2) \"" + channel + '"', "3) \"" + text + '"');
    }

    @Test
    void aMessageComesOnceForItsChannelAndOnceForEachPattern() {
        try (Connection subscriber = Connection.raw(server); Connection publisher = Connection.raw(server)) {
            subscriber.cli("PSUBSCRIBE", "many.*");
            subscriber.cli("PSUBSCRIBE", "*.one");
            subscriber.cli("PSUBSCRIBE", "many.two");
            subscriber.cli("SUBSCRIBE", "many.one");
            assertThat(publisher.cli("PUBLISH", "many.one", "hello")).isEqualTo("(integer) 3");
            assertThat(subscriber.reply()).isEqualTo(message("many.one", "hello"));
            assertThat(List.of(subscriber.reply(), subscriber.reply())).containsExactlyInAnyOrder(
                    lines("1) \"pmessage\"", "2) \"many.*\"", "3) \"many.one\"", "4) \"hello\""),
                    lines("1) \"pmessage\"", "2) \"*.one\"", "3) \"many.one\"", "4) \"hello\""));
        }
    }

    @Test
    void everyChannelIsAnsweredOnItsOwn() {
        try (Connection subscriber = Connection.raw(server)) {
            subscriber.request("SUBSCRIBE", "a", "b", "a");
            assertThat(List.of(subscriber.reply(), subscriber.reply(), subscriber.reply())).containsExactly(
                    lines("1) \"subscribe\"", "2) \"a\"", "3) (integer) 1"),
                    lines("1) \"subscribe\"", "2) \"b\"", "3) (integer) 2"),
                    lines("1) \"subscribe\"", "2) \"a\"", "3) (integer) 2"));
            subscriber.request("UNSUBSCRIBE");
            assertThat(List.of(subscriber.reply(), subscriber.reply())).allMatch(reply -> reply.contains("unsubscribe"))
                    .anyMatch(reply -> reply.endsWith("(integer) 0"));
        }
    }

    @Test
    void aShardChannelIsAWorldOfItsOwn() {
        try (Connection subscriber = Connection.raw(server); Connection publisher = Connection.raw(server)) {
            subscriber.cli("SSUBSCRIBE", "shard");
            assertThat(publisher.cli("PUBLISH", "shard", "x")).isEqualTo("(integer) 0");
            assertThat(publisher.cli("SPUBLISH", "shard", "y")).isEqualTo("(integer) 1");
            assertThat(subscriber.reply()).isEqualTo(lines("1) \"smessage\"", "2) \"shard\"", "3) \"y\""));
        }
    }

    @Test
    void bytesArriveAsTheyWereSent() {
        try (Connection subscriber = Connection.raw(server); Connection three = Connection.raw(server);
                Connection publisher = Connection.raw(server)) {
            three.cli("HELLO", "3");
            subscriber.cli("SUBSCRIBE", "bytes");
            three.cli("SUBSCRIBE", "bytes");
            three.cli("PSUBSCRIBE", "b*");
            for (int length : new int[] {0, 1, 9, 10, 8192, 8193, 100_000, 3_000_000}) {
                String text = "\0\r\n\u00ff".repeat(length / 4 + 1).substring(0, length);
                assertThat(publisher.cli("PUBLISH", "bytes", text)).isEqualTo("(integer) 3");
                assertThat(subscriber.frame().items().get(2).text()).isEqualTo(text);
                assertThat(three.frame().items().get(2).text()).isEqualTo(text);
                assertThat(three.frame().items().get(3).text()).isEqualTo(text);
            }
        }
    }

    @Test
    void messagesOfOwnCommandsComeBehindTheirReplies() {
        try (Connection client = Connection.raw(server)) {
            client.cli("HELLO", "3");
            client.cli("SUBSCRIBE", "own");
            client.request("PUBLISH", "own", "1").request("PING").request("PUBLISH", "own", "2").request("ECHO", "x");
            assertThat(List.of(client.reply(), client.reply(), client.reply(), client.reply(), client.reply(), client.reply()))
                    .containsExactly("(integer) 1", message("own", "1"), "PONG", "(integer) 1", message("own", "2"), "\"x\"");
        }
    }

    @Test
    void aTransactionIsAnsweredWholeBeforeItsMessages() {
        try (Connection client = Connection.raw(server)) {
            client.cli("HELLO", "3");
            client.cli("SUBSCRIBE", "own");
            client.cli("MULTI");
            client.cli("PUBLISH", "own", "1");
            client.cli("PING");
            assertThat(client.request("EXEC").request("ECHO", "x").reply()).isEqualTo(lines("1) (integer) 1", "2) PONG"));
            assertThat(client.reply()).isEqualTo(message("own", "1"));
            assertThat(client.reply()).isEqualTo("\"x\"");
        }
    }

    @Test
    void aTransactionMaySubscribe() {
        try (Connection client = Connection.raw(server)) {
            client.cli("MULTI");
            client.cli("SUBSCRIBE", "a", "b");
            client.cli("GET", "nosuch");
            client.request("EXEC");
            // the array header counts one reply for each command, but there is one reply for each channel
            assertThat(client.reply()).isEqualTo(lines(
                    "1) 1) \"subscribe\"", "   2) \"a\"", "   3) (integer) 1",
                    "2) 1) \"subscribe\"", "   2) \"b\"", "   3) (integer) 2"));
            assertThat(client.reply()).isEqualTo("(nil)");
            assertThat(client.cli("GET", "a")).startsWith("(error) ERR Can't execute 'get'");
        }
    }

    @Test
    void aTransactionCannotSubscribeToShardChannels() {
        try (Connection client = Connection.raw(server)) {
            client.cli("MULTI");
            client.cli("SSUBSCRIBE", "a");
            client.cli("PING");
            assertThat(client.cli("EXEC")).isEqualTo(
                    lines("1) (error) ERR SSUBSCRIBE isn't allowed for a DENY BLOCKING client", "2) PONG"));
        }
    }

    @Test
    void clientsThatWantNoRepliesGetTheirMessages() {
        try (Connection client = Connection.raw(server); Connection publisher = Connection.raw(server)) {
            client.request("CLIENT", "REPLY", "OFF").request("PING").request("SUBSCRIBE", "quiet").request("PING");
            assertThat(client.reply()).isEqualTo(lines("1) \"subscribe\"", "2) \"quiet\"", "3) (integer) 1"));
            assertThat(publisher.cli("PUBLISH", "quiet", "x")).isEqualTo("(integer) 1");
            assertThat(client.reply()).isEqualTo(message("quiet", "x"));
            client.request("UNSUBSCRIBE");
            assertThat(client.reply()).isEqualTo(lines("1) \"unsubscribe\"", "2) \"quiet\"", "3) (integer) 0"));
        }
    }

    @Test
    void aSubscriberThatGoesBackToResp2IsRestricted() {
        try (Connection client = Connection.raw(server)) {
            client.cli("HELLO", "3");
            client.cli("SUBSCRIBE", "a");
            client.cli("HELLO", "2");
            assertThat(client.cli("GET", "a")).startsWith("(error) ERR Can't execute 'get'");
        }
    }

    @Test
    void aPlainTextSessionWorks() {
        try (Connection client = Connection.raw(server); Connection publisher = Connection.raw(server)) {
            client.send("subscribe news\r\n");
            client.reply();
            publisher.send("publish news \"two words\"\r\n");
            assertThat(client.reply()).isEqualTo(message("news", "two words"));
            client.send("quit\r\n");
            assertThat(client.rest()).isEqualTo("+OK\r\n");
        }
    }

    @Test
    void subscribersAreCountedAndCanBeKilled() {
        try (Connection operator = server.connect(); Connection client = Connection.raw(server)) {
            client.cli("SUBSCRIBE", "counted");
            client.cli("PSUBSCRIBE", "c*");
            client.cli("SSUBSCRIBE", "counted");
            InfoText stats = InfoText.of(operator, "stats");
            assertThat(stats.number("pubsub_channels")).isPositive();
            assertThat(stats.number("pubsub_patterns")).isPositive();
            assertThat(stats.number("pubsubshard_channels")).isPositive();
            assertThat(operator.ask("CLIENT", "LIST", "TYPE", "pubsub").text())
                    .contains(" addr=" + client.localAddress() + " ").contains(" flags=P ").contains(" sub=1 psub=1 ssub=1 ");
            assertThat(operator.ask("CLIENT", "KILL", "TYPE", "pubsub").text()).isNotEqualTo("0");
            assertThat(client.rest()).isEmpty();
            await().until(() -> operator.ask("PUBLISH", "counted", "x").text().equals("0"));
        }
    }

    @Test
    void allSubscribersSeeAllMessagesInOneOrder() throws InterruptedException {
        int messages = 500;
        List<Connection> subscribers = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            subscribers.add(Connection.raw(server));
            subscribers.get(i).cli("SUBSCRIBE", "x");
            subscribers.get(i).cli("SUBSCRIBE", "y");
        }
        List<Thread> publishers = List.of(publisher("x", messages), publisher("y", messages));
        for (Thread each : publishers) {
            each.join();
        }
        List<List<String>> seen = new ArrayList<>();
        for (Connection subscriber : subscribers) {
            List<String> texts = new ArrayList<>();
            for (int i = 0; i < 2 * messages; i++) {
                texts.add(subscriber.frame().items().get(2).text());
            }
            seen.add(texts);
            subscriber.close();
        }
        assertThat(seen.getFirst()).doesNotHaveDuplicates();
        assertThat(seen).allSatisfy(texts -> assertThat(texts).isEqualTo(seen.getFirst()));
    }

    private Thread publisher(String channel, int messages) {
        return Thread.ofVirtual().start(() -> {
            try (Connection client = Connection.raw(server)) {
                for (int i = 0; i < messages; i++) {
                    client.request("PUBLISH", channel, channel + i);
                }
                for (int i = 0; i < messages; i++) {
                    client.frame();
                }
            }
        });
    }
}
