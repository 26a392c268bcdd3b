package io.granary.node.simulation;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.SocketAddress;
import java.net.SocketOption;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.channels.spi.SelectorProvider;
import java.util.Set;

/** A listener of the simulated network as a channel that does not block. Its options have no effect. */
final class SimulatedServerChannel extends ServerSocketChannel implements SimulatedSelector.Selectable {

    private final TcpListener listener;

    /** What Netty asks the socket of a channel. */
    private final class View extends ServerSocket {

        View() throws IOException {}

        @Override
        public boolean isBound() {
            return listener.port != 0;
        }

        @Override
        public SocketAddress getLocalSocketAddress() {
            return getLocalAddress();
        }

        @Override
        public void setReuseAddress(boolean on) {}
    }

    SimulatedServerChannel(SelectorProvider provider, TcpListener listener) {
        super(provider);
        this.listener = listener;
    }

    @Override
    public Endpoint endpoint() {
        return listener;
    }

    @Override
    public ServerSocket socket() {
        try {
            return new View();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    @Override
    public ServerSocketChannel bind(SocketAddress local, int backlog) throws IOException {
        listener.bind(((InetSocketAddress) local).getPort());
        return this;
    }

    @Override
    public SocketChannel accept() {
        if (isBlocking()) {
            throw SimulatedChannels.unsupported("channels that block");
        }
        TcpSocket accepted = listener.accept();
        return accepted == null ? null : new SimulatedSocketChannel(provider(), accepted);
    }

    @Override
    protected void implCloseSelectableChannel() {
        listener.close();
    }

    @Override
    public SocketAddress getLocalAddress() {
        return Endpoint.address(listener.port);
    }

    @Override
    public <T> ServerSocketChannel setOption(SocketOption<T> option, T value) {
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
