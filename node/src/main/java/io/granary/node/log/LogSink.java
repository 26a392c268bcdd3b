package io.granary.node.log;

import org.jspecify.annotations.Nullable;

/** What a {@link NodeLog} gives its messages to. */
interface LogSink {

    /** Drops all messages. */
    LogSink SILENT = new LogSink() {

        @Override
        public boolean takes(LogLevel level) {
            return false;
        }

        @Override
        public void threshold(String loglevel) {
            // There is nothing to choose from.
        }

        @Override
        public void role(char role) {
            // No line shows it.
        }

        @Override
        public void write(LogLevel level, String message, @Nullable Throwable cause) {
            // Dropped.
        }
    };

    /** Whether messages of this level are written. */
    boolean takes(LogLevel level);

    /** Writes messages from this value of {@code loglevel} on. */
    void threshold(String loglevel);

    /** Shows in every line what the node is: M for a primary, S for a replica. */
    void role(char role);

    /** Writes a message if its level is taken; {@code cause} may be null. */
    void write(LogLevel level, String message, @Nullable Throwable cause);
}
