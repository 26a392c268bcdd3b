package io.granary.node.shards;

import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.network.NodeConnection;
import io.granary.node.network.NodeConnector;
import java.io.IOException;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;

/** The connections through which this node asks others to search. They are used again, because a new one has to log in first. */
public final class ShardConnections implements AutoCloseable {

    /** So many connections to each node wait for the next search. */
    private static final int IDLE_MAX = 16;

    private final NodeConnector connector;
    private final Map<NodeId, Deque<NodeConnection>> idle = new ConcurrentHashMap<>();
    private volatile boolean closed;

    public ShardConnections(NodeConnector connector) {
        this.connector = connector;
    }

    /** Takes an open connection, or begins one. A node that hangs must not delay the requests to the others. */
    NodeConnection take(NodeView node) throws IOException {
        if (closed) {
            throw new IOException("this node stops");
        }
        Deque<NodeConnection> waiting = idle.computeIfAbsent(node.id(), _ -> new ConcurrentLinkedDeque<>());
        NodeConnection known = waiting.pollLast();
        while (known != null && !known.isOpen()) {
            known.close();
            known = waiting.pollLast();
        }
        return known == null ? connector.begin(node) : known;
    }

    /** Gives a connection back whose last request was answered. */
    void give(NodeView node, NodeConnection connection) {
        Deque<NodeConnection> waiting = idle.computeIfAbsent(node.id(), _ -> new ConcurrentLinkedDeque<>());
        if (closed || waiting.size() >= IDLE_MAX) {
            connection.close();
        } else {
            // the guard of the last search would keep its request in the heap
            connection.guard(_ -> { });
            waiting.addLast(connection);
        }
    }

    boolean isClosed() {
        return closed;
    }

    @Override
    public void close() {
        closed = true;
        idle.values().forEach(waiting -> waiting.forEach(NodeConnection::close));
    }
}
