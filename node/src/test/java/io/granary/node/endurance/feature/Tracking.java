package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;

/** A client with CLIENT TRACKING hears of each change of a key that it has read, or it loses its connection. */
final class Tracking implements Feature {

    private static final String KEY = "tracked";
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private final Progress number = new Progress("the tracked number");
    private final Cache cache = new Cache();

    @Override
    public void begin(ClusterClient client) throws IOException {
        write(client);
    }

    @Override
    public List<Worker> workers() {
        return List.of(this::write, cache::look);
    }

    private void write(ClusterClient client) throws IOException {
        assertThat(client.ask("SET", KEY, Long.toString(number.next())).text()).isEqualTo("OK");
        number.confirm();
    }

    @Override
    public void check(ClusterClient client) throws IOException {
        String value = client.ask("GET", KEY).text();
        await().atMost(PATIENCE).untilAsserted(() -> {
            cache.look(client);
            assertThat(cache.value).as("the copy of a client").isEqualTo(value);
        });
    }

    @Override
    public void close() {
        cache.forget();
    }

    /** The copy of a client, which asks the server only if it has none. */
    private static final class Cache {

        private Connection connection;
        private int port;
        private String value;

        void look(ClusterClient client) throws IOException {
            try {
                if (connection == null) {
                    port = port == 0 ? client.anyPort() : port;
                    connection = Connection.raw(port);
                    ask("HELLO", "3");
                    ask("CLIENT", "TRACKING", "ON");
                }
                if (value == null) {
                    Frame reply = ask("GET", KEY);
                    if (reply.isError()) {
                        forget();
                        port = ClusterClient.movedTo(reply.text());
                    } else if (!(reply instanceof Frame.Null)) {
                        value = reply.text();
                    }
                } else {
                    ask("PING");
                }
            } catch (UncheckedIOException failure) {
                forget();
                port = 0;
                throw failure.getCause();
            }
        }

        /** Returns the reply. An invalidation before it deletes the copy. */
        private Frame ask(String... words) {
            Frame reply = connection.request(words).frame();
            while (reply instanceof Frame.Push) {
                value = null;
                reply = connection.frame();
            }
            return reply;
        }

        void forget() {
            value = null;
            if (connection != null) {
                connection.close();
                connection = null;
            }
        }
    }
}
