package io.granary.node.dispatch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A client sends many requests at once that take long. An event loop runs them in turns. */
class LongPipelineTest {

    private static final int REQUESTS = 200;

    private static String pipeline(String... requests) {
        return String.join("\r\n", requests) + "\r\n";
    }

    private static String slow(int times, String seconds) {
        return pipeline(Collections.nCopies(times, "DEBUG SLEEP " + seconds).toArray(String[]::new));
    }

    /** With an append-only file, the replies to writes wait until the file has them. */
    @ParameterizedTest
    @ValueSource(strings = {"no", "yes"})
    @Tag("system")
    void otherClientsOfTheEventLoopAreServedMeanwhile(String appends) {
        try (TestNode node = TestNode.start("--io-threads", "1", "--appendonly", appends); Connection other = node.connect();
                Connection busy = Connection.raw(node)) {
            String write = "SETRANGE counter 0 1\r\n";
            busy.send(pipeline("SET turn busy", "MULTI") + slow(1, "0") + pipeline("EXEC")
                    + (slow(1, "0.005") + write).repeat(REQUESTS) + pipeline("GET turn"));
            await().until(() -> other.ask("EXISTS", "turn").text().equals("1"));
            other.ask("SET", "turn", "other");
            String list = other.ask("CLIENT", "LIST").text();

            List<String> replies = new ArrayList<>();
            for (int i = 0; i < 2 * REQUESTS + 5; i++) {
                replies.add(busy.reply());
            }
            assertThat(replies.subList(0, 4)).containsExactly("OK", "OK", "QUEUED", "1) OK");
            assertThat(replies.subList(4, 2 * REQUESTS + 4)).containsOnly("OK", "(integer) 1");
            assertThat(replies.getLast()).as("a request that ran behind the other client's").isEqualTo("\"other\"");
            if (appends.equals("no")) {
                assertThat(list.lines().filter(line -> line.contains("addr=" + busy.localAddress()))).as("a client that is not blocked")
                        .singleElement().asString().contains(" flags=N ");
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"auto", "nio"})
    @Tag("system")
    void receivedRequestsStillRunIfTheClientIsGone(String transport) {
        try (TestNode node = TestNode.start("--io-threads", "1", "--io-transport", transport); Connection other = node.connect();
                Connection gone = Connection.raw(node)) {
            gone.send(pipeline("SET begun 1") + slow(REQUESTS, "0.005") + pipeline("SET ended 1"));
            await().until(() -> other.ask("EXISTS", "begun").text().equals("1"));
            gone.reset();
            await().until(() -> other.ask("EXISTS", "ended").text().equals("1"));
            await().until(() -> other.ask("CLIENT", "LIST").text().lines().count() == 1);
        }
    }

    /** Other clients that close their side only get replies for some seconds. */
    @Test
    @Tag("soak")
    void aClientThatHasClosedItsSideGetsAllReplies() {
        try (TestNode node = TestNode.start("--io-threads", "1"); Connection client = Connection.raw(node)) {
            client.send(slow(13, "0.5") + pipeline("PING"));
            client.sendNoMore();
            assertThat(client.rest()).isEqualTo("+OK\r\n".repeat(13) + "+PONG\r\n");
        }
    }
}
