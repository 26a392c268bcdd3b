package io.granary.node.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.InfoText;
import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A client asks for a reply that no memory can hold. */
@Timeout(60)
class EndlessReplyTest {

    private static final String ENDLESS = "-9223372036854775807";

    private static void fill(Connection client) {
        client.ask("HSET", "h", "f", "v");
        client.ask("SADD", "s", "m");
        client.ask("ZADD", "z", "1", "m");
    }

    @ParameterizedTest
    @ValueSource(strings = {"HRANDFIELD h", "SRANDMEMBER s", "ZRANDMEMBER z"})
    @Tag("system")
    void theLimitOfTheOutputEndsTheCommand(String command) {
        try (TestNode node = TestNode.start("--client-output-buffer-limit", "normal 2mb 0 0"); Connection other = node.connect();
                Connection client = Connection.raw(node)) {
            fill(other);
            client.send(command + " " + ENDLESS + "\r\nSET later 1\r\n");
            assertThat(client.rest()).isEmpty();
            assertThat(other.ask("EXISTS", "later").text()).isEqualTo("0");
            assertThat(InfoText.of(other, "stats").number("client_output_buffer_limit_disconnections")).isEqualTo(1);
            assertThat(node.log()).contains("for overcoming of output buffer limits");
        }
    }

    @Test
    void theOtherCommandsOfATransactionRun() {
        try (TestNode node = TestNode.start("--client-output-buffer-limit", "normal 2mb 0 0"); Connection other = node.connect();
                Connection client = Connection.raw(node)) {
            fill(other);
            client.send("MULTI\r\nINCR n\r\nHRANDFIELD h " + ENDLESS + "\r\nINCR n\r\nEXEC\r\n");
            client.rest();
            assertThat(other.ask("GET", "n").text()).isEqualTo("2");
        }
    }

    /** The client gets only what the script returns. */
    @Test
    void aScriptMayReadMoreThanTheLimitOfItsClient() {
        try (TestNode node = TestNode.start("--client-output-buffer-limit", "normal 2mb 0 0"); Connection client = node.connect()) {
            client.ask("SETRANGE", "k", "2999999", "x");
            assertThat(client.ask("EVAL", "return #redis.call('GET', KEYS[1])", "1", "k").text()).isEqualTo("3000000");
        }
    }
}
