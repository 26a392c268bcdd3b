package io.granary.node.log;

import org.jspecify.annotations.Nullable;

/** What a {@link NodeLog} gives its messages to. The defaults are those of a sink without levels. */
interface LogSink {

    /** Drops all messages. */
    LogSink SILENT = (_, _, _) -> { };

    /** Whether messages of this level are written. */
    default boolean takes(LogLevel level) {
        return false;
    }

    /** Writes messages from this value of {@code loglevel} on. */
    default void threshold(String loglevel) {}

    /** Shows in every line what the node is: M for a primary, S for a replica. */
    default void role(char role) {}

    /** Writes a message if its level is taken; {@code cause} may be null. */
    void write(LogLevel level, String message, @Nullable Throwable cause);
}
