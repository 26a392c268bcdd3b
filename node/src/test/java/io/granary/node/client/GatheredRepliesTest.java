package io.granary.node.client;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Replies that wait for the end of a turn, on real sockets. */
@EnabledOnOs(OS.LINUX)
class GatheredRepliesTest {

    private static final int SOCKET_BYTES = 20_000;

    private final LoopBuffers buffers = new LoopBuffers(ByteBufAllocator.DEFAULT);
    private final BlockingQueue<ChannelHandlerContext> accepted = new LinkedBlockingQueue<>();
    private final BlockingQueue<String> received = new LinkedBlockingQueue<>();
    private final List<Client> clients = new ArrayList<>();
    private final MultiThreadIoEventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
    private final Channel listener = new ServerBootstrap().group(loop).channel(EpollServerSocketChannel.class)
            .childOption(ChannelOption.SO_SNDBUF, SOCKET_BYTES).childHandler(new Acceptor())
            .bind(InetAddress.getLoopbackAddress(), 0).syncUninterruptibly().channel();

    private final class Acceptor extends SimpleChannelInboundHandler<ByteBuf> {

        @Override
        public boolean isSharable() {
            return true;
        }

        @Override
        public void channelActive(ChannelHandlerContext context) {
            accepted.add(context);
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
            received.add(bytes.toString(US_ASCII));
        }
    }

    /** Both ends of a connection. */
    private final class Client {

        final Socket socket = new Socket();
        final ChannelHandlerContext context;
        final SessionOutput output;

        Client() throws Exception {
            clients.add(this);
            socket.setSoTimeout(TIMEOUT_MS);
            socket.connect(listener.localAddress(), TIMEOUT_MS);
            context = accepted.poll(TIMEOUT_MS, TimeUnit.MILLISECONDS);
            // as the initializer of a listener, which is still there when the session is added
            context.pipeline().addFirst(new ChannelInboundHandlerAdapter());
            output = loop.submit(() -> new SessionOutput(context, buffers)).get();
        }

        void reply(String text, boolean mayWait) {
            buffers.writer().raw(text.getBytes(US_ASCII));
            output.send(buffers.replies(), mayWait);
        }

        void gather(String text) {
            reply(text, true);
            assertThat(output.waitingBytes()).isEqualTo(text.length());
        }

        void push(ByteBuf shared, boolean last) {
            output.write(shared, last);
            context.flush();
        }

        void expect(String text) throws IOException {
            assertThat(new String(socket.getInputStream().readNBytes(text.length()), US_ASCII)).isEqualTo(text);
        }
    }

    @AfterEach
    void end() throws IOException {
        loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
        buffers.close();
        for (Client client : clients) {
            client.socket.close();
        }
    }

