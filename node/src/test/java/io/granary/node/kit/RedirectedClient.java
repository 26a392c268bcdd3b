package io.granary.node.kit;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * A cluster client that follows redirects, and tries another node after an error. It never repeats a request that may already have
 * run, and waits for a reply without a limit. Only one thread may use it, but another thread may close it.
 */
public final class RedirectedClient implements AutoCloseable {

    private static final long PAUSE_NANOS = 10_000_000;

    private final EmbeddedCluster cluster;
    private volatile @Nullable Connection connection;
    private volatile boolean closed;

    public RedirectedClient(EmbeddedCluster cluster) {
        this.cluster = cluster;
    }

    public boolean isClosed() {
        return closed;
    }

    /** The reply of the node that owns the key; null if the client cannot know whether the request has run and its changes last. */
    public @Nullable Frame ask(String... request) {
        while (!closed) {
            try {
                Frame reply = connected().request(request).frame();
                if (!reply.isError()) {
                    return reply;
                } else if (reply.text().startsWith("UNCONFIRMED")) {
                    return null;
                }
                follow(reply.text());
            } catch (UncheckedIOException _) {
                disconnect();
                return null;
            }
        }
        return null;
    }

    private Connection connected() {
        Connection current = connection;
        while (current == null) {
            List<EmbeddedNode> running = cluster.nodes().stream().filter(EmbeddedNode::isRunning).toList();
            if (running.isEmpty()) {
                throw new UncheckedIOException(new IOException("no node is running"));
            }
            connect(running.get(ThreadLocalRandom.current().nextInt(running.size())).port());
            current = connection;
        }
        return current;
    }

    private void connect(int port) {
        disconnect();
        try {
            connection = Connection.raw(port).timeoutMs(0);
        } catch (UncheckedIOException _) {
            LockSupport.parkNanos(PAUSE_NANOS);
        }
    }

    /** Selects the next node after an error. The request has not run. */
    private void follow(String error) {
        if (error.startsWith("MOVED ") || error.startsWith("ASK ")) {
            connect(Integer.parseInt(error.substring(error.lastIndexOf(':') + 1)));
        } else {
            LockSupport.parkNanos(PAUSE_NANOS);
            disconnect();
        }
    }

    private void disconnect() {
        Connection former = connection;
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
