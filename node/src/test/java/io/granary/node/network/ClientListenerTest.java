package io.granary.node.network;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A single event loop accepts its clients itself. With two event loops, a separate thread accepts them. */
class ClientListenerTest {

    private static final int CHANGES = 20_000;

    @ParameterizedTest
    @ValueSource(strings = {"1", "2"})
    void aHostWithoutAnAddressIsRefusedAndTheOldAddressStays(String loops) {
        try (TestNode node = TestNode.start("--io-threads", loops); Connection wire = Connection.raw(node)) {
            // this name is invalid, so the system does not ask a name server for it
            wire.request("CONFIG", "SET", "bind", "1:2:3");
            assertThat(wire.frame().text()).endsWith("Failed to bind to specified addresses.");
            try (Connection later = Connection.raw(node)) {
                later.request("PING");
                assertThat(later.frame().text()).isEqualTo("PONG");
            }
            assertThat(node.log()).contains("1:2:3:" + node.port() + ": bind: Name or service not known");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"1", "2"})
    void aNodeStopsWhileAClientChangesItsSockets(String loops) {
        TestNode node = TestNode.start("--io-threads", loops);
        try (Connection wire = Connection.raw(node)) {
            wire.send("CONFIG SET tcp-keepalive 60\r\nCONFIG SET tcp-keepalive 61\r\n".repeat(CHANGES));
            assertThat(wire.frame().text()).isEqualTo("OK");
            CompletableFuture.runAsync(node::close).orTimeout(TIMEOUT_MS, TimeUnit.MILLISECONDS).join();
        }
    }
}
