package io.granary.tools.client;

import io.granary.node.embedded.EmbeddedNode;
import java.io.IOException;

/** Sends one command through the client of the CLI, on a connection of its own. An error is an {@link ErrorReply}. */
public final class OneCall {

    private static final int TIMEOUT_MS = 30_000;

    private OneCall() {}

    /** Returns the text of the reply. */
    public static String tell(int port, Object... words) throws IOException {
        try (Connection connection = Connection.open(Address.local(port), TIMEOUT_MS)) {
            return connection.text(words);
        }
    }

    public static String tell(EmbeddedNode node, Object... words) throws IOException {
        return tell(node.port(), words);
    }
}
