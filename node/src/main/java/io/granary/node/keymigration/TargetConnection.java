package io.granary.node.keymigration;

import io.granary.node.network.SocketClient;
import io.granary.node.network.SourceAddress;
import io.granary.node.tls.NodeTls;
import io.granary.resp.RequestEncoder;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The state of a {@link SocketClient} of the server that receives the keys. Its failures become the errors of MIGRATE.
 *
 * <p>The thread owns the socket, unlike with a connection on an event loop. An event loop that stalls would still send its queued values
 * after MIGRATE has given up, and they could replace newer ones at the target.
 */
final class TargetConnection implements AutoCloseable {

    /** No database is known to be selected. */
    static final int NO_DATABASE = -1;

    private static final int IN_BYTES = 4 * 1024;
    private static final int OUT_BYTES = 64 * 1024;

    private final SocketClient client;
    private int database = NO_DATABASE;
    private @Nullable String nodeId;

    private TargetConnection(SocketClient client) {
        this.client = client;
    }

    /** Connects, taking at most {@code timeoutMs} for each step once the name has become an address. */
    static TargetConnection open(String host, int port, SourceAddress source, NodeTls tls, long timeoutMs)
            throws TransferException {
        try {
            InetSocketAddress address = new InetSocketAddress(host, port);
            InetSocketAddress from = address.isUnresolved() ? null : source.towards(address.getAddress());
            return new TargetConnection(SocketClient.open(address, from, tls.forCluster() ? tls : null, timeoutMs,
                    ByteBuffer.allocateDirect(IN_BYTES), ByteBuffer.allocateDirect(OUT_BYTES)));
        } catch (IOException | IllegalArgumentException _) {
            throw TransferException.connecting();
        }
    }

    /** See {@link SocketClient#discardAtClose}. */
    void discardAtClose() throws TransferException {
        try {
            client.discardAtClose();
        } catch (IOException _) {
            throw TransferException.writing(false);
        }
    }

    /** Buffers bytes, and sends some if the buffer is full. */
    void write(MemorySegment bytes, long timeoutMs) throws TransferException {
        client.timeoutMs(timeoutMs);
        try {
            client.write(bytes);
        } catch (IOException e) {
            throw TransferException.writing(e instanceof SocketTimeoutException);
        }
    }

    /** Sends the bytes that are still in the buffer. */
    void flush(long timeoutMs) throws TransferException {
        client.timeoutMs(timeoutMs);
        try {
            client.flush();
        } catch (IOException e) {
            throw TransferException.writing(e instanceof SocketTimeoutException);
        }
    }

    /** The next line of an answer, without its end. */
    String readLine(long timeoutMs) throws TransferException {
        client.timeoutMs(timeoutMs);
        try {
            return client.line();
        } catch (IOException e) {
            throw TransferException.reading(e instanceof SocketTimeoutException);
        }
    }

    /** The ID of the target in its cluster; empty if it tells none. Only the first call asks, and all answers must have been read then. */
    String nodeId(long timeoutMs) throws TransferException {
        if (nodeId == null) {
            write(MemorySegment.ofArray(RequestEncoder.encode("CLUSTER", "MYID")), timeoutMs);
            flush(timeoutMs);
            nodeId = readLine(timeoutMs).matches("\\$\\d+") ? readLine(timeoutMs) : "";
        }
        return nodeId;
    }

    /** The database that is selected on the target, as far as it is known. */
    int database() {
        return database;
    }

    void database(int selected) {
        database = selected;
    }

    @Override
    public void close() {
        try {
            client.close();
        } catch (IOException e) {
            // the connection is closed in any case
        }
    }
}
