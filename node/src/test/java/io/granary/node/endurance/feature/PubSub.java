package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A subscriber at any node gets the messages that clients publish at one node in their order, and none twice. Faults may cost messages.
 * When they are over, each message arrives.
 */
final class PubSub implements Feature {

    private static final String CHANNEL = "news";
    private static final String END = "end";
    private static final int AT_ONCE = 20;

    private final Progress messages = new Progress("the messages");

    @Override
    public List<Worker> workers() {
        return List.of(this::publish, PubSub::listen);
    }

    private void publish(ClusterClient client) throws IOException {
        int port = client.anyPort();
        for (int i = 0; i < AT_ONCE; i++) {
            client.askNode(port, "PUBLISH", CHANNEL, port + " " + messages.next());
        }
    }

    /** Subscribes at a node, and reads what comes during some requests. */
    private static void listen(ClusterClient client) throws IOException {
        try (Connection subscriber = Connection.raw(client.anyPort())) {
            subscriber.request("SUBSCRIBE", CHANNEL).frame();
            Map<String, Long> latest = new HashMap<>();
            for (int i = 0; i < AT_ONCE; i++) {
                subscriber.request("PING");
                for (List<Frame> message = next(subscriber); message.size() == 3; message = next(subscriber)) {
                    String[] words = message.getLast().text().split(" ");
                    Long before = latest.put(words[0], Long.parseLong(words[1]));
                    assertThat(before == null || before < Long.parseLong(words[1])).as("%s after %d", words[1], before).isTrue();
                }
            }
        } catch (UncheckedIOException failure) {
            throw failure.getCause();
        }
    }

    /** The next message with its kind and its channel; less for the reply to PING, or an error. */
    private static List<Frame> next(Connection subscriber) {
        return subscriber.frame() instanceof Frame.Array array ? array.items() : List.of();
    }

    @Override
    public void check(ClusterClient client) throws IOException {
        List<Connection> subscribers = new ArrayList<>();
        try {
            for (int port : client.ports()) {
                Connection subscriber = Connection.raw(port);
                subscribers.add(subscriber);
                assertThat(subscriber.request("SUBSCRIBE", END).frame().isError()).isFalse();
            }
            for (int port : client.ports()) {
                assertThat(client.askNode(port, "PUBLISH", END, Integer.toString(port)).text()).isEqualTo("1");
                for (Connection subscriber : subscribers) {
                    assertThat(next(subscriber).getLast().text()).isEqualTo(Integer.toString(port));
                }
            }
        } finally {
            subscribers.forEach(Connection::close);
        }
    }
}
