package io.granary.node.system;

import io.netty.handler.codec.CodecException;
import java.io.IOException;
import java.nio.channels.NotYetConnectedException;
import java.util.concurrent.RejectedExecutionException;

/**
 * Passes on the faults that a future or Netty would keep to itself. They go to the handler of the current thread, as if they had ended the
 * thread. Each thread of a node has such a handler.
 */
public final class Uncaught {

    private Uncaught() {}

    /** Reports a fault, and returns. A refused task is no fault: event loops refuse tasks when the node stops. */
    public static void report(Throwable fault) {
        if (!(fault instanceof RejectedExecutionException)) {
            Thread thread = Thread.currentThread();
            thread.getUncaughtExceptionHandler().uncaughtException(thread, fault);
        }
    }

    /**
     * Reports the failure of a connection if it is an unchecked exception of Java itself. The network and bad input cause other types: an
     * {@link IOException}, or the exception of a codec.
     *
     * <p>{@link NotYetConnectedException} is no bug either. If a handler closes one socket and opens another, the new one may get the same
     * number, and Netty then gives it the waiting event of the old one. That attempt to connect fails as any other.
     */
    public static void reportIfBug(Throwable failure) {
        Throwable inner = failure.getCause();
        Throwable cause = failure instanceof CodecException && inner != null ? inner : failure;
        boolean unchecked = (cause instanceof RuntimeException && !(cause instanceof NotYetConnectedException)) || cause instanceof Error;
        if (unchecked && cause.getClass().getName().startsWith("java.") && !(cause.getCause() instanceof IOException)) {
            report(cause);
        }
    }

    /** A task that reports its fault, for a future that no caller reads. */
    public static Runnable reporting(Runnable task) {
        return () -> {
            try {
                task.run();
            } catch (RuntimeException | Error fault) {
                report(fault);
            }
        };
    }
}
