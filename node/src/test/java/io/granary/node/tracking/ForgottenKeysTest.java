package io.granary.node.tracking;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Keys that the tracking table drops because it is full, or because they have expired. */
final class ForgottenKeysTest {

    @Test
    void aClientWithNoloopIsToldOfKeysThatExpireDuringItsRequests() {
        try (TestNode node = TestNode.start("--enable-debug-command", "yes"); Connection client = Connection.raw(node)) {
            client.cli("HELLO", "3");
            assertThat(client.cli("DEBUG", "SET-ACTIVE-EXPIRE", "0")).isEqualTo("OK");
            assertThat(client.cli("CLIENT", "TRACKING", "ON", "BCAST", "NOLOOP")).isEqualTo("OK");
            assertThat(client.cli("SET", "offer", "1", "PXAT", "1")).isEqualTo("OK");
            client.request("GET", "offer");
            assertThat(Stream.generate(client::reply).limit(2)).anyMatch(reply -> reply.contains("invalidate"));
        }
    }

    /** Redis 8 sends no message here, so that its client keeps a value whose changes it no longer hears of. */
    @Test
    void aClientWithNoloopIsToldWhenItsOwnReadDropsAKey() {
        try (TestNode node = TestNode.start("--tracking-table-max-keys", "1"); Connection client = Connection.raw(node)) {
            client.cli("HELLO", "3");
            assertThat(client.cli("CLIENT", "TRACKING", "ON", "NOLOOP")).isEqualTo("OK");
            client.send("GET a\r\nGET b\r\nPING\r\n");
            assertThat(Stream.generate(client::reply).limit(4)).anyMatch(reply -> reply.contains("invalidate"));
        }
    }
}
