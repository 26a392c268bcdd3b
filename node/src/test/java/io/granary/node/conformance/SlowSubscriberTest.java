package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.EitherServer;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;

/** The node disconnects a subscriber that does not read. No other client has to wait for it. */
@ParameterizedClass(name = "{0}")
@EitherServer
class SlowSubscriberTest extends OnEitherServer {

    private static final int TEXT_BYTES = 100_000;

    @Test
    void aSubscriberThatDoesNotReadIsDisconnected() {
        try (Connection publisher = server.connect(); Connection slow = Connection.raw(server.port(), 4096);
                Connection quick = Connection.raw(server)) {
            publisher.ask("CONFIG", "SET", "client-output-buffer-limit", "pubsub 2mb 0 0");
            slow.cli("SUBSCRIBE", "news");
            quick.cli("SUBSCRIBE", "news");
            String text = "n".repeat(TEXT_BYTES);
            int messages = 0;
            while (messages < 1_000 && publisher.ask("PUBLISH", "news", text).text().equals("2")) {
                assertThat(quick.frame().items().get(2).text()).hasSize(TEXT_BYTES);
                messages++;
            }
            // at least the output buffer limit, plus the data in the socket buffers of both sides
            assertThat(messages).isBetween(20, 999);
            assertThat(quick.frame().items().get(2).text()).hasSize(TEXT_BYTES);
            assertThat(publisher.ask("CLIENT", "LIST", "TYPE", "pubsub").text())
                    .contains(quick.localAddress()).doesNotContain(slow.localAddress());
        }
    }

    @Test
    @Tag("system")
    void theSoftLimitGivesASubscriberTime() {
        try (Connection publisher = server.connect(); Connection slow = Connection.raw(server.port(), 4096)) {
            publisher.ask("CONFIG", "SET", "client-output-buffer-limit", "pubsub 0 100k 1");
            slow.cli("SUBSCRIBE", "soft");
            publisher.ask("PUBLISH", "soft", "n".repeat(10_000_000));
            assertThat(publisher.ask("PUBLISH", "soft", "still there").text()).isEqualTo("1");
            await().until(() -> publisher.ask("PUBLISH", "soft", "x").text().equals("0"));
        }
    }
}
