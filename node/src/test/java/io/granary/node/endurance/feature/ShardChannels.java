package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A client that has sent SSUBSCRIBE gets the messages that clients publish at one node in their order, and none twice, until the server
 * ends the subscription or the connection. Faults may cost messages, but no subscription ends in silence.
 */
final class ShardChannels implements Feature {

    private static final String CHANNEL = "shard-news";
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private final Progress messages = new Progress("the messages of a shard channel");
    private final List<Subscriber> subscribers = List.of(new Subscriber(), new Subscriber());
    /** The node that serves the channel, as far as a redirection has told it. */
    private int owner;

    @Override
    public void begin(ClusterClient client) {
        client.useSlotOf(CHANNEL);
    }

    @Override
    public List<Worker> workers() {
        return List.of(this::publish, subscribers.getFirst(), subscribers.getLast());
    }

    private void publish(ClusterClient client) throws IOException {
        int port = owner == 0 ? client.anyPort() : owner;
        owner = 0;
        Frame reply = client.askNode(port, "SPUBLISH", CHANNEL, port + " " + messages.next());
        if (reply.isError()) {
            owner = ClusterClient.movedTo(reply.text());
        } else {
            owner = port;
            messages.confirm();
        }
    }

    @Override
    public void check(ClusterClient client) {
        await().atMost(PATIENCE).ignoreExceptionsInstanceOf(IOException.class).untilAsserted(() -> {
            publish(client);
            for (Subscriber subscriber : subscribers) {
                subscriber.work(client);
                assertThat(subscriber.latest.getOrDefault(owner, 0L)).as("the latest message").isEqualTo(messages.sent());
            }
        });
    }

    @Override
    public void close() {
        subscribers.forEach(Subscriber::leave);
    }

    /** Subscribes at any node of the shard that serves the channel. */
    private static final class Subscriber implements Worker {

        private Connection connection;
        private int port;
        private boolean subscribed;
        /** The latest message from each node. */
        private final Map<Integer, Long> latest = new HashMap<>();

        @Override
        public void work(ClusterClient client) throws IOException {
            try {
                if (connection == null) {
                    port = port == 0 ? client.anyPort() : port;
                    connection = Connection.raw(port);
                }
                connection.request(subscribed ? "PING" : "SSUBSCRIBE", CHANNEL);
                while (!take(connection.frame())) {
                    // a message before the reply
                }
            } catch (UncheckedIOException failure) {
                leave();
                throw failure.getCause();
            }
        }

        /** Returns whether this is the reply to the last request. */
        private boolean take(Frame frame) {
            if (frame.isError()) {
                leave();
                port = ClusterClient.movedTo(frame.text());
                return true;
            }
            List<Frame> words = frame instanceof Frame.Array array ? array.items() : List.of(frame);
            switch (words.getFirst().text()) {
                case "smessage" -> {
                    String[] message = words.getLast().text().split(" ");
                    long number = Long.parseLong(message[1]);
                    Long before = latest.put(Integer.parseInt(message[0]), number);
                    assertThat(before == null || before < number).as("%d after %d", number, before).isTrue();
                    return false;
                }
                case "sunsubscribe" -> {
                    subscribed = false;
                    return false;
                }
                case "ssubscribe" -> {
                    subscribed = true;
                    latest.clear();
                    return true;
                }
                default -> {
                    return true;
                }
            }
        }

        private void leave() {
            if (connection != null) {
                connection.close();
                connection = null;
            }
            subscribed = false;
            port = 0;
        }
    }
}
