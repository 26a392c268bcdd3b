package io.granary.node.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.InfoText;
import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * {@code maxmemory-clients}: the clients with the largest buffers go if all together need too much memory. A buffer is up to twice as large
 * as its content. The sizes here give the same result in every case.
 */
class ClientEvictionTest {

    private static final int MB = 1 << 20;

    /** A client that has sent the beginning of a request. */
    private static Connection waiting(TestNode node, String name, int bytes) {
        Connection client = Connection.raw(node);
        client.cli("CLIENT", "SETNAME", name);
        try {
            client.send("*2\r\n$4\r\nECHO\r\n$" + 10 * MB + "\r\n" + "x".repeat(bytes));
        } catch (UncheckedIOException _) {
            // the node has evicted the client before it had sent everything
        }
        return client;
    }

    private static List<String> names(Connection operator) {
        return Pattern.compile(" name=(\\w+)").matcher(operator.ask("CLIENT", "LIST").text()).results()
                .map(found -> found.group(1)).toList();
    }

    private static long receivedBytes(Connection operator) {
        return Pattern.compile(" qbuf=(\\d+)").matcher(operator.ask("CLIENT", "LIST").text()).results()
                .mapToLong(found -> Long.parseLong(found.group(1))).sum();
    }

    private static long evicted(Connection operator) {
        return InfoText.of(operator, "stats").number("evicted_clients");
    }

    @Test
    void aRequestThatExceedsTheLimitAloneEndsItsClient() {
        try (TestNode node = TestNode.start("--maxmemory-clients", "2mb"); Connection operator = node.connect();
                Connection small = waiting(node, "small", MB / 4); Connection _ = waiting(node, "large", 3 * MB)) {
            await().until(() -> evicted(operator) == 1);
            assertThat(names(operator)).containsExactly("small");
            small.send("x".repeat(MB / 4));
            assertThat(operator.ask("PING").text()).isEqualTo("PONG");
            operator.ask("CONFIG", "RESETSTAT");
            assertThat(evicted(operator)).isZero();
        }
    }

    @Test
    void thoseWithTheLargestBuffersGoFirstButNotProtectedOnes() {
        try (TestNode node = TestNode.start(); Connection operator = node.connect();
                Connection kept = Connection.raw(node); Connection _ = waiting(node, "first", MB / 2);
                Connection _ = waiting(node, "second", 2 * MB);
                Connection _ = waiting(node, "third", 6 * MB)) {
            kept.cli("CLIENT", "NO-EVICT", "ON");
            kept.cli("CLIENT", "SETNAME", "kept");
            kept.send("*2\r\n$4\r\nECHO\r\n$" + 10 * MB + "\r\n" + "x".repeat(6 * MB));
            await().until(() -> receivedBytes(operator) >= 14L * MB + MB / 2);
            assertThat(InfoText.of(operator, "memory").number("mem_clients_normal")).isGreaterThan(14L * MB);
            assertThat(names(operator)).containsExactly("kept", "first", "second", "third");

            operator.ask("CONFIG", "SET", "maxmemory-clients", "5500kb");

            await().until(() -> evicted(operator) > 0);
            assertThat(names(operator)).containsExactly("kept", "first", "second");
        }
    }

    @Test
    void aPercentageIsOneOfMaxmemory() {
        try (TestNode node = TestNode.start("--maxmemory", "100mb", "--maxmemory-clients", "2%"); Connection operator = node.connect();
                Connection _ = waiting(node, "small", MB / 4); Connection _ = waiting(node, "large", 5 * MB / 2)) {
            await().until(() -> evicted(operator) == 1);
            assertThat(names(operator)).containsExactly("small");
        }
    }

    @Test
    void unreadRepliesCountToo() {
        try (TestNode node = TestNode.start("--maxmemory-clients", "8mb"); Connection operator = node.connect();
                Connection slow = Connection.raw(node)) {
            operator.ask("SET", "k", "v".repeat(100_000));
            slow.send("GET k\r\n".repeat(500));
            await().until(() -> evicted(operator) == 1);
        }
    }
}
