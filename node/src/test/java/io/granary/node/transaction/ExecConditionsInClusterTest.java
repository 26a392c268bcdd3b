package io.granary.node.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.api.Test;

/** The keys in the conditions of EXEC are routed like the keys of its commands. */
final class ExecConditionsInClusterTest {

    @Test
    void theConditionsOfExecBelongToItsSlot() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2); Connection client = Connection.raw(cluster.node(0).port())) {
            client.cli("MULTI");
            client.cli("SET", "{b}k", "1");
            assertThat(client.cli("EXEC", "NX", "{a}k")).isEqualTo("(error) CROSSSLOT Keys in request don't hash to the same slot");
            client.cli("MULTI");
            assertThat(client.cli("EXEC", "NX", "{a}k")).isEqualTo("(error) MOVED 15495 127.0.0.1:" + cluster.node(1).port());
            assertThat(client.cli("EXEC", "NX", "{a}k")).isEqualTo("(error) ERR EXEC without MULTI");
            client.cli("MULTI");
            client.cli("SET", "{b}k", "1");
            assertThat(client.cli("EXEC", "NX", "{b}k", "IFNE", "{b}l", "x")).isEqualTo("1) OK");
            client.cli("MULTI");
            client.cli("DEL", "{b}k");
            assertThat(client.cli("EXEC", "IFEQ", "{b}k", "2")).isEqualTo("(nil)");
            assertThat(client.cli("GET", "{b}k")).isEqualTo("\"1\"");
        }
    }
}
