package io.granary.node.network;

import io.granary.node.fault.NodeThreads;
import io.granary.node.system.Uncaught;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A client whose socket an event loop serves. One thread reads the bytes, however many there are, without a timeout. Any thread may send
 * encoded requests or close. Not for an event loop. {@link NodeConnector} opens it.
 */
public final class ByteConnection extends BlockingClient {

    private static final int BUFFER_BYTES = 64 * 1024;
    private static final int QUEUE_BYTES = 1024;

    private final BytePipe pipe = new BytePipe(this::roomAgain);
    private final Channel channel;
    private volatile long heardNanos = System.nanoTime();
    private volatile @Nullable String failure;

    /** @param dial starts to connect with the given handler, which keeps the buffers that it receives */
    ByteConnection(Function<ChannelHandler, ChannelFuture> dial) throws IOException {
        super(ByteBuffer.allocateDirect(BUFFER_BYTES), ByteBuffer.allocate(QUEUE_BYTES));
        ChannelFuture connecting = dial.apply(new Inlet());
        channel = connecting.channel();
        try {
            Connecting.await(connecting, NodeConnector.OPEN_MS);
        } catch (IOException failed) {
            // unlike close, this does not ask the channel for more bytes
            pipe.fail("there is no connection");
            throw failed;
        }
    }

    /** The end of the connection at its event loop. */
    private final class Inlet extends ChannelInboundHandlerAdapter {

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            heardNanos = System.nanoTime();
            if (!pipe.write((ByteBuf) message)) {
                context.channel().config().setAutoRead(false);
            }
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            pipe.end();
            wakeSenders();
        }

        @Override
        @SuppressWarnings("deprecation") // the reading thread gets the reason
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            Uncaught.reportIfBug(cause);
            failure = SocketReason.of(cause);
            context.close();
        }

        @Override
        public void channelWritabilityChanged(ChannelHandlerContext context) {
            wakeSenders();
        }
    }

    /** Turns the reading on at the event loop, which may be just about to turn it off because the pipe was full. */
    private void roomAgain() {
        NodeThreads.executeOrDrop(channel.eventLoop(), () -> channel.config().setAutoRead(true));
    }

    private synchronized void wakeSenders() {
        notifyAll();
    }

    // ---- sending

    /** Sends bytes and releases them. Waits while the other server takes none. */
    public void send(ByteBuf bytes) throws IOException {
        try {
            awaitRoom();
        } catch (InterruptedException _) {
            bytes.release();
            throw Connecting.interrupted();
        }
        channel.writeAndFlush(bytes, channel.voidPromise());
    }

    @Override
    protected void transmit(ByteBuffer bytes) throws IOException {
        send(Unpooled.copiedBuffer(bytes));
    }

    private synchronized void awaitRoom() throws InterruptedException {
        while (!channel.isWritable() && channel.isActive()) {
            wait();
        }
    }

    // ---- reading

    @Override
    protected void fill(ByteBuffer into) throws IOException {
        if (pipe.read(into) < 0) {
            String reason = failure;
            throw new EOFException(reason == null ? "the connection was closed" : reason);
        }
    }

    /** How long the other server has been silent, in milliseconds. */
    public long silentMs() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - heardNanos);
    }

    @Override
    public boolean isOpen() {
        return channel.isActive();
    }

    /** The address of the other server, for messages. */
    @Override
    public String toString() {
        return String.valueOf(channel.remoteAddress());
    }

    /** Closes the connection. A thread that reads or sends gets an exception. */
    @Override
    public void close() {
        channel.close();
        pipe.close();
    }
}
