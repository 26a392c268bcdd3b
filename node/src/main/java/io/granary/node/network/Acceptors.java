package io.granary.node.network;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.LinuxSocket;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import org.jspecify.annotations.Nullable;

/**
 * The threads that accept connections. One separate thread accepts connections for several event loops, so that a long command
 * on one event loop does not delay the clients of the others. A single event loop accepts its clients itself, because passing
 * each connection to another thread would cost more than the connection.
 *
 * <p>CONFIG SET also binds sockets, and waits for the result on an event loop. That may be the event loop that accepts
 * connections, so the socket is bound on the calling thread.
 */
final class Acceptors implements AutoCloseable {

    private final EventLoops loops;
    private final int backlog;
    /** Null if the clients' only event loop accepts. */
    private final @Nullable EventLoopGroup own;

    Acceptors(EventLoops loops, int backlog) {
        this.loops = loops;
        this.backlog = backlog;
        own = loops.isSingle() && loops.transport() == Transport.EPOLL ? null
                : loops.transport().eventLoops(1, loops.threads().forEventLoops("accept"));
        if (own != null) {
            own.forEach(LongSleep::allow);
            loops.acceptor(own.next());
        }
    }

    /** A bootstrap whose connections are served by these event loops. */
    ServerBootstrap bootstrap(EventLoopGroup serving) {
        return new ServerBootstrap().group(loops.acceptor(), serving).option(ChannelOption.SO_BACKLOG, backlog);
    }

    /**
     * Listens on an address. Throws an exception with the system's reason.
     *
     * @param shared whether other processes may listen on the same address, if they say so, too
     */
    Channel listen(ServerBootstrap bootstrap, Class<? extends ServerChannel> type, SocketAddress address, boolean shared)
            throws IOException {
        if (address instanceof InetSocketAddress internet && internet.isUnresolved()) {
            throw new UnknownHostException("Name or service not known");
        }
        if (own == null && address instanceof InetSocketAddress internet) {
            return listenHere(bootstrap, internet, shared);
        }
        if (shared) {
            bootstrap.option(loops.transport().sharedPort(), true);
        }
        ChannelFuture bound = bootstrap.channel(type).bind(address).awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw new IOException(bound.cause().getMessage(), bound.cause());
        }
        return bound.channel();
    }

    /** Binds the socket on this thread. The event loop does the rest, because this thread may be the event loop. */
    private Channel listenHere(ServerBootstrap bootstrap, InetSocketAddress address, boolean shared) throws IOException {
        LinuxSocket socket = LinuxSocket.newSocketStream();
        try {
            socket.setReuseAddress(true);
            socket.setReusePort(shared);
            socket.bind(address);
            socket.listen(backlog);
        } catch (IOException refused) {
            socket.close();
            throw refused;
        }
        ChannelFactory<ServerChannel> factory = () -> new EpollServerSocketChannel(socket.intValue());
        // The channel needs its handlers first. It would lose a connection that came before.
        ChannelFuture registered = bootstrap.channelFactory(factory).option(ChannelOption.AUTO_READ, false).register();
        Channel channel = registered.channel();
        registered.addListener(_ -> channel.eventLoop().execute(() -> channel.config().setAutoRead(true)));
        return channel;
    }

    @Override
    public void close() {
        if (own != null) {
            EventLoops.end(own, 1);
        }
    }
}
