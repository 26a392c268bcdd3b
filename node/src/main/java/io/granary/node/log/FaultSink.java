package io.granary.node.log;

import org.jspecify.annotations.Nullable;

/**
 * Prints the internal faults of an embedded node on the standard error, and drops all other messages. The program around the node has its
 * own logging. But after a fatal fault, the clients of the node wait in vain, and nothing else tells why.
 */
record FaultSink(String node) implements LogSink {

    @Override
    public boolean takes(LogLevel level) {
        return false;
    }

    @Override
    public void threshold(String loglevel) {
        // Faults are printed at every level.
    }

    @Override
    public void role(char role) {
        // No line shows it.
    }

    @Override
    public void write(LogLevel level, String message, @Nullable Throwable cause) {
        if (cause != null) {
            System.err.println(node + ": " + message);
            cause.printStackTrace(System.err);
        }
    }
}
