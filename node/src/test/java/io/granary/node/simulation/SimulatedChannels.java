package io.granary.node.simulation;

import java.net.ProtocolFamily;
import java.nio.channels.DatagramChannel;
import java.nio.channels.Pipe;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.channels.spi.AbstractSelector;
import java.nio.channels.spi.SelectorProvider;

/** Java NIO on the simulated network. Netty's event loops run on it as they do with {@code io-transport nio}. */
public final class SimulatedChannels extends SelectorProvider {

    @Override
    public AbstractSelector openSelector() {
        return new SimulatedSelector(this);
    }

    @Override
    public ServerSocketChannel openServerSocketChannel() {
        Simulation play = Simulation.current();
        return new SimulatedServerChannel(this, new TcpListener(play.network(), play.scheduler().host()));
    }

    @Override
    public SocketChannel openSocketChannel() {
        return new SimulatedSocketChannel(this, Simulation.current().newSocket());
    }

    @Override
    public DatagramChannel openDatagramChannel() {
        throw unsupported("datagrams");
    }

    @Override
    public DatagramChannel openDatagramChannel(ProtocolFamily family) {
        throw unsupported("datagrams");
    }

    @Override
    public Pipe openPipe() {
        throw unsupported("pipes");
    }

    static UnsupportedOperationException unsupported(String what) {
        return new UnsupportedOperationException("the simulated network has no " + what);
    }
}