    private void inOneTurn(Runnable steps) {
        loop.submit(steps).syncUninterruptibly();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 5000, GatheredReplies.REPLY_BYTES_MAX, GatheredReplies.REPLY_BYTES_MAX + 1})
    void eachClientGetsItsOwnReply(int length) throws Exception {
        List<String> texts = new ArrayList<>();
        for (int i = 0; i < 2 * GatheredReplies.CONNECTIONS_MAX; i++) {
            texts.add(Character.toString('A' + clients.indexOf(new Client())).repeat(length));
        }
        inOneTurn(() -> {
            for (int i = 0; i < texts.size(); i++) {
                clients.get(i).reply(texts.get(i), i % 5 != 4);
            }
        });
        for (int i = 0; i < texts.size(); i++) {
            clients.get(i).expect(texts.get(i));
        }
    }

    @Test
    void noLaterReplyPushOrCloseOvertakesAGatheredReply() throws Exception {
        Client client = new Client();
        inOneTurn(() -> {
            client.gather("1");
            client.reply("2", true);
            client.gather("3");
            client.context.channel().writeAndFlush(Unpooled.copiedBuffer("4", US_ASCII));
            client.gather("5");
            client.context.close();
        });
        assertThat(client.socket.getInputStream()).hasContent("12345");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 5000, GatheredReplies.REPLY_BYTES_MAX, GatheredReplies.REPLY_BYTES_MAX + 1})
    void aSharedPushKeepsItsPlaceAmongTheRepliesOfEachClient(int length) throws Exception {
        for (int i = 0; i < 2 * GatheredReplies.CONNECTIONS_MAX; i++) {
            new Client();
        }
        String text = "p".repeat(length);
        ByteBuf push = Unpooled.copiedBuffer("skipped" + text, US_ASCII).skipBytes("skipped".length());
        inOneTurn(() -> {
            clients.getFirst().gather("0");
            clients.forEach(client -> client.push(push, true));
            clients.forEach(client -> client.reply("1", true));
            clients.forEach(client -> client.push(push, false));
        });
        clients.getFirst().expect("0");
        for (Client client : clients) {
            client.expect(text + "1" + text);
        }
        inOneTurn(() -> assertThat(push.release()).isTrue());
    }

    @Test
    void aClosedConnectionIsGatheredOnlyOnce() throws Exception {
        Client client = new Client();
        ByteBuf push = Unpooled.copiedBuffer("push", US_ASCII);
        inOneTurn(() -> {
            client.context.close();
            client.push(push, true);
            // A second entry for the connection would never leave the queue.
            assertThat(client.output.waitingBytes()).isEqualTo(push.readableBytes());
            client.push(push, true);
        });
        inOneTurn(() -> assertThat(client.output.waitingBytes()).isZero());
        assertThat(push.release()).isTrue();
    }

    @Test
    void bytesThatAFullSocketDoesNotTakeFollowInOrder() throws Exception {
        Client client = new Client();
        StringBuilder all = new StringBuilder();
        for (int i = 0; i < 100; i++) {
            String text = ("reply " + i).repeat(1501);
            all.append(text);
            inOneTurn(() -> client.reply(text, true));
        }
        assertThat(client.output.waitingBytes()).isGreaterThan(GatheredReplies.REPLY_BYTES_MAX);
        client.expect(all.toString());
    }

    @Test
    void aReplyLeavesEarlyIfItIsUrgentOrOthersAreSlowOrItsConnectionMoves() throws Exception {
        Client client = new Client();
        inOneTurn(() -> {
            client.reply("1", false);
            client.gather("2");
            buffers.worked(GatheredReplies.WORK_NANOS_MAX + 1);
            client.gather("3");
            client.context.deregister();
            assertThat(client.output.waitingBytes()).isZero();
            client.context.close();
        });
        client.expect("123");
    }

    @Test
    void aFullSocketWithoutMemoryForTheRestClosesOnlyItsOwnConnection() throws Exception {
        Client full = new Client();
        Client other = new Client();
        full.context.channel().config().setAllocator(new PooledByteBufAllocator() {
            @Override
            public ByteBuf directBuffer(int capacity, int capacityMax) {
                throw new OutOfMemoryError("no direct memory");
            }
        });
        for (int i = 0; i < 1000 && full.context.channel().isOpen(); i++) {
            inOneTurn(() -> {
                full.reply("x".repeat(10_000), true);
                other.reply("y", true);
            });
            other.expect("y");
        }
        assertThat(full.context.channel().isOpen()).isFalse();
    }

    /** After an I/O error, Netty closes a socket without its handlers. */
    @Test
    void theReplyToAClosedSocketDoesNotReachTheNextSocketWithItsNumber() throws Exception {
        Client gone = new Client();
        try (Socket next = new Socket()) {
            loop.submit(() -> {
                gone.gather("secret");
                gone.context.channel().unsafe().close(gone.context.voidPromise());
                next.connect(listener.localAddress(), TIMEOUT_MS);
                return null;
            }).get();
            inOneTurn(() -> assertThat(gone.output.waitingBytes()).isZero());
            next.getOutputStream().write('!');
            assertThat(received.poll(TIMEOUT_MS, TimeUnit.MILLISECONDS)).isEqualTo("!");
        }
    }
}
