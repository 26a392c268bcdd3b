package io.granary.node.cluster;

import io.granary.node.system.ClosingEventLoops;
import io.granary.node.system.EpollHandler;
import io.netty.channel.DefaultSelectStrategyFactory;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.ServerSocketChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.util.concurrent.ThreadFactory;

/** The thread and the sockets of the bus: epoll where it is available, else Java NIO. */
record BusTransport(
        EventLoopGroup group, Class<? extends ServerSocketChannel> server, Class<? extends SocketChannel> socket) {

    static BusTransport best(ThreadFactory threads) {
        if (!Epoll.isAvailable()) {
            return new BusTransport(ClosingEventLoops.nio(1, threads), NioServerSocketChannel.class, NioSocketChannel.class);
        }
        EventLoopGroup epoll =
                new ClosingEventLoops(1, threads, EpollHandler.factory(DefaultSelectStrategyFactory.INSTANCE));
        return new BusTransport(epoll, EpollServerSocketChannel.class, EpollSocketChannel.class);
    }
}
