package io.granary.node.process;

import io.granary.node.config.Configuration;
import io.granary.node.log.NodeLog;

/** What a process runs: a node, or a test's stand-in. */
public interface Server {
    /**
     * Starts the server: opens its ports and loads its data. Returns when the server can serve clients.
     *
     * @param listening runs as soon as clients can connect; they may have to wait for the data then
     */
    void start(Runnable listening) throws StartFailure;

    /** As the other. */
    default void start() throws StartFailure {
        start(() -> { });
    }

    /** The number of commands on keys or channels since the start or CONFIG RESETSTAT. Monitoring sends none of them. */
    default long applicationCommands() {
        return 0;
    }

    /** Whether a script has run for longer than {@code busy-reply-threshold}. */
    default boolean hasBusyScript() {
        return false;
    }

    /** Prepares the shutdown and saves the data if that is wanted. Returns false if the server has to stay up. */
    boolean conclude(Shutdown.Wish wish);

    /**
     * Stops in order: accepts no further clients, finishes queued work, and closes sockets and files. It is not called after
     * {@link Shutdown#fail}; then the process exits as if it had crashed.
     */
    void stop();

    /** Creates the server of a process. */
    interface Factory {
        /**
         * Creates a server.
         *
         * @param shutdown receives requests to shut down from SHUTDOWN, and faults
         */
        Server create(Configuration configuration, NodeLog log, Shutdown shutdown) throws StartFailure;
    }
}
