package io.granary.node.network;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.OneRequest;
import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.resp.RequestEncoder;
import io.granary.slots.kit.Connection;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** With each I/O transport, clients of the same event loop get their own replies, also with large values. */
class TransportTest {

    private static final int CLIENTS = 12;
    private static final int ROUNDS = 60;
    private static final int LARGE_ROUNDS = 3;
    private static final int LARGE_BYTES_MAX = 600_000;

    @Test
    @Tag("system")
    void nio() {
        clientsGetTheirOwnBytesBack("nio");
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    @Tag("system")
    void epoll() {
        clientsGetTheirOwnBytesBack("epoll");
    }

    @Test
    void anotherTransportIsRefusedWithTheChoices() {
        assertThatThrownBy(() -> TestNode.start("--io-transport", "io_uring").close())
                .hasStackTraceContaining("argument(s) must be one of the following: auto, epoll, nio");
    }

    private static void clientsGetTheirOwnBytesBack(String word) {
        try (TestNode node = TestNode.start("--io-threads", "1", "--io-transport", word)) {
            List<CompletableFuture<Void>> clients = new ArrayList<>();
            for (int i = 0; i < CLIENTS; i++) {
                int number = i;
                clients.add(CompletableFuture.runAsync(() -> talk(node, number), Thread::startVirtualThread));
            }
            clients.forEach(client -> client.orTimeout(TIMEOUT_MS, TimeUnit.MILLISECONDS).join());
        }
    }

    private static void talk(TestNode node, int number) {
        Random random = new Random(number);
        try (Connection wire = Connection.raw(node)) {
            for (int round = 0; round < ROUNDS; round++) {
                List<String> messages = new ArrayList<>();
                for (int i = 0; i < 10; i++) {
                    messages.add(Character.toString('a' + number).repeat(1 + random.nextInt(5_000)));
                }
                messages.forEach(message -> wire.request("ECHO", message));
                messages.forEach(message -> assertThat(wire.frame().text()).isEqualTo(message));
            }
            for (int round = 0; round < LARGE_ROUNDS; round++) {
                overwriteLargeValues(wire, "key" + number, random);
            }
        }
    }

    /** Sends a pipeline in pieces of all sizes. It reads no reply until the end, so each value is overwritten while its reply waits. */
    private static void overwriteLargeValues(Connection wire, String key, Random random) {
        List<byte[]> values = new ArrayList<>();
        ByteArrayOutputStream pipeline = new ByteArrayOutputStream();
        for (int i = 0; i < 6; i++) {
            // values of the same length are overwritten in place
            byte[] value = new byte[i % 2 == 1 ? values.getLast().length : random.nextInt(LARGE_BYTES_MAX >> random.nextInt(4))];
            random.nextBytes(value);
            values.add(value);
            pipeline.writeBytes(RequestEncoder.encode("SET", key, new String(value, StandardCharsets.ISO_8859_1), "EX", "1000"));
            pipeline.writeBytes(RequestEncoder.encode("GET", key));
        }
        byte[] bytes = pipeline.toByteArray();
        for (int at = 0; at < bytes.length; ) {
            int end = Math.min(bytes.length, at + 1 + random.nextInt(LARGE_BYTES_MAX >> random.nextInt(16)));
            wire.send(Arrays.copyOfRange(bytes, at, end));
            at = end;
        }
        for (byte[] value : values) {
            assertThat(wire.frame().text()).isEqualTo("OK");
            assertThat(Arrays.mismatch(((Frame.Bulk) wire.frame()).bytes(), value)).as("the first wrong byte").isEqualTo(-1);
        }
    }

    @Test
    void nodesWithTheSocketsOfJavaShareTheStandalonePort() {
        int port = NodePorts.next();
        try (EmbeddedCluster _ = EmbeddedCluster.start(
                2, "--io-transport", "nio", "--standalone-port", Integer.toString(port), "--standalone-port-shared", "yes")) {
            assertThat(OneRequest.ask(port, "SET", "key", "value")).isEqualTo("OK");
        }
    }
}
