package io.granary.node.system;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.ServerChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.uring.IoUringIoHandlerConfig;
import io.netty.channel.uring.IoUringServerSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetAddress;
import java.net.Socket;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClosingEventLoopsTest {

    private static final int URING_ROUNDS = 300;

    /** Some of these turns are the last ones of Netty's own event loops. */
    @RepeatedTest(20)
    void anEventLoopThatEndsDuringATaskClosesItsSockets() throws Exception {
        endWithOpenSocket(NioIoHandler.newFactory(), NioServerSocketChannel.class, true);
    }

    /** Without {@link UringHandler}, some of these event loops never end, or the JVM aborts because of a damaged native heap. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("system")
    @EnabledOnOs(OS.LINUX)
    void eventLoopsWithIoUringEndAndCloseTheirSockets(boolean duringTask) throws Exception {
        for (int i = 0; i < URING_ROUNDS; i++) {
            endWithOpenSocket(UringHandler.factory(new IoUringIoHandlerConfig()), IoUringServerSocketChannel.class, duringTask);
        }
    }

    private static void endWithOpenSocket(IoHandlerFactory transport, Class<? extends ServerChannel> type, boolean duringTask)
            throws Exception {
        EventLoopGroup loops = new ClosingEventLoops(1, new DefaultThreadFactory("loops", true), transport);
        CompletableFuture<Channel> accepted = new CompletableFuture<>();
        Channel listener = new ServerBootstrap().group(loops).channel(type)
                .childHandler(new ChannelInboundHandlerAdapter() {
                    @Override
                    public void channelActive(ChannelHandlerContext context) {
                        accepted.complete(context.channel());
                    }
                }).bind(InetAddress.getLoopbackAddress(), 0).syncUninterruptibly().channel();
        try (Socket client = new Socket()) {
            client.connect(listener.localAddress(), TIMEOUT_MS);
            client.setSoTimeout(TIMEOUT_MS);
            Executor loop = accepted.get(TIMEOUT_MS, TimeUnit.MILLISECONDS).eventLoop();
            Executor ender = duringTask ? loop : Runnable::run;
            ender.execute(() -> loops.shutdownGracefully(0, 2, TimeUnit.SECONDS));

            assertThat(client.getInputStream().read()).isEqualTo(-1);
            assertThat(loops.awaitTermination(TIMEOUT_MS, TimeUnit.MILLISECONDS)).isTrue();
        }
    }
}
