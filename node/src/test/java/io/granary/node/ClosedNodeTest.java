package io.granary.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.InfoText;
import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import io.netty.buffer.PooledByteBufAllocator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClosedNodeTest {

    @ParameterizedTest
    @ValueSource(strings = {"no", "yes"})
    @Tag("system")
    void returnsItsBuffers(String clustered) {
        TestNode node = TestNode.start("--cluster-enabled", clustered);
        PooledByteBufAllocator buffers = (PooledByteBufAllocator) node.node().allocator();
        try (node; Connection client = node.connect()) {
            client.ask("PING");
            assertThat(buffers.pinnedDirectMemory()).isPositive();
        }
        assertThat(buffers.pinnedDirectMemory()).isZero();
    }

    /** Scripts have a dispatcher of their own, which also serves blocked clients. */
    @Test
    @Tag("system")
    void returnsTheBuffersOfRepliesToBlockedClients() {
        TestNode node = TestNode.start();
        PooledByteBufAllocator buffers = (PooledByteBufAllocator) node.node().allocator();
        try (node; Connection producer = node.connect(); Connection consumer = Connection.raw(node)) {
            wake(consumer, producer, "RPUSH", "jobs", "job");
            wake(consumer, producer, "EVAL", "return redis.call('RPUSH', KEYS[1], 'job')", "1", "jobs");
        }
        assertThat(buffers.pinnedDirectMemory()).isZero();
    }

    private static void wake(Connection consumer, Connection producer, String... push) {
        consumer.request("BLPOP", "jobs", "0");
        await().until(() -> InfoText.of(producer, "clients").number("blocked_clients") == 1);
        producer.ask(push);
        assertThat(consumer.reply()).isEqualTo("1) \"jobs\"\n2) \"job\"");
    }
}
