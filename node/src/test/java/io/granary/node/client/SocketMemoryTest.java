package io.granary.node.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.node.process.MemoryMeter;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The connections of a nearly full node in a cgroup v2, which pays for the real bytes in their sockets. */
@Tag("system")
class SocketMemoryTest {

    private static final long MB = 1 << 20;

    private final Cgroup cgroup = new Cgroup();
    private final List<Connection> crowd = new ArrayList<>();

    private static final class Cgroup implements MemoryMeter {
        volatile int port;
        volatile long processBytes = 480 * MB;
        volatile long socketBytes;

        @Override
        public long limitBytes() {
            return 512 * MB;
        }

        @Override
        public long usedBytes(long limitBytes) {
            socketBytes = port == 0 ? 0 : unsentBytes();
            return processBytes + socketBytes;
        }

        @Override
        public long socketBytes() {
            return socketBytes;
        }

        @Override
        public void release(long worthwhileBytes) {
            // the process has no garbage
        }

        long unsentBytes() {
            String local = String.format(":%04X", port);
            return Stream.of("/proc/net/tcp", "/proc/net/tcp6").map(Path::of).filter(Files::exists).flatMap(Cgroup::lines)
                    .map(line -> line.strip().split(" ", 6)).filter(row -> row[1].endsWith(local))
                    .mapToLong(row -> Long.parseLong(row[4].substring(0, 8), 16)).sum();
        }

        private static Stream<String> lines(Path file) {
            try {
                return Files.readAllLines(file).stream();
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        }
    }

    @AfterEach
    void close() {
        crowd.forEach(Connection::reset);
    }

    @Test
    void stalledSubscribersAreClosedAndOtherClientsServed() {
        try (TestNode node = TestNode.startMeasured(cgroup, "--io-transport", "epoll"); Connection client = node.connect();
                Connection reader = node.connect()) {
            cgroup.port = node.port();
            reader.ask("SUBSCRIBE", "news");
            for (int i = 0; i < 100; i++) {
                crowd.add(Connection.raw(node.port(), 4096));
                crowd.getLast().ask("SUBSCRIBE", "news");
            }
            for (int i = 0; i < 40; i++) {
                client.ask("PUBLISH", "news", "m".repeat(16_000));
                assertThat(reader.reply()).contains("mmm");
                assertThat(client.cli("SET", "small", "1")).isEqualTo("OK");
                assertThat(cgroup.processBytes + cgroup.unsentBytes()).isLessThan(cgroup.limitBytes());
            }
            assertThat(node.log()).contains("Closing a client with buffers");
        }
    }

    @Test
    void aNodeWithoutAnyMemoryAcceptsOnlyAThousandConnections() {
        cgroup.processBytes = 520 * MB;
        try (TestNode node = TestNode.startMeasured(cgroup)) {
            for (int i = 0; i < 1000; i++) {
                assertThat(pingOfNewClient(node)).isEqualTo("PONG");
            }
            assertThat(pingOfNewClient(node)).contains("max number of clients");
            cgroup.processBytes = 480 * MB;
            await().until(() -> pingOfNewClient(node).equals("PONG"));
        }
    }

    private String pingOfNewClient(TestNode node) {
        crowd.add(Connection.raw(node.port()));
        return crowd.getLast().cli("PING");
    }
}
