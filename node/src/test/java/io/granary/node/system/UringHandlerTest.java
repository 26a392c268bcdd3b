package io.granary.node.system;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.uring.IoUringIoHandlerConfig;
import io.netty.channel.uring.IoUringServerSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/**
 * An event loop whose client sends without a pause. Each byte is a slow request, and all bytes are there from the beginning. The tests
 * count these requests instead of the time. Netty alone runs about 60 of them in one turn.
 */
@Tag("system")
@EnabledOnOs(OS.LINUX)
class UringHandlerTest {

    private static final int REQUESTS = 100;
    private static final int REQUEST_MS = 2;
    /** After a slow task, the events get up to 20 ms. */
    private static final int REQUESTS_BETWEEN_TASKS = 11;
    private static final byte NEW_CLIENT = 1;

    private final EventLoopGroup loop =
            new ClosingEventLoops(1, new DefaultThreadFactory("loop", true), UringHandler.factory(new IoUringIoHandlerConfig()));
    private final CompletableFuture<Integer> requestsBefore = new CompletableFuture<>();
    private int requests;

    private final class SlowRequests extends SimpleChannelInboundHandler<ByteBuf> {

        private final Runnable duringFirstRequest;

        SlowRequests(Runnable duringFirstRequest) {
            this.duringFirstRequest = duringFirstRequest;
        }

        @Override
        public boolean isSharable() {
            return true;
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, ByteBuf request) throws InterruptedException {
            if (request.readByte() == NEW_CLIENT) {
                served();
            } else if (++requests == 1) {
                duringFirstRequest.run();
            }
            Thread.sleep(REQUEST_MS);
        }
    }

    @AfterEach
    void end() {
        loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
    }

    private void served() {
        requestsBefore.complete(requests);
    }

    /** Returns a listener that accepts no connection before {@link Channel#read}. */
    private Channel listen(Runnable duringFirstRequest) {
        return new ServerBootstrap().group(loop).channel(IoUringServerSocketChannel.class).option(ChannelOption.AUTO_READ, false)
                .childOption(ChannelOption.RECVBUF_ALLOCATOR, new FixedRecvByteBufAllocator(1))
                .childHandler(new SlowRequests(duringFirstRequest))
                .bind(InetAddress.getLoopbackAddress(), 0).syncUninterruptibly().channel();
    }

    private static Socket send(Channel listener, byte... requests) throws IOException {
        Socket client = new Socket();
        client.connect(listener.localAddress(), TIMEOUT_MS);
        client.setSoTimeout(TIMEOUT_MS);
        client.getOutputStream().write(requests);
        return client;
    }

    @Test
    void aScheduledTaskRunsBetweenTwoRequests() throws Exception {
        Channel listener = listen(() -> loop.schedule(this::served, 1, TimeUnit.MILLISECONDS));
        try (Socket _ = send(listener, new byte[REQUESTS])) {
            listener.read();
            assertThat(requestsBefore.get(TIMEOUT_MS, TimeUnit.MILLISECONDS)).isLessThanOrEqualTo(REQUESTS_BETWEEN_TASKS);
        }
    }

    /** The parts of a long pipeline are such tasks. */
    @Test
    void longTasksLeaveHalfOfTheTimeToTheRequests() throws Exception {
        Channel listener = listen(() -> runLongTasks(REQUESTS / REQUESTS_BETWEEN_TASKS));
        try (Socket _ = send(listener, new byte[REQUESTS])) {
            listener.read();
            assertThat(requestsBefore.get(TIMEOUT_MS, TimeUnit.MILLISECONDS)).isGreaterThan(2 * REQUESTS / REQUESTS_BETWEEN_TASKS);
        }
    }

    private void runLongTasks(int count) {
        loop.schedule(() -> {
            Thread.sleep(REQUESTS_BETWEEN_TASKS * REQUEST_MS);
            if (count == 1) {
                served();
            } else {
                runLongTasks(count - 1);
            }
            return null;
        }, 0, TimeUnit.MILLISECONDS);
    }

    /** In a node, too, a new connection comes to its event loop as a task. */
    @Test
    void aNewConnectionIsServedAfterAFewRequests() throws Exception {
        Channel second = listen(() -> { });
        Channel first = listen(() -> loop.execute(second::read));
        try (Socket _ = send(first, new byte[REQUESTS]); Socket _ = send(second, NEW_CLIENT)) {
            first.read();
            assertThat(requestsBefore.get(TIMEOUT_MS, TimeUnit.MILLISECONDS)).isLessThan(4 * REQUESTS_BETWEEN_TASKS);
        }
    }

    @Test
    void anEventLoopThatEndsBetweenTwoEventsClosesItsSockets() throws Exception {
        Channel listener = listen(() -> loop.shutdownGracefully(0, 0, TimeUnit.SECONDS));
        try (Socket client = send(listener, new byte[REQUESTS])) {
            listener.read();
            assertThatThrownBy(client.getInputStream()::read).as("a close with unread bytes").isInstanceOf(SocketException.class);
            assertThat(loop.awaitTermination(TIMEOUT_MS, TimeUnit.MILLISECONDS)).isTrue();
            assertThat(requests).isLessThan(2 * REQUESTS_BETWEEN_TASKS);
        }
    }
}
