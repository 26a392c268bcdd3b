package io.granary.node.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.conformance.Wire;
import io.granary.node.embedded.EmbeddedCluster;
import org.junit.jupiter.api.Test;

/** The keys in the conditions of EXEC are routed like the keys of its commands. */
final class ExecConditionsInClusterTest {

    @Test
    void theConditionsOfExecBelongToItsSlot() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2); Wire client = Wire.to(cluster.node(0).port())) {
            client.ask("MULTI");
            client.ask("SET", "{b}k", "1");
            assertThat(client.ask("EXEC", "NX", "{a}k")).isEqualTo("(error) CROSSSLOT Keys in request don't hash to the same slot");
            client.ask("MULTI");
            assertThat(client.ask("EXEC", "NX", "{a}k")).isEqualTo("(error) MOVED 15495 127.0.0.1:" + cluster.node(1).port());
            assertThat(client.ask("EXEC", "NX", "{a}k")).isEqualTo("(error) ERR EXEC without MULTI");
            client.ask("MULTI");
            client.ask("SET", "{b}k", "1");
            assertThat(client.ask("EXEC", "NX", "{b}k", "IFNE", "{b}l", "x")).isEqualTo("1) OK");
            client.ask("MULTI");
            client.ask("DEL", "{b}k");
            assertThat(client.ask("EXEC", "IFEQ", "{b}k", "2")).isEqualTo("(nil)");
            assertThat(client.ask("GET", "{b}k")).isEqualTo("\"1\"");
        }
    }
}
