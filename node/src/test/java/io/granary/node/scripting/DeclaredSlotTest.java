package io.granary.node.scripting;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.EitherServer;
import io.granary.node.kit.LiveServer;
import io.granary.node.kit.LiveServer.Kind;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.params.ParameterizedTest;

/** In a cluster, scripts with a line of flags and functions may only use the slot of the keys that their client has declared. */
class DeclaredSlotTest {

    private static final String REFUSED = "(error) ERR Script attempted to access keys that do not hash to the same slot script: ";

    @ParameterizedTest
    @EitherServer
    void anotherSlotIsRefused(Kind kind) {
        try (LiveServer node = kind.start("--cluster-enabled", "yes"); Connection client = Connection.raw(node)) {
            client.cli("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            await().until(() -> client.cli("CLUSTER", "INFO").contains("cluster_state:ok"));
            String set = "redis.call('SET', 'foo', 'bar') return 'done'";
            client.cli("FUNCTION", "LOAD", "#!lua name=m\nredis.register_function('f', function() " + set + " end)");

            assertThat(client.cli("EVAL", "#!lua\n" + set, "1", "bar")).startsWith(REFUSED);
            assertThat(client.cli("FCALL", "f", "1", "bar")).startsWith(REFUSED);
            assertThat(client.cli("EXISTS", "foo")).isEqualTo("(integer) 0");

            assertThat(client.cli("EVAL", "#!lua\n" + set, "1", "{foo}")).isEqualTo("\"done\"");
            assertThat(client.cli("EVAL", "#!lua\n" + set, "0")).isEqualTo("\"done\"");
            assertThat(client.cli("FCALL", "f", "0")).isEqualTo("\"done\"");
            assertThat(client.cli("EVAL", "#!lua flags=allow-cross-slot-keys\n" + set, "1", "bar")).isEqualTo("\"done\"");
            assertThat(client.cli("EVAL", set, "1", "bar")).isEqualTo("\"done\"");
        }
    }
}
