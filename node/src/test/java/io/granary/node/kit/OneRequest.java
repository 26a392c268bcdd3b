package io.granary.node.kit;

import io.granary.node.embedded.EmbeddedNode;
import io.granary.resp.CliText;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.UncheckedIOException;

/** Sends one request on a connection of its own. */
public final class OneRequest {

    private OneRequest() {}

    public static Frame reply(int port, String... words) {
        try (Connection client = Connection.raw(port)) {
            return client.ask(words);
        }
    }

    /** The text of the reply, which may be an error. */
    public static String ask(int port, String... words) {
        return reply(port, words).text();
    }

    public static String ask(EmbeddedNode node, String... words) {
        return ask(node.port(), words);
    }

    /** As {@link #ask}, but returns an empty text if the node does not answer. */
    public static String tryAsk(int port, String... words) {
        try (Connection client = Connection.to(port)) {
            return client.ask(words).text();
        } catch (IOException | UncheckedIOException _) {
            return "";
        }
    }

    /** The reply as redis-cli would print it. */
    public static String cli(int port, String... words) {
        return CliText.of(reply(port, words));
    }

    public static String cli(EmbeddedNode node, String... words) {
        return cli(node.port(), words);
    }
}
