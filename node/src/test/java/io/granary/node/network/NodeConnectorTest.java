package io.granary.node.network;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Connections for which the process gets no socket, because it has too many open files. */
@Timeout(30)
class NodeConnectorTest {

    private static final InetSocketAddress ADDRESS = new InetSocketAddress("127.0.0.1", 7000);

    private final MultiThreadIoEventLoopGroup loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final Bootstrap connection = new Bootstrap().group(loops).channelFactory(NodeConnectorTest::noSocket);

    private static Channel noSocket() {
        throw new ChannelException("too many open files");
    }

    @AfterEach
    void end() {
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    @Test
    void aConnectionWithoutSocketFailsAndEnds() throws Exception {
        ChannelFuture connecting = NodeConnector.connect(connection.handler(new ChannelInboundHandlerAdapter()), ADDRESS, null);
        CountDownLatch ended = new CountDownLatch(1);
        connecting.channel().closeFuture().addListener(_ -> ended.countDown());
        assertTrue(ended.await(TIMEOUT_MS, TimeUnit.MILLISECONDS), "the channel ends");
        assertTrue(connecting.await(TIMEOUT_MS, TimeUnit.MILLISECONDS));
        assertEquals("too many open files", connecting.cause().getMessage());
    }

    @Test
    void aThreadThatWaitsForTheConnectionGetsTheReason() {
        IOException failed = assertThrows(IOException.class, () -> new NodeConnection(1,
                replies -> NodeConnector.connect(connection.clone().handler(replies), ADDRESS, null)).connected(NodeConnector.OPEN_MS));
        assertEquals("too many open files", failed.getMessage());
    }

    @Test
    void aThreadThatWaitsForAConnectionOfBytesGetsTheReason() {
        IOException failed = assertThrows(IOException.class,
                () -> new ByteConnection(received -> NodeConnector.connect(connection.clone().handler(received), ADDRESS, null)));
        assertEquals("too many open files", failed.getMessage());
    }
}
