package io.granary.node.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** After a planned failover, a client finds the new primary at once. Jedis gives up after five redirects. */
@Tag("system")
final class FailoverRedirectsTest {

    /** Slot 0. */
    private static final String KEY = "{06S}";
    private static final int FAILOVERS = 2;
    private static final int FAILOVER_MS = 1500;
    /** It holds a slot, and a replica becomes a primary only when it has all. */
    private static final String BUSY = "local till = os.clock() + 0.5 while os.clock() < till do end return 1";

    private static final Executor THREADS = task -> Thread.ofPlatform().daemon().start(task);

    private final AtomicBoolean over = new AtomicBoolean();

    @Test
    void theNewPrimaryDoesNotSendClientsBack() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(2, 1, "--cluster-node-timeout", "3000")) {
            CompletableFuture<Integer> reader = CompletableFuture.supplyAsync(() -> mostRedirects(cluster.node(0).port()), THREADS);
            for (int i = 0; i < FAILOVERS; i++) {
                EmbeddedNode successor = cluster.node(i % 2 == 0 ? 2 : 0);
                try (Connection operator = Connection.to(successor.port()); Connection other = Connection.to(successor.port())) {
                    other.ask("READONLY");
                    CompletableFuture<Frame> busy = CompletableFuture.supplyAsync(() -> other.ask("EVAL_RO", BUSY, "1", "{Qi}"), THREADS);
                    // a busy machine may need several attempts
                    await().pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(FAILOVER_MS))
                            .until(() -> {
                                operator.ask("CLUSTER", "FAILOVER");
                                return busy.isDone() && successor.view().myself().isPrimary();
                            });
                    assertThat(busy.join().text()).isEqualTo("1");
                }
                await().until(() -> cluster.nodes().stream().allMatch(node -> node.view().owner(0).id().equals(successor.id())));
            }
            over.set(true);
            assertThat(reader.join()).isPositive().isLessThanOrEqualTo(2);
        }
    }

    /** Reads a key again and again. Returns how many redirects one of the requests has needed. */
    private int mostRedirects(int first) {
        Map<Integer, Connection> connections = new HashMap<>();
        int port = first;
        int most = 0;
        while (!over.get()) {
            int redirects = 0;
            Frame reply = to(port, connections).ask("GET", KEY);
            while (reply.isError()) {
                assertThat(reply.text()).startsWith("MOVED 0 ");
                port = Integer.parseInt(reply.text().substring(reply.text().lastIndexOf(':') + 1));
                redirects++;
                reply = to(port, connections).ask("GET", KEY);
            }
            most = Math.max(most, redirects);
        }
        connections.values().forEach(Connection::close);
        return most;
    }

    private static Connection to(int port, Map<Integer, Connection> connections) {
        return connections.computeIfAbsent(port, each -> {
            try {
                return Connection.to(each);
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        });
    }
}
