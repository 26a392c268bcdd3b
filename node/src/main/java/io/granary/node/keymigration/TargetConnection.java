package io.granary.node.keymigration;

import io.granary.node.network.SourceAddress;
import io.granary.node.tls.NodeTls;
import io.granary.node.tls.TlsStream;
import io.granary.resp.RequestEncoder;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import org.jspecify.annotations.Nullable;

/**
 * A connection to the server that receives the keys. Each single step has a timeout. Only one thread uses it at a time, and an
 * interrupt ends that thread's wait.
 *
 * <p>The thread owns the socket, unlike with a connection on an event loop. An event loop that stalls would still send its queued values
 * after MIGRATE has given up, and they could replace newer ones at the target.
 */
final class TargetConnection implements AutoCloseable {

    /** No database is known to be selected. */
    static final int NO_DATABASE = -1;

    private static final int LINE_BYTES_MAX = 1024;
    private static final int IN_BYTES = 4 * 1024;
    private static final int OUT_BYTES = 64 * 1024;

    private final SocketChannel channel;
    private final Selector selector;
    private final SelectionKey key;
    private final Wire wire = new Wire();
    private final ByteBuffer in = ByteBuffer.allocateDirect(IN_BYTES).limit(0);
    private final ByteBuffer out = ByteBuffer.allocateDirect(OUT_BYTES);
    private final MemorySegment outBytes = MemorySegment.ofBuffer(out);
    /** What encrypts the bytes, or null. */
    private @Nullable TlsStream encryption;
    private int database = NO_DATABASE;
    private @Nullable String nodeId;

    private TargetConnection(SocketChannel channel, Selector selector) throws IOException {
        this.channel = channel;
        this.selector = selector;
        channel.configureBlocking(false);
        channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
        key = channel.register(selector, 0);
    }

    /** Connects, taking at most {@code timeoutMs} for each step once the name has become an address. */
    static TargetConnection open(String host, int port, SourceAddress source, NodeTls tls, long timeoutMs)
            throws TransferException {
        TargetConnection connection = null;
        try {
            connection = new TargetConnection(SocketChannel.open(), Selector.open());
            connection.connect(new InetSocketAddress(host, port), source, timeoutMs);
            if (tls.forCluster()) {
                connection.encryption = tls.dial(connection.wire, timeoutMs);
            }
            return connection;
        } catch (IOException | IllegalArgumentException e) {
            if (connection != null) {
                connection.close();
            }
            throw TransferException.connecting();
        }
    }

    private void connect(InetSocketAddress address, SourceAddress source, long timeoutMs) throws IOException {
        InetSocketAddress from = address.isUnresolved() ? null : source.towards(address.getAddress());
        if (from != null) {
            channel.bind(from);
        }
        if (!channel.connect(address)) {
            if (!await(SelectionKey.OP_CONNECT, timeoutMs)) {
                throw new IOException("no answer");
            }
            channel.finishConnect();
        }
    }

    /** The end of the connection discards the bytes that have not left. After a partition, they could arrive minutes later. */
    void discardAtClose() throws TransferException {
        try {
            channel.setOption(StandardSocketOptions.SO_LINGER, 0);
        } catch (IOException _) {
            throw TransferException.writing(false);
        }
    }

    /** Waits until the socket is ready. Returns false after the timeout. */
    private boolean await(int operation, long timeoutMs) throws IOException {
        key.interestOps(operation);
        int ready = selector.select(timeoutMs);
        selector.selectedKeys().clear();
        if (Thread.currentThread().isInterrupted()) {
            throw new IOException("the server ends");
        }
        return ready > 0;
    }

    /** Buffers bytes, and sends some if the buffer is full. */
    void write(MemorySegment bytes, long timeoutMs) throws TransferException {
        for (long at = 0; at < bytes.byteSize();) {
            if (!out.hasRemaining()) {
                flush(timeoutMs);
            }
            int length = (int) Math.min(out.remaining(), bytes.byteSize() - at);
            MemorySegment.copy(bytes, at, outBytes, out.position(), length);
            out.position(out.position() + length);
            at += length;
        }
    }

    /** Sends the bytes that are still in the buffer. */
    void flush(long timeoutMs) throws TransferException {
        out.flip();
        try {
            if (encryption == null) {
                wire.write(out, timeoutMs);
            } else {
                encryption.write(out, timeoutMs);
            }
        } catch (IOException e) {
            throw TransferException.writing(e instanceof SocketTimeoutException);
        } finally {
            out.clear();
        }
    }

    /** What lies below the encryption. */
    private final class Wire implements TlsStream.Wire {

        @Override
        public int read(ByteBuffer bytes, long timeoutMs) throws IOException {
            int read = channel.read(bytes);
            while (read == 0) {
                if (!await(SelectionKey.OP_READ, timeoutMs)) {
                    throw new SocketTimeoutException();
                }
                read = channel.read(bytes);
            }
            return read;
        }

        @Override
        public void write(ByteBuffer bytes, long timeoutMs) throws IOException {
            while (bytes.hasRemaining()) {
                if (channel.write(bytes) == 0 && !await(SelectionKey.OP_WRITE, timeoutMs)) {
                    throw new SocketTimeoutException();
                }
            }
        }
    }

    /** The next line of an answer, without its end. */
    String readLine(long timeoutMs) throws TransferException {
        StringBuilder line = new StringBuilder();
        try {
            while (true) {
                while (in.hasRemaining()) {
                    char next = (char) (in.get() & 0xFF);
                    if (next == '\n') {
                        return line.toString().stripTrailing();
                    }
                    line.append(next);
                }
                if (line.length() > LINE_BYTES_MAX) {
                    throw TransferException.reading(false);
                }
                fill(timeoutMs);
            }
        } catch (IOException e) {
            throw TransferException.reading(e instanceof SocketTimeoutException);
        }
    }

    private void fill(long timeoutMs) throws IOException {
        in.clear();
        try {
            int read = encryption == null ? wire.read(in, timeoutMs) : encryption.read(in, timeoutMs);
            if (read < 0) {
                throw new IOException("closed by the target");
            }
        } finally {
            in.flip();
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
            selector.close();
            channel.close();
        } catch (IOException e) {
            // the connection is closed in any case
        }
    }
}
