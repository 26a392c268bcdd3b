package io.granary.node.replication;

import io.granary.node.network.BlockingClient;
import io.granary.node.network.Login;
import io.granary.node.replication.Handshake.Introduction;
import io.granary.node.replication.Handshake.Step;
import io.granary.node.replication.Handshake.Wish;
import java.io.IOException;

/** Performs the {@link Handshake} for a reader of the replication log that serves no clients: a backup, or a node that follows a server. */
public final class BlockingSync {

    /** The port that INFO of the primary shows. With a real one, Sentinel, clients and followers would mistake the reader for a replica. */
    private static final int NO_PORT = 0;

    private BlockingSync() {}

    /** The primary has refused the handshake. The message is the one that a replica would log. */
    public static final class RefusedException extends IOException {

        private static final long serialVersionUID = 1L;

        private final String reply;

        private RefusedException(String reason, String reply) {
            super(reason);
            this.reply = reply;
        }

        /** The line that the primary has sent. */
        public String reply() {
            return reply;
        }
    }

    /**
     * Asks for the replication log. A primary that is busy with a snapshot sends a newline each second, so the timeout of the connection
     * does not limit the wait.
     *
     * @return a {@link Step.FullSync}, or a {@link Step.Continue} if the wish names a history
     */
    public static Step perform(BlockingClient primary, Login login, Wish wish) throws IOException {
        Handshake handshake = new Handshake(new Introduction(login, NO_PORT, ""), wish);
        primary.sendEncoded(handshake.opening());
        while (true) {
            String line = primary.line();
            Step step = handshake.answered(line);
            switch (step) {
                case Step.Send(byte[] requests) -> primary.sendEncoded(requests);
                case Step.Wait _ -> { }
                case Step.Retry(String reason) -> throw new RefusedException(reason, line);
                case Step.Refuse(String reason) -> throw new RefusedException(reason, line);
                case Step.FullSync _, Step.Continue _ -> {
                    return step;
                }
            }
        }
    }
}
