package io.granary.tools.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.node.kit.TestNode;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class ConnectionTest {

    private static final int TIMEOUT_MS = 60_000;

    /** The long value spans several reads, and the replies around it arrive together with its ends. */
    @Test
    void framesAndRawRepliesMayAlternateInOnePipeline() throws IOException {
        String value = "value".repeat(30_000);
        try (TestNode node = TestNode.start(); Connection connection = Connection.open(Address.local(node.port()), TIMEOUT_MS);
                NativeBytes read = new NativeBytes()) {
            connection.queue("SET", "key", value);
            connection.queue("GET", "key");
            connection.queue("GET", "key");
            connection.queue("GET", "absent");
            connection.queue("INCR", "key");
            connection.queue("PING");

            assertThat(connection.answers(1).getFirst().text()).isEqualTo("OK");
            assertThat(connection.readString(read)).isTrue();
            assertThat(read.text(Integer.MAX_VALUE)).isEqualTo(value);
            assertThat(connection.receive().text()).isEqualTo(value);
            assertThat(connection.readString(read)).isFalse();
            assertThatThrownBy(() -> connection.readString(read)).isInstanceOf(ErrorReply.class);
            assertThat(connection.line()).isEqualTo("+PONG");
        }
    }
}
