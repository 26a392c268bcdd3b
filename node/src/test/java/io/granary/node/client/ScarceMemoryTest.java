package io.granary.node.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.client.LoopFixture.Peer;
import io.granary.node.config.BadValueException;
import io.granary.node.process.MemoryPart;
import io.granary.node.process.MemoryPressure;
import io.granary.resp.RequestEncoder;
import io.granary.slots.command.Errors;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What clients see of a node that has only the reserve of its budget left. */
class ScarceMemoryTest {

    private static final int KB = 1024;
    private static final String NO_MEMORY = '-' + Errors.BEYOND_LIMIT.text() + "\r\n";

    private final LoopFixture loop = new LoopFixture(List.of());

    private static String request(String... arguments) {
        return new String(RequestEncoder.encode(arguments), StandardCharsets.ISO_8859_1);
    }

    @BeforeEach
    void fill() throws BadValueException {
        loop.budget.ledger().count(MemoryPart.DATA, () -> 15 * KB * KB + 1);
        loop.configuration.set(List.of("memory-limit", "16mb"), true);
        assertThat(loop.budget.pressure()).isEqualTo(MemoryPressure.SHORT);
    }

    @AfterEach
    void close() {
        loop.close();
    }

    @Test
    void aLargeRequestGetsAnErrorAfterTheEarlierRepliesAndNothingMoreRuns() {
        Peer client = loop.connect();
        String requests = request("SET", "before", "1") + request("SET", "large", "x".repeat(KB * KB)) + request("SET", "after", "1");
        assertThat(client.send(requests)).isEqualTo("+OK\r\n" + NO_MEMORY);
        assertThat(client.channel().isOpen()).as("the client can send the rest, and read the error").isTrue();
        assertThat(loop.registry.clientCount()).isZero();
        assertThat(loop.connect().send(request("MGET", "before", "large", "after"))).isEqualTo("*3\r\n$1\r\n1\r\n$-1\r\n$-1\r\n");
    }

    @Test
    void aPipelineIsNoLargeRequest() {
        assertThat(loop.connect().send(request("GET", "x".repeat(120 * KB)).repeat(8))).isEqualTo("$-1\r\n".repeat(8));
    }

    @Test
    void aProtectedClientIsServed() {
        assertThat(loop.connect().send(request("CLIENT", "NO-EVICT", "on") + request("SET", "large", "x".repeat(KB * KB))))
                .isEqualTo("+OK\r\n+OK\r\n");
    }

    @Test
    void aLargeTransactionFailsAsAWhole() {
        Peer client = loop.connect();
        client.send(request("MULTI"));
        assertThat(client.send(request("SET", "key", "x".repeat(50 * KB)).repeat(5)))
                .isEqualTo("+QUEUED\r\n".repeat(3) + NO_MEMORY + "+QUEUED\r\n");
        assertThat(client.send(request("EXEC"))).startsWith("-EXECABORT");
        assertThat(client.send(request("EXISTS", "key"))).isEqualTo(":0\r\n");
    }

    @Test
    void aBurstOfSmallBuffersDoesNotWaitForTheRegularCheck() {
        List<Peer> clients = Stream.generate(loop::connect).limit(20).toList();
        clients.forEach(client -> client.send(request("MULTI") + request("SET", "key", "x".repeat(50 * KB))));
        assertThat(clients).filteredOn(client -> client.channel().isOpen()).as("half of the reserve").hasSize(10);
    }

    @Test
    void manySmallBuffersCountTogetherAndTheLargestGoFirst() {
        List<Peer> clients = Stream.generate(loop::connect).limit(20).toList();
        for (Peer client : clients) {
            loop.registry.evictClients();
            client.send(request("MULTI") + request("SET", "key", "x".repeat(50 * KB)));
        }
        Peer modest = loop.connect();
        modest.send(request("MULTI") + request("SET", "key", "x"));
        loop.registry.evictClients();
        assertThat(clients).filteredOn(client -> client.channel().isOpen()).as("a quarter of the reserve").hasSize(5);
        assertThat(modest.send(request("EXEC"))).isEqualTo("*1\r\n+OK\r\n");
    }
}
