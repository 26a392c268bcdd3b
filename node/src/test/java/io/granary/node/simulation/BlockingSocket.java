package io.granary.node.simulation;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.SocketException;
import java.net.SocketImpl;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;

/** A {@link java.net.Socket} or {@link java.net.ServerSocket} on the simulated network. Of its options, only the timeout has an effect. */
final class BlockingSocket extends SocketImpl {

    private TcpSocket socket;
    /** Null unless this socket listens. */
    private TcpListener listener;
    private int timeoutMs;

    @Override
    protected void create(boolean stream) {
        socket = Simulation.current().newSocket();
    }

    @Override
    protected void connect(String host, int to) throws IOException {
        connect(new InetSocketAddress(host, to), 0);
    }

    @Override
    protected void connect(InetAddress host, int to) throws IOException {
        connect(new InetSocketAddress(host, to), 0);
    }

    @Override
    protected void connect(SocketAddress target, int connectMs) throws IOException {
        if (localport != 0) {
            throw unsupported("a client with a port of its choice");
        }
        address = ((InetSocketAddress) target).getAddress();
        port = ((InetSocketAddress) target).getPort();
        socket.connect(port);
        localport = socket.port;
        await(SelectionKey.OP_CONNECT, connectMs);
        socket.finishConnect();
    }

    private Endpoint endpoint() {
        return listener == null ? socket : listener;
    }

    private void await(int operation, int mostMs) throws IOException {
        Endpoint endpoint = endpoint();
        if (!endpoint.signal.await(() -> endpoint.closed || (endpoint.readyOperations() & operation) != 0, mostMs)) {
            throw Thread.currentThread().isInterrupted() ? new SocketException("Closed by interrupt")
                    : new SocketTimeoutException(operation == SelectionKey.OP_CONNECT ? "Connect timed out" : "Read timed out");
        }
        if (endpoint.closed) {
            throw new SocketException("Socket closed");
        }
    }

    @Override
    protected InputStream getInputStream() {
        return new InputStream() {
            @Override
            public int read() throws IOException {
                byte[] one = new byte[1];
                return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
            }

            @Override
            public int read(byte[] into, int from, int length) throws IOException {
                if (length == 0) {
                    return 0;
                }
                await(SelectionKey.OP_READ, timeoutMs);
                return socket.read(ByteBuffer.wrap(into, from, length));
            }
        };
    }

    @Override
    protected OutputStream getOutputStream() {
        return new OutputStream() {
            @Override
            public void write(int one) throws IOException {
                write(new byte[] {(byte) one}, 0, 1);
            }

            @Override
            public void write(byte[] bytes, int from, int length) throws IOException {
                ByteBuffer rest = ByteBuffer.wrap(bytes, from, length);
                while (rest.hasRemaining()) {
                    await(SelectionKey.OP_WRITE, 0);
                    socket.write(rest);
                }
            }
        };
    }

    @Override
    protected int available() {
        return socket.available();
    }

    @Override
    protected void shutdownOutput() {
        socket.shutDownOutput();
    }

    @Override
    protected void close() {
        endpoint().close();
    }

    @Override
    public void setOption(int option, Object value) {
        if (option == SO_TIMEOUT) {
            timeoutMs = (Integer) value;
        }
    }

    @Override
    public Object getOption(int option) throws SocketException {
        return switch (option) {
            case SO_TIMEOUT -> timeoutMs;
            case SO_BINDADDR -> InetAddress.getLoopbackAddress();
            default -> throw new SocketException("the simulated network has no option " + option);
        };
    }

    @Override
    protected void bind(InetAddress host, int wanted) {
        localport = wanted;
    }

    @Override
    protected void listen(int backlog) throws IOException {
        socket.close();
        listener = new TcpListener(socket.network, socket.host);
        listener.bind(localport);
        address = InetAddress.getLoopbackAddress();
        localport = listener.port;
    }

    @Override
    protected void accept(SocketImpl connection) throws IOException {
        await(SelectionKey.OP_ACCEPT, timeoutMs);
        BlockingSocket accepted = (BlockingSocket) connection;
        accepted.socket = listener.accept();
        accepted.address = address;
        accepted.localport = localport;
        accepted.port = accepted.socket.remotePort();
    }

    @Override
    protected void sendUrgentData(int data) throws IOException {
        throw unsupported("urgent data");
    }

    private static SocketException unsupported(String what) {
        return new SocketException("the simulated network does not have " + what);
    }
}
