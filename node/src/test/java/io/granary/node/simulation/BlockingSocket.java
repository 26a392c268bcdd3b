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

/** A {@link java.net.Socket} on the simulated network. Of its options, only the timeout has an effect. */
final class BlockingSocket extends SocketImpl {

    private TcpSocket socket;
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
        address = ((InetSocketAddress) target).getAddress();
        port = ((InetSocketAddress) target).getPort();
        socket.connect(port);
        localport = socket.port;
        await(SelectionKey.OP_CONNECT, connectMs);
        socket.finishConnect();
    }

    private void await(int operation, int mostMs) throws IOException {
        if (!socket.signal.await(() -> (socket.readyOperations() & operation) != 0, mostMs)) {
            throw Thread.currentThread().isInterrupted() ? new SocketException("Closed by interrupt")
                    : new SocketTimeoutException(operation == SelectionKey.OP_CONNECT ? "Connect timed out" : "Read timed out");
        }
        if (socket.closed) {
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
        socket.close();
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
    protected void bind(InetAddress host, int wanted) throws IOException {
        if (wanted != 0) {
            throw unsupported();
        }
    }

    @Override
    protected void listen(int backlog) throws IOException {
        throw unsupported();
    }

    @Override
    protected void accept(SocketImpl connection) throws IOException {
        throw unsupported();
    }

    @Override
    protected void sendUrgentData(int data) throws IOException {
        throw unsupported();
    }

    private static SocketException unsupported() {
        return new SocketException("a blocking socket of the simulated network can only be an ordinary client");
    }
}
