package io.granary.node.client;

import io.granary.resp.ReplyWriter;
import org.jspecify.annotations.Nullable;

/** A command that has blocked its client and is answered later. */
@FunctionalInterface
public interface BlockedCommand {

    /** The error for a client that CLIENT UNBLOCK has released. */
    String UNBLOCKED = "UNBLOCKED client unblocked via CLIENT UNBLOCK";

    /** Writes the reply for a timeout, or for CLIENT UNBLOCK. Called on the client's event loop. */
    void timedOut(ReplyWriter reply);

    /**
     * The command has been answered. If the client wants no replies, nothing was written. Called on the client's event loop, but not if
     * the connection is closed.
     *
     * @param error the text of the error, if the client got one that ended the wait
     */
    default void answered(@Nullable String error) {}

    /** The connection is closed before the command was answered. Called on the client's event loop. */
    default void abandoned() {}

    /**
     * Whether the client stops waiting when it closes its side of the connection. This is so for the commands that also block a
     * client of redis-server. The others have replied there before the server notices.
     */
    default boolean endsWithInput() {
        return false;
    }

    /**
     * The client is no longer blocked, for whatever reason. Called once, from any thread. A later answer is dropped without this method.
     */
    default void ended() {}

    /**
     * Ends the wait without an answer, because the client continues at another node, which runs the command again. Returns the
     * request; null if the client has to stay until the command is answered. On the client's event loop.
     */
    default byte @Nullable [] withdraw() {
        return null;
    }
}
