package io.granary.node.log;

import org.jspecify.annotations.Nullable;

/**
 * Prints the internal faults of an embedded node on the standard error, and drops all other messages. The program around the node has its
 * own logging. But after a fatal fault, the clients of the node wait in vain, and nothing else tells why.
 */
record FaultSink(String node) implements LogSink {

    @Override
    public void write(LogLevel level, String message, @Nullable Throwable cause) {
        if (cause != null) {
            System.err.println(node + ": " + message);
            cause.printStackTrace(System.err);
        }
    }
}
