package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * Clients write to a followed server and to the cluster, while an operator lets the cluster take over. In the end the cluster has each
 * write that one of them has confirmed: docs/operating/migrate-from-redis.md.
 */
final class TakenOverServer implements Feature {

    private static final String ENDED = "\"phase\":\"ended\"";
    /** The owner of this slot leads the take-over. */
    private static final int LEADING_SLOT = 0;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    /** The operator waits at most so long before each attempt. */
    private static final int TAKE_OVER_MS_MAX = 2500;

    private final Progress atServer = new Progress("{old}");
    private final Progress atCluster = new Progress("new:");
    private OtherServer server;
    private long attemptNanos;

    @Override
    public List<String> directives() {
        return FollowedServer.FOR_MARKERS;
    }

    @Override
    public void begin(ClusterClient client) throws IOException {
        server = OtherServer.start();
        client.use(LEADING_SLOT);
        client.useSlotOf(atServer.name());
        assertThat(client.askNode(client.anyPort(), "CLUSTER", "FOLLOW", "START", "127.0.0.1", Integer.toString(server.port())).text())
                .isEqualTo("OK");
        planAttempt();
    }

    private void planAttempt() {
        attemptNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(ThreadLocalRandom.current().nextInt(TAKE_OVER_MS_MAX));
    }

    @Override
    public List<Worker> workers() {
        return List.of(client -> write(client, server.port(), atServer), client -> write(client, client.anyPort(), atCluster), client -> {
            if (System.nanoTime() - attemptNanos > 0) {
                planAttempt();
                takeOver(client);
            }
        });
    }

    private static void write(ClusterClient client, int port, Progress keys) throws IOException {
        if (client.askNode(port, "SET", keys.name() + keys.next(), "value").text().equals("OK")) {
            keys.confirm();
        }
    }

    /** Asks for the take-over unless it has ended. Returns the status before that. */
    private static String takeOver(ClusterClient client) throws IOException {
        String status = status(client);
        if (status.contains(ENDED)) {
            return status;
        }
        ClusterClient.noteMoment(LEADING_SLOT, "a take-over begins");
        return status + client.askNode(client.anyPort(), "CLUSTER", "FOLLOW", "TAKEOVER");
    }

    private static String status(ClusterClient client) throws IOException {
        return client.askNode(client.anyPort(), "CLUSTER", "FOLLOW", "STATUS").text();
    }

    /** Uses a new connection, because a take-over ends the old ones. */
    private boolean serverAcceptsWrites() throws IOException {
        try (Connection client = Connection.to(server.port())) {
            return !client.ask("SET", atServer.name(), "value").isError();
        }
    }

    @Override
    public void check(ClusterClient client) throws IOException {
        await("one side accepts writes without the help of an operator").atMost(TIMEOUT).ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> status(client).contains(ENDED) || serverAcceptsWrites());
        await().atMost(TIMEOUT).ignoreExceptionsInstanceOf(IOException.class)
                .untilAsserted(() -> assertThat(takeOver(client)).contains(ENDED));
        assertThat(client.ask("SET", atCluster.name(), "value").text()).as("a write to the cluster").isEqualTo("OK");
        assertThat(serverAcceptsWrites()).as("the server accepts writes").isFalse();
        for (Progress keys : List.of(atServer, atCluster)) {
            for (long number : keys.each()) {
                assertThat(client.ask("EXISTS", keys.name() + number).text()).as("key %s%d exists", keys.name(), number).isEqualTo("1");
            }
        }
    }

    @Override
    public void close() {
        if (server != null) {
            server.stop().run();
        }
    }
}
