package io.granary.node.waiting;

import io.granary.node.conformance.Wire;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.resp.Frame;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A cluster client that repeats one request, each time with the next argument. It follows redirects, and tries another node after an
 * error. It never repeats a request that may already have run.
 */
final class QueueWorker implements AutoCloseable {

    private static final long PAUSE_NANOS = 10_000_000;

    private final EmbeddedCluster cluster;
    private volatile @Nullable Wire connection;
    private volatile boolean closed;

    QueueWorker(EmbeddedCluster cluster) {
        this.cluster = cluster;
    }

    /** Takes elements from a queue, and passes each one to {@code told}, until this client is closed. */
    void take(String queue, Consumer<String> told) {
        while (!closed) {
            Frame reply = ask("BLPOP", queue, "0");
            if (reply != null) {
                told.accept(reply.items().getLast().text());
            }
        }
    }

    /** Adds an element to a queue. Returns whether the node has acknowledged it. */
    boolean add(String queue, String element) {
        return ask("RPUSH", queue, element) != null;
    }

    /** The reply of the node that owns the key; null if the client cannot know whether the request has run. */
    private @Nullable Frame ask(String... request) {
        while (!closed) {
            try {
                Frame reply = connected().request(request).frame();
                if (!reply.isError()) {
                    return reply;
                }
                follow(reply.text());
            } catch (UncheckedIOException _) {
                disconnect();
                return null;
            }
        }
        return null;
    }

    private Wire connected() {
        while (connection == null) {
            List<EmbeddedNode> running = cluster.nodes().stream().filter(EmbeddedNode::isRunning).toList();
            connect(running.get(ThreadLocalRandom.current().nextInt(running.size())).port());
        }
        return connection;
    }

    private void connect(int port) {
        disconnect();
        try {
            connection = Wire.patient(port);
        } catch (UncheckedIOException _) {
            LockSupport.parkNanos(PAUSE_NANOS);
        }
    }

    /** Selects the next node after an error. The request has not run. */
    private void follow(String error) {
        if (error.startsWith("MOVED ") || error.startsWith("ASK ")) {
            connect(Integer.parseInt(error.substring(error.lastIndexOf(':') + 1)));
        } else if (!closed) {
            LockSupport.parkNanos(PAUSE_NANOS);
            disconnect();
        }
    }

    private void disconnect() {
        Wire former = connection;
        connection = null;
        if (former != null) {
            former.close();
        }
    }

    @Override
    public void close() {
        closed = true;
        disconnect();
    }
}
