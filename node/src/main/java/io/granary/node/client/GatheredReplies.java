package io.granary.node.client;

import io.granary.resp.ReplyBuffer;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandler;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.epoll.AbstractEpollStreamChannel;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * The short replies and pushes of one turn of an event loop, which are sent after the requests of all ready connections have run.
 *
 * <p>The command path and the kernel's TCP stack do not fit into the CPU caches together. If they alternate for each connection, each
 * evicts the other. The replies also bypass Netty's outbound queue, which gets only the bytes that a socket does not take.
 *
 * <p>Only for unencrypted connections of epoll. Only the event loop uses this class, except for {@link Outlet#bytes}.
 */
final class GatheredReplies implements AutoCloseable {

    static final int REPLY_BYTES_MAX = 16 * 1024;
    /** These two limit the latency of the first reply, and let its client work while the event loop serves the others. */
    static final int CONNECTIONS_MAX = 16;
    static final long WORK_NANOS_MAX = 500_000;
    private static final int BYTES = 2 * REPLY_BYTES_MAX;

    private final ByteBuf buffer;
    private final MemorySegment segment;
    private final Queue<Outlet> waiting = new ArrayDeque<>(CONNECTIONS_MAX);
    private final Runnable endTurn = this::endTurn;
    private int used;
    private long workedNanos;
    private boolean scheduled;

    GatheredReplies(ByteBufAllocator allocator) {
        buffer = allocator.directBuffer(BYTES, BYTES);
        segment = MemorySegment.ofBuffer(buffer.nioBuffer(0, BYTES));
    }

    /** The outlet of a session's connection, which all its sessions share; null if another handler has to see the replies. */
    static @Nullable Outlet outletOf(ChannelHandlerContext session) {
        ChannelOutboundHandler first = session.pipeline().get(ChannelOutboundHandler.class);
        if (first == null && session.channel() instanceof AbstractEpollStreamChannel channel) {
            first = new Outlet((Socket) channel.fd());
            session.pipeline().addFirst("outlet", first);
        }
        return first instanceof Outlet outlet ? outlet : null;
    }

    /** Takes over the replies to a connection that has no other unsent bytes. */
    void add(Outlet outlet, ReplyBuffer replies, boolean mayWait) {
        enqueue(outlet, replies.moveTo(segment, nextOffset()), mayWait);
    }

    /** Copies a push for a connection that has no other unsent bytes. It is sent after the earlier replies to other connections. */
    void add(Outlet outlet, ByteBuf push) {
        buffer.setBytes(nextOffset(), push, push.readerIndex(), push.readableBytes());
        enqueue(outlet, push.readableBytes(), true);
    }

    private int nextOffset() {
        if (waiting.isEmpty()) {
            used = 0;
            workedNanos = 0;
        }
        return used;
    }

    private void enqueue(Outlet outlet, int bytes, boolean mayWait) {
        outlet.source = this;
        outlet.offset = used;
        outlet.bytes = bytes;
        used += bytes;
        waiting.add(outlet);
        if (waiting.size() == CONNECTIONS_MAX || used > BYTES - REPLY_BYTES_MAX) {
            sendAll();
        } else if (!mayWait) {
            outlet.send();
        } else if (!scheduled) {
            scheduled = true;
            outlet.context().executor().execute(endTurn);
        }
    }

    /** Notes how long the requests of a read took. No lock is held. */
    void worked(long nanos) {
        workedNanos += nanos;
        if (workedNanos > WORK_NANOS_MAX) {
            sendAll();
        }
    }

    private void endTurn() {
        scheduled = false;
        sendAll();
    }

    private void sendAll() {
        while (!waiting.isEmpty()) {
            waiting.element().send();
        }
    }

    @Override
    public void close() {
        buffer.release();
    }

    /** The first handler of a connection. It sends the gathered replies before any other write, and before the connection leaves. */
    static final class Outlet extends ChannelOutboundHandlerAdapter {

        private final Socket socket;
        private @Nullable ChannelHandlerContext context;
        private @Nullable GatheredReplies source;
        private int offset;
        private int bytes;

        private Outlet(Socket socket) {
            this.socket = socket;
        }

        @Override
        public void handlerAdded(ChannelHandlerContext added) {
            context = added;
        }

        private ChannelHandlerContext context() {
            return Objects.requireNonNull(context);
        }

        /** The length of the gathered replies. */
        int bytes() {
            return bytes;
        }

        /** Sends the gathered replies of this connection, if it has any. */
        private void send() {
            GatheredReplies from = source;
            if (from == null) {
                return;
            }
            source = null;
            from.waiting.remove(this);
            try {
                // The number of a closed socket may already belong to another client.
                int sent = socket.isOpen() ? trySend(from.segment.address() + offset) : bytes;
                int rest = bytes - sent;
                if (rest > 0) {
                    ByteBuf copy = context().alloc().directBuffer(rest, rest).writeBytes(from.buffer, offset + sent, rest);
                    context().writeAndFlush(copy, context().voidPromise());
                }
            } catch (RuntimeException | Error fault) {
                // No reply may follow an incomplete one, and the caller may be serving another client.
                context().fireExceptionCaught(fault);
                context().close();
            } finally {
                bytes = 0;
            }
        }

        private int trySend(long address) {
            try {
                return socket.sendAddress(address, 0, bytes);
            } catch (IOException _) {
                // Netty's write fails, too, and ends the connection as usual.
                return 0;
            }
        }

        @Override
        public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
            send();
            ctx.write(message, promise);
        }

        @Override
        public void close(ChannelHandlerContext ctx, ChannelPromise promise) {
            send();
            ctx.close(promise);
        }

        @Override
        public void deregister(ChannelHandlerContext ctx, ChannelPromise promise) {
            send();
            ctx.deregister(promise);
        }
    }
}
