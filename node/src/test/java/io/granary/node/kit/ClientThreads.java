package io.granary.node.kit;

import java.util.ArrayList;
import java.util.List;

/** The threads of a background workload. Each must end soon after {@link #isStopped} becomes true. */
public abstract class ClientThreads implements AutoCloseable {
    private static final int JOIN_MS = 60_000;

    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean stopped;

    protected final Thread startThread(String name, Runnable client) {
        threads.add(Thread.ofPlatform().daemon().name(name).start(client));
        return threads.getLast();
    }

    protected final boolean isStopped() {
        return stopped;
    }

    /** Stops the clients, and waits for their last requests. */
    public final void stop() {
        stopped = true;
        try {
            for (Thread thread : threads) {
                thread.join(JOIN_MS);
                if (thread.isAlive()) {
                    throw new AssertionError("the client '" + thread.getName() + "' does not stop");
                }
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public final void close() {
        stop();
    }
}
