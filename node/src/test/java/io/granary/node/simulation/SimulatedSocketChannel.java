package io.granary.node.simulation;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketOption;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SocketChannel;
import java.nio.channels.spi.SelectorProvider;
import java.util.Arrays;
import java.util.Set;

/** A connection of the simulated network as a channel that does not block. Its options have no effect. */
final class SimulatedSocketChannel extends SocketChannel implements SimulatedSelector.Selectable {

    private final TcpSocket socket;
    private final Socket view = new View();
    private boolean connected;
    private boolean inputShut;
    private boolean outputShut;

    /** What Netty asks the socket of a channel. */
    private final class View extends Socket {

        @Override
        public SocketAddress getLocalSocketAddress() {
            return Endpoint.address(socket.port);
        }

        @Override
        public SocketAddress getRemoteSocketAddress() {
            return getRemoteAddress();
        }

        @Override
        public boolean isInputShutdown() {
            return inputShut;
        }

        @Override
        public boolean isOutputShutdown() {
            return outputShut;
        }

        @Override
        public int getSendBufferSize() {
            return socket.network.windowBytes();
        }

        @Override
        public int getSoLinger() {
            return -1;
        }

        @Override
        public void setTcpNoDelay(boolean on) {}

        @Override
        public void setKeepAlive(boolean on) {}
    }

    SimulatedSocketChannel(SelectorProvider provider, TcpSocket socket) {
        super(provider);
        this.socket = socket;
        connected = socket.remotePort() != 0;
    }

    @Override
    public Endpoint endpoint() {
        return socket;
    }

    @Override
    public Socket socket() {
        return view;
    }

    @Override
    public boolean connect(SocketAddress remote) throws IOException {
        requireUsable();
        socket.connect(((InetSocketAddress) remote).getPort());
        return false;
    }

    @Override
    public boolean finishConnect() throws IOException {
        connected = socket.finishConnect();
        return connected;
    }

    @Override
    public boolean isConnected() {
        return connected && isOpen();
    }

    @Override
    public boolean isConnectionPending() {
        return !connected && socket.remotePort() != 0;
    }

    private void requireUsable() throws ClosedChannelException {
        if (!isOpen()) {
            throw new ClosedChannelException();
        }
        if (isBlocking()) {
            throw SimulatedChannels.unsupported("channels that block");
        }
    }

    @Override
    public int read(ByteBuffer into) throws IOException {
        requireUsable();
        return inputShut ? -1 : socket.read(into);
    }

    @Override
    public long read(ByteBuffer[] into, int from, int length) {
        throw SimulatedChannels.unsupported("reads into several buffers");
    }

    @Override
    public int write(ByteBuffer bytes) throws IOException {
        Simulation.mayStall();
        requireUsable();
        return socket.write(bytes);
    }

    @Override
    public long write(ByteBuffer[] buffers, int from, int length) throws IOException {
        ByteBuffer[] parts = Arrays.copyOfRange(buffers, from, from + length);
        long bytes = Arrays.stream(parts).mapToLong(ByteBuffer::remaining).sum();
        ByteBuffer joined = ByteBuffer.allocate((int) Math.min(bytes, socket.network.windowBytes()));
        for (ByteBuffer part : parts) {
            joined.put(part.slice(part.position(), Math.min(part.remaining(), joined.remaining())));
        }
        int written = write(joined.flip());
        int left = written;
        for (ByteBuffer part : parts) {
            int taken = Math.min(left, part.remaining());
            part.position(part.position() + taken);
            left -= taken;
        }
        return written;
    }

    @Override
    public SocketChannel shutdownInput() {
        inputShut = true;
        return this;
    }

    @Override
    public SocketChannel shutdownOutput() {
        outputShut = true;
        socket.shutDownOutput();
        return this;
    }

    @Override
    protected void implCloseSelectableChannel() {
        socket.close();
    }

    @Override
    public SocketAddress getLocalAddress() {
        return Endpoint.address(socket.port);
    }

    @Override
    public SocketAddress getRemoteAddress() {
        return connected ? Endpoint.address(socket.remotePort()) : null;
    }

    @Override
    public SocketChannel bind(SocketAddress local) {
        throw SimulatedChannels.unsupported("source addresses");
    }

    @Override
    public <T> SocketChannel setOption(SocketOption<T> option, T value) {
        return this;
    }

    @Override
    public <T> T getOption(SocketOption<T> option) {
        throw SimulatedChannels.unsupported("option " + option);
    }

    @Override
    public Set<SocketOption<?>> supportedOptions() {
        return Set.of();
    }

    @Override
    protected void implConfigureBlocking(boolean blocking) {}
}
