package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** A subscriber at the standalone port misses no message until its connection ends, also if it goes on at the next owner. */
final class StandaloneChannels extends StandaloneFeature {

    private static final String CHANNEL = "news";
    private static final int SUBSCRIBERS = 2;
    /** The number of elements of a message: its kind, the channel and the text. */
    private static final int MESSAGE = 3;
    private static final int NO_PUBLISHER = 0;
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private final Progress messages = new Progress("the messages");
    private final List<Subscriber> subscribers = new ArrayList<>();
    /** The numbers without an answer. Such a message may still be on its way when the publisher has gone on with another connection. */
    private final Set<Long> unanswered = ConcurrentHashMap.newKeySet();
    private ClusterClient connected;
    /** How many connections the publisher has had. An unplanned change may take subscribers and publishers to different owners. */
    private int connections;

    StandaloneChannels(int port) {
        super(port);
        for (int i = 0; i < SUBSCRIBERS; i++) {
            subscribers.add(new Subscriber());
        }
    }

    @Override
    public List<Worker> workers() {
        List<Worker> workers = new ArrayList<>(subscribers);
        workers.add(this::publish);
        return workers;
    }

    private void publish(ClusterClient client) throws IOException {
        if (client != connected) {
            connections = connections + 1;
            connected = client;
        }
        long number = messages.next();
        unanswered.add(number);
        Frame reply = ask(client, 0, "PUBLISH", CHANNEL, connections + " " + number);
        if (reply.isError()) {
            throw new IOException(reply.text());
        }
        unanswered.remove(number);
        messages.confirm();
    }

    @Override
    public void check(ClusterClient client) {
        await().atMost(PATIENCE).ignoreExceptionsInstanceOf(IOException.class).untilAsserted(() -> {
            publish(client);
            for (Subscriber subscriber : subscribers) {
                subscriber.work(client);
                assertThat(subscriber.latest).as("the latest message of a subscriber").isEqualTo(messages.confirmed());
            }
        });
    }

    @Override
    public void close() {
        subscribers.forEach(Subscriber::leave);
    }

    private final class Subscriber implements Worker {

        private final Set<Long> takenUnanswered = new HashSet<>();
        private Connection connection;
        private long latest;
        /** The next message of this connection of the publisher has no greater number. */
        private int publisher;
        private long next;

        @Override
        public void work(ClusterClient client) throws IOException {
            try {
                if (connection == null) {
                    connection = Connection.raw(port());
                    connection.request("SUBSCRIBE", CHANNEL).frame();
                    latest = 0;
                    // During a partition, the publisher may be at another owner. Both connections go on when it heals.
                    publisher = NO_PUBLISHER;
                }
                connection.request("PING");
                while (connection.frame() instanceof Frame.Array message && message.items().size() == MESSAGE) {
                    take(message.items().getLast().text().split(" "));
                }
            } catch (UncheckedIOException failure) {
                leave();
                throw failure.getCause();
            }
        }

        private void take(String[] message) {
            int from = Integer.parseInt(message[0]);
            long number = Long.parseLong(message[1]);
            if (unanswered.contains(number) && takenUnanswered.add(number) && from < publisher) {
                return;
            }
            assertThat(number).isGreaterThan(latest);
            if (from == publisher) {
                assertThat(number).as("the message after %d", latest).isLessThanOrEqualTo(next);
            }
            latest = number;
            publisher = from;
            next = number + 1;
        }

        private void leave() {
            if (connection != null) {
                connection.close();
                connection = null;
            }
        }
    }
}
