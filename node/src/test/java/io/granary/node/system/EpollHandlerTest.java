package io.granary.node.system;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.DefaultSelectStrategyFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** A connection that waits for no event for a while. */
@EnabledOnOs(OS.LINUX)
class EpollHandlerTest {

    private static final int BYTES = 30 << 20;

    private final BlockingQueue<Channel> accepted = new LinkedBlockingQueue<>();
    private final Semaphore ended = new Semaphore(0);
    private MultiThreadIoEventLoopGroup group;
    private Channel listener;

    /** Sends back everything. */
    private final class Echo extends ChannelInboundHandlerAdapter {

        @Override
        public boolean isSharable() {
            return true;
        }

        @Override
        public void channelActive(ChannelHandlerContext context) {
            accepted.add(context.channel());
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            context.writeAndFlush(message);
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext context, Object event) {
            if (event == ChannelInputShutdownEvent.INSTANCE) {
                context.executor().execute(ended::release);
            }
        }
    }

    @BeforeEach
    void listen() {
        group = new MultiThreadIoEventLoopGroup(1, EpollHandler.factory(DefaultSelectStrategyFactory.INSTANCE));
        listener = new ServerBootstrap().group(group).channel(EpollServerSocketChannel.class).childHandler(new Echo())
                .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
                .bind(InetAddress.getLoopbackAddress(), 0).syncUninterruptibly().channel();
    }

    @AfterEach
    void end() {
        if (group != null) {
            group.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
        }
    }

    private Socket connect() throws IOException {
        Socket socket = new Socket();
        socket.connect(listener.localAddress(), TIMEOUT_MS);
        socket.setSoTimeout(TIMEOUT_MS);
        return socket;
    }

    private static void reads(Channel channel, boolean on) throws Exception {
        channel.eventLoop().submit(() -> channel.config().setAutoRead(on)).get(TIMEOUT_MS, TimeUnit.MILLISECONDS);
    }

    /** As {@code printf 'GET k' | nc}: the reply has to wait until the client reads. */
    @Test
    void aClientThatHasClosedItsSideDuringAPauseGetsItsReplies() throws Exception {
        try (Socket client = connect()) {
            Channel served = accepted.poll(TIMEOUT_MS, TimeUnit.MILLISECONDS);
            reads(served, false);
            client.shutdownOutput();
            assertThat(ended.tryAcquire(TIMEOUT_MS, TimeUnit.MILLISECONDS)).isTrue();
            reads(served, true);
            served.writeAndFlush(served.alloc().buffer(BYTES).writeZero(BYTES)).addListener(ChannelFutureListener.CLOSE);
            assertThat(client.getInputStream().readNBytes(BYTES)).hasSize(BYTES);
        }
    }
}
