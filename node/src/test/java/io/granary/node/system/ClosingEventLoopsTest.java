package io.granary.node.system;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetAddress;
import java.net.Socket;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.RepeatedTest;

class ClosingEventLoopsTest {

    /** Some of these turns are the last ones of Netty's own event loops. */
    @RepeatedTest(20)
    void anEventLoopThatEndsDuringATaskClosesItsSockets() throws Exception {
        EventLoopGroup loops = ClosingEventLoops.nio(1, new DefaultThreadFactory("loops", true));
        CompletableFuture<Channel> accepted = new CompletableFuture<>();
        Channel listener = new ServerBootstrap().group(loops).channel(NioServerSocketChannel.class)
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
            loop.execute(() -> loops.shutdownGracefully(0, 2, TimeUnit.SECONDS));

            assertThat(client.getInputStream().read()).isEqualTo(-1);
            assertThat(loops.awaitTermination(TIMEOUT_MS, TimeUnit.MILLISECONDS)).isTrue();
        }
    }
}
