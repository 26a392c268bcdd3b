package io.granary.node.features.undo;

import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.network.NodeConnection;
import io.granary.node.network.NodeConnector;
import io.granary.resp.Frame;
import io.granary.resp.RequestWriter;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Stores flushed keys at the nodes that own their slots now. For one thread. */
public final class MovedKeys implements AutoCloseable {

    static final int REQUESTS_MAX = 50;

    private static final int TIMEOUT_MS = 5000;
    private static final int CHUNK_BYTES = 64 << 10;
    private static final int NO_DATABASE = -1;

    private final NodeConnector nodes;
    private final Map<NodeId, NodeConnection> connections = new HashMap<>();
    /** The database that each connection has selected. */
    private final Map<NodeId, Integer> selected = new HashMap<>();
    /** Bytes of requests that are sent together. A large value needs several chunks, so it never lies in the heap as a whole. */
    private final byte[] chunk = new byte[CHUNK_BYTES];
    private int filled;

    public MovedKeys(NodeConnector nodes) {
        this.nodes = nodes;
    }

    /**
     * Sends some requests at once. Returns their replies. After an exception, the owner may have run some.
     *
     * @param database as clients know it
     * @param requests the arguments of at most {@link #REQUESTS_MAX} requests
     */
    List<Frame> send(NodeView owner, int database, List<List<MemorySegment>> requests) throws IOException {
        NodeConnection target = connection(owner);
        try {
            if (selected.getOrDefault(owner.id(), NO_DATABASE) != database) {
                target.order(TIMEOUT_MS, "SELECT", Integer.toString(database));
                selected.put(owner.id(), database);
            }
            RequestWriter<IOException> writer = new RequestWriter<>(bytes -> write(target, bytes));
            for (List<MemorySegment> request : requests) {
                writer.begin(request.size());
                for (MemorySegment argument : request) {
                    writer.argument(argument);
                }
            }
            flush(target);
            List<Frame> replies = new ArrayList<>();
            for (int i = 0; i < requests.size(); i++) {
                Frame reply = target.poll(TIMEOUT_MS);
                if (reply == null) {
                    throw new IOException("no reply in time");
                }
                replies.add(reply);
            }
            return replies;
        } catch (IOException failure) {
            // the next request must not get a late reply
            close();
            throw failure;
        }
    }

    private NodeConnection connection(NodeView owner) throws IOException {
        NodeConnection open = connections.get(owner.id());
        if (open != null && open.isOpen()) {
            return open;
        }
        if (open != null) {
            close();
        }
        NodeConnection target = nodes.open(owner, REQUESTS_MAX);
        connections.put(owner.id(), target);
        return target;
    }

    private void write(NodeConnection target, MemorySegment bytes) throws IOException {
        for (long at = 0; at < bytes.byteSize();) {
            int length = (int) Math.min(chunk.length - filled, bytes.byteSize() - at);
            MemorySegment.copy(bytes, ValueLayout.JAVA_BYTE, at, chunk, filled, length);
            filled += length;
            at += length;
            if (filled == chunk.length) {
                flush(target);
            }
        }
    }

    private void flush(NodeConnection target) throws IOException {
        target.send(Unpooled.copiedBuffer(chunk, 0, filled), TIMEOUT_MS);
        filled = 0;
    }

    @Override
    public void close() {
        connections.values().forEach(NodeConnection::close);
        connections.clear();
        selected.clear();
        filled = 0;
    }
}
