package io.granary.node.network;

import io.granary.node.tls.NodeTls;
import io.granary.node.tls.TlsStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import org.jspecify.annotations.Nullable;

/**
 * A client whose thread owns the socket, so that no byte is sent after a call has failed. Each wait has a timeout, also that of a write,
 * and fails with a {@link SocketTimeoutException}. Only one thread uses the client at a time, and an interrupt ends that thread's wait.
 */
public final class SocketClient extends BlockingClient {

    private final SocketChannel channel;
    private final Selector selector;
    private final Wire wire = new Wire();
    private @Nullable TlsStream encryption;
    private long timeoutMs;

    private SocketClient(ByteBuffer received, ByteBuffer queued, long timeoutMs) throws IOException {
        super(received, queued);
        this.timeoutMs = timeoutMs;
        selector = Selector.open();
        try {
            channel = SocketChannel.open();
        } catch (IOException noSocket) {
            selector.close();
            throw noSocket;
        }
    }

    /** As {@link #open(InetSocketAddress, InetSocketAddress, NodeTls, long, ByteBuffer, ByteBuffer)}, for a client with small requests. */
    public static SocketClient open(InetSocketAddress address, @Nullable NodeTls tls, long timeoutMs) throws IOException {
        return open(address, null, tls, timeoutMs, ByteBuffer.allocate(8 * 1024), ByteBuffer.allocate(1024));
    }

    /**
     * Connects to a server.
     *
     * @param from the source address; null if the system chooses it
     * @param tls null for a plain connection
     */
    public static SocketClient open(InetSocketAddress address, @Nullable InetSocketAddress from, @Nullable NodeTls tls, long timeoutMs,
            ByteBuffer received, ByteBuffer queued) throws IOException {
        SocketClient client = new SocketClient(received, queued, timeoutMs);
        try {
            client.connect(address, from);
            if (tls != null) {
                client.encryption = tls.dial(client.wire, timeoutMs);
            }
            return client;
        } catch (IOException | RuntimeException failure) {
            client.close();
            throw failure;
        }
    }

    private void connect(InetSocketAddress address, @Nullable InetSocketAddress from) throws IOException {
        channel.configureBlocking(false);
        channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
        if (from != null) {
            channel.bind(from);
        }
        if (!channel.connect(address)) {
            await(SelectionKey.OP_CONNECT, timeoutMs);
            channel.finishConnect();
        }
    }

    /** Sets the timeout of the following waits. */
    public void timeoutMs(long next) {
        timeoutMs = next;
    }

    /** Makes {@link #close} discard the bytes that have not left. After a partition, they could arrive minutes later. */
    public void discardAtClose() throws IOException {
        channel.setOption(StandardSocketOptions.SO_LINGER, 0);
    }

    @Override
    protected void transmit(ByteBuffer bytes) throws IOException {
        if (encryption == null) {
            wire.write(bytes, timeoutMs);
        } else {
            encryption.write(bytes, timeoutMs);
        }
    }

    @Override
    protected void fill(ByteBuffer into) throws IOException {
        if ((encryption == null ? wire.read(into, timeoutMs) : encryption.read(into, timeoutMs)) < 0) {
            throw new EOFException("the node has closed the connection");
        }
    }

    private void await(int operation, long mostMs) throws IOException {
        channel.register(selector, operation);
        int ready = selector.select(mostMs);
        selector.selectedKeys().clear();
        if (Thread.currentThread().isInterrupted()) {
            throw new InterruptedIOException("interrupted");
        }
        if (ready == 0) {
            throw new SocketTimeoutException("no answer within " + mostMs + " ms");
        }
    }

    /** The socket below the encryption. */
    private final class Wire implements TlsStream.Wire {

        @Override
        public int read(ByteBuffer bytes, long mostMs) throws IOException {
            int read = channel.read(bytes);
            while (read == 0) {
                await(SelectionKey.OP_READ, mostMs);
                read = channel.read(bytes);
            }
            return read;
        }

        @Override
        public void write(ByteBuffer bytes, long mostMs) throws IOException {
            while (bytes.hasRemaining()) {
                if (channel.write(bytes) == 0) {
                    await(SelectionKey.OP_WRITE, mostMs);
                }
            }
        }
    }

    @Override
    public boolean isOpen() {
        return channel.isOpen();
    }

    @Override
    public void close() throws IOException {
        try (channel) {
            selector.close();
        }
    }
}
