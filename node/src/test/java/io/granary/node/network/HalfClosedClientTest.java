package io.granary.node.network;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Clients that close their side after the last request, as {@code printf 'SET k v\r\n' | nc} does. */
class HalfClosedClientTest {

    private static final int CLIENTS = 20;

    @TempDir
    private Path folder;

    /** Sends the requests, closes this side, and reads until the node closes the other one. */
    private static String exchange(TestNode node, String requests) throws IOException {
        try (Socket client = new Socket(InetAddress.getLoopbackAddress(), node.port())) {
            client.setSoTimeout(TIMEOUT_MS);
            client.getOutputStream().write(requests.getBytes(StandardCharsets.US_ASCII));
            client.shutdownOutput();
            return new String(client.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"auto", "nio"})
    void repliesThatWaitForTheDiskStillCome(String transport) throws IOException {
        try (TestNode node = TestNode.start(
                "--io-transport", transport, "--dir", folder.toString(), "--appendonly", "yes", "--appendfsync", "always")) {
            for (int i = 1; i <= CLIENTS; i++) {
                assertThat(exchange(node, "INCR n\r\nPING\r\n")).isEqualTo(":" + i + "\r\n+PONG\r\n");
            }
            assertThat(exchange(node, "SAVE\r\nPING\r\n")).isEqualTo("+OK\r\n+PONG\r\n");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"auto", "nio"})
    void aBlockedClientIsGoneAndTakesNothing(String transport) throws IOException {
        try (TestNode node = TestNode.start("--io-transport", transport); Connection other = Connection.raw(node)) {
            assertThat(exchange(node, "BLPOP queue 0\r\n")).isEmpty();
            assertThat(exchange(node, "WAIT 1 0\r\n")).isEmpty();
            assertThat(other.cli("RPUSH", "queue", "job")).isEqualTo("(integer) 1");
            assertThat(other.cli("LLEN", "queue")).isEqualTo("(integer) 1");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"auto", "nio"})
    @Tag("system")
    void requestsThatWaitForTheEndOfAPauseStillRun(String transport) throws IOException {
        try (TestNode node = TestNode.start("--io-transport", transport)) {
            assertThat(exchange(node, "CLIENT PAUSE 300 WRITE\r\n")).isEqualTo("+OK\r\n");
            assertThat(exchange(node, "SET k v\r\nGET k\r\n")).isEqualTo("+OK\r\n$1\r\nv\r\n");
            assertThat(exchange(node, "INFO stats\r\n")).contains("internal_faults:0\r\n");
        }
    }
}
