package io.granary.node.scripting;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.LiveServer;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** In a cluster, a script uses a key that it has not declared, while another script holds the slot of this key. */
class UndeclaredKeysTest {

    private static final String FLAGS = "#!lua flags=allow-cross-slot-keys\n";

    private LiveServer node;
    private Connection holder;
    private Connection client;

    @BeforeEach
    void holdTheOtherSlot() {
        node = LiveServer.Kind.GRANARY.start("--cluster-enabled", "yes", "--busy-reply-threshold", "20");
        holder = Connection.raw(node);
        client = Connection.raw(node);
        client.cli("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
        await().until(() -> client.cli("CLUSTER", "INFO").contains("cluster_state:ok"));
        holder.request("EVAL", "while true do end", "1", "{held}");
        await().until(() -> client.cli("GET", "{held}").startsWith("(error) BUSY"));
    }

    @AfterEach
    void close() {
        if (node != null) {
            client.cli("SCRIPT", "KILL");
            client.close();
            holder.close();
            node.close();
        }
    }

    @Test
    void aScriptThatHasNotWrittenGetsBusyAsInRedis() {
        assertThat(client.cli("EVAL", FLAGS + "return redis.call('GET', '{held}')", "1", "list"))
                .startsWith("(error) BUSY");
    }

    @Test
    void aScriptThatHasWrittenWaitsWhileOrdinaryScriptsRun() {
        try (Connection waiting = Connection.raw(node)) {
            waiting.request("EVAL", FLAGS + "redis.call('RPUSH', KEYS[1], 'x') return redis.call('SET', '{held}', 1)", "1", "list");
            await().until(() -> client.cli("LLEN", "list").startsWith("(error) BUSY"));
            String ordinary = "return redis.call('INCR', KEYS[1])";
            assertThat(client.cli("EVAL", ordinary, "1", "free")).isEqualTo("(integer) 1");
            client.cli("MULTI");
            client.cli("EVAL", ordinary, "1", "free");
            assertThat(client.cli("EXEC")).isEqualTo("1) (integer) 2");

            assertThat(client.cli("SCRIPT", "KILL")).isEqualTo("OK");
            assertThat(waiting.frame().text()).isEqualTo("OK");
            assertThat(client.cli("EVAL", "return redis.call('LLEN', 'list')", "0")).isEqualTo("(integer) 1");
        }
    }
}
