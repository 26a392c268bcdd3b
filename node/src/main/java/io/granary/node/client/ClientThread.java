package io.granary.node.client;

import io.netty.util.concurrent.FastThreadLocalThread;
import java.util.ArrayDeque;
import java.util.Queue;

/** The thread of an event loop that serves clients. It must not wait for one of them. */
public final class ClientThread extends FastThreadLocalThread {

    /** How many turns of the event loop began idle. Used only on this thread. */
    private long idleTurns;
    private final Queue<Runnable> beforeSleep = new ArrayDeque<>();

    public ClientThread(ThreadGroup group, Runnable task, String name, long stackBytes) {
        super(group, task, name, stackBytes);
    }

    /** Whether the code that asks runs on such a thread. */
    public static boolean isCurrent() {
        return Thread.currentThread() instanceof ClientThread;
    }

    /** The event loop of the current thread has nothing to do and goes to sleep. */
    public static void sleeps() {
        if (Thread.currentThread() instanceof ClientThread thread) {
            thread.idleTurns++;
            while (!thread.beforeSleep.isEmpty()) {
                thread.beforeSleep.remove().run();
            }
        }
    }

    /** The event loop of the current thread has found a single connection with something to read. */
    public static void servesOne() {
        if (Thread.currentThread() instanceof ClientThread thread) {
            thread.idleTurns++;
        }
    }

    /**
     * Runs an action once, before the event loop of the current thread next goes to sleep. The action must not give the event loop a
     * task, which would wait until something wakes the event loop up. Does nothing on any other thread.
     */
    public static void beforeSleep(Runnable action) {
        if (Thread.currentThread() instanceof ClientThread thread) {
            thread.beforeSleep.add(action);
        }
    }

    /**
     * How many turns of the current thread's event loop began idle: after a sleep, or with a single connection to serve. 0 on any
     * other thread.
     */
    public static long idleTurns() {
        return Thread.currentThread() instanceof ClientThread thread ? thread.idleTurns : 0;
    }
}
