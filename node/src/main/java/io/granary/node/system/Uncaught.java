package io.granary.node.system;

/** Passes on the exceptions that a future has caught and that no caller will read. */
public final class Uncaught {

    private Uncaught() {}

    /** Reports a fault as if it had ended the current thread. Each thread of a node has a handler for that. The thread goes on. */
    public static void report(Throwable fault) {
        Thread thread = Thread.currentThread();
        thread.getUncaughtExceptionHandler().uncaughtException(thread, fault);
    }
}
