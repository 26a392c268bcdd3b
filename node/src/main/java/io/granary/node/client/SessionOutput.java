package io.granary.node.client;

import io.granary.node.config.OutputBufferLimits;
import io.granary.resp.ReplyBuffer;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.unix.IntegerUnixChannelOption;
import io.netty.channel.unix.RawUnixChannelOption;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.IntBuffer;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The replies that one client has been sent and has not read yet. */
final class SessionOutput {

    /** Replies up to this length are copied if the socket does not take them at once. */
    private static final int COPIED_REPLY_BYTES = 16 * 1024;

    /** The polls for an ACK take twice this time in all. Linux delays an ACK for 40 to 200 ms. */
    private static final int ACK_POLL_MS_MAX = 128;

    // <netinet/tcp.h> of Linux; the sockets of Java ignore this option
    private static final int IPPROTO_TCP = 6;
    private static final int TCP_NOTSENT_LOWAT = 25;
    // <sys/socket.h> and <linux/sock_diag.h>: SO_MEMINFO returns an array of counters
    private static final int SOL_SOCKET = 1;
    private static final int SO_MEMINFO = 55;
    private static final int SK_MEMINFO_RMEM_ALLOC = 0;
    private static final int SK_MEMINFO_WMEM_QUEUED = 5;
    private static final boolean LINUX = System.getProperty("os.name").equals("Linux");

    private final ChannelHandlerContext context;
    private final LoopBuffers buffers;
    private final GatheredReplies.@Nullable Outlet outlet;
    private final Consumer<ByteBuf> toChannel;
    private final Consumer<ByteBuf> toChannelCopied;
    /** The waiting bytes at the last call of {@link #isRead}. */
    private long seenBytes;
    /** When the output exceeded the soft limit, as a monotonic time in nanoseconds; 0 while it does not. */
    private long overSoftLimitSince;

    private boolean socketLimited;
    /** The longest replies that are gathered; negative while the next ones have to be split. */
    private int gatheredBytesMax = GatheredReplies.REPLY_BYTES_MAX;
    private long writtenBytes;

    SessionOutput(ChannelHandlerContext context, LoopBuffers buffers) {
        this.context = context;
        this.buffers = buffers;
        outlet = GatheredReplies.outletOf(context);
        toChannel = this::write;
        toChannelCopied = chunk -> {
            int length = chunk.readableBytes();
            write(context.alloc().directBuffer(length, length).writeBytes(chunk, chunk.readerIndex(), length));
            chunk.release();
        };
    }

    private void write(ByteBuf chunk) {
        if (gatheredBytesMax < 0 && chunk.isReadable()) {
            gatheredBytesMax = GatheredReplies.REPLY_BYTES_MAX;
            context.writeAndFlush(chunk.readRetainedSlice(1), context.voidPromise());
        }
        context.write(chunk, context.voidPromise());
    }

    /** Lets the first byte of the next replies leave in a segment of its own. See {@link SocketReceipts}. */
    void splitNext() {
        gatheredBytesMax = -1;
    }

    /** @param mayWait whether short replies may wait for the end of the event loop's turn */
    void send(ReplyBuffer replies, boolean mayWait) {
        writtenBytes += replies.size();
        if (outlet != null && replies.size() <= gatheredBytesMax && waitingBytes() == 0) {
            buffers.gathered().add(outlet, replies, mayWait);
            return;
        }
        // Many short replies that wait would each occupy a large chunk.
        replies.drain(replies.size() <= COPIED_REPLY_BYTES && waitingBytes() > 0 ? toChannelCopied : toChannel);
        context.flush();
    }

    /**
     * Writes a push that several clients share. The caller flushes the connection later.
     *
     * @param last whether no further push follows before that flush, and no lock is held
     */
    void write(ByteBuf push, boolean last) {
        writtenBytes += push.readableBytes();
        if (last && outlet != null && push.readableBytes() <= GatheredReplies.REPLY_BYTES_MAX && waitingBytes() == 0) {
            buffers.gathered().add(outlet, push);
        } else {
            toChannel.accept(push.retainedDuplicate());
        }
    }

    /** Sends the content of the event loop's reply buffer, followed by the chunks of replies that were withheld. */
    void send(ReplyBuffer replies, WithheldReplies withheld) {
        writtenBytes += replies.size() + withheld.bytes() - withheld.head().length;
        replies.drain(toChannelCopied);
        replies.reuse();
        withheld.sendChunks(toChannel);
        context.flush();
    }

    /** Sends a push that belongs to this client alone. */
    void send(ByteBuf push) {
        writtenBytes += push.readableBytes();
        context.writeAndFlush(push, context.voidPromise());
    }

    /** All bytes that were passed to the connection. A node that forwards the client counts the same. */
    long writtenBytes() {
        return writtenBytes;
    }

    /** Keeps the socket from taking megabytes that it cannot send. They count in a container, too. Bytes on their way stay unlimited. */
    void limitSocket() {
        if (LINUX && !socketLimited) {
            socketLimited = true;
            trySet(new IntegerUnixChannelOption("TCP_NOTSENT_LOWAT", IPPROTO_TCP, TCP_NOTSENT_LOWAT), 2 * ClientSession.TIGHT_REPLY_BYTES);
        }
    }

    /** The kernel's memory for the unsent and the unread bytes of the socket; 0 if it does not tell. A system call, from any thread. */
    long socketBytes() {
        IntBuffer counters = memoryCounters();
        return counters == null ? 0 : (long) counters.get(SK_MEMINFO_RMEM_ALLOC) + counters.get(SK_MEMINFO_WMEM_QUEUED);
    }

    private @Nullable IntBuffer memoryCounters() {
        try {
            ByteBuffer reply = !LINUX ? null : context.channel().config().getOption(
                    new RawUnixChannelOption("SO_MEMINFO", SOL_SOCKET, SO_MEMINFO, (SK_MEMINFO_WMEM_QUEUED + 1) * Integer.BYTES));
            return reply == null ? null : reply.clear().order(ByteOrder.nativeOrder()).asIntBuffer();
        } catch (ChannelException _) {
            // the socket is closed
            return null;
        }
    }

    /**
     * Closes the connection of a forwarding node that has closed its side. After a FIN, that node would keep its port in TIME_WAIT for a
     * minute, and 470 short connections per second would use up all its ports. A reset frees the port at once. It discards unacknowledged
     * replies, so the connection ends with a FIN if there still are any after a delayed ACK, or if the kernel does not tell.
     */
    void resetWhenAcknowledged() {
        resetWhenAcknowledged(1);
    }

    private void resetWhenAcknowledged(int pollMs) {
        IntBuffer counters = waitingBytes() == 0 ? memoryCounters() : null;
        if (counters != null && counters.get(SK_MEMINFO_WMEM_QUEUED) == 0) {
            discardAtClose();
        } else if (counters != null && pollMs <= ACK_POLL_MS_MAX) {
            context.executor().schedule(() -> resetWhenAcknowledged(2 * pollMs), pollMs, TimeUnit.MILLISECONDS);
            return;
        }
        context.channel().close();
    }

    /** Lets the system free the replies in the socket when it is closed. It would keep them for minutes. From any thread. */
    void discardAtClose() {
        trySet(ChannelOption.SO_LINGER, 0);
    }

    private void trySet(ChannelOption<Integer> option, int value) {
        try {
            context.channel().config().setOption(option, value);
        } catch (ChannelException _) {
            // the socket is closed, or is a Unix socket
        }
    }

    /** Runs a task when the socket has taken all that was sent so far. The task does not run if the connection fails. */
    void whenSent(Runnable task) {
        context.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(written -> {
            if (written.isSuccess()) {
                task.run();
            }
        });
    }

    /** Bytes that the socket has not taken. From any thread. */
    long waitingBytes() {
        ChannelOutboundBuffer pending = context.channel().unsafe().outboundBuffer();
        return (pending == null ? 0 : pending.totalPendingWriteBytes()) + (outlet == null ? 0 : outlet.bytes());
    }

    /** Whether the client has begun to read a reply, or has read more of it, since the last call. Only one thread may call this. */
    boolean isRead() {
        long before = seenBytes;
        seenBytes = waitingBytes();
        return seenBytes < before || (before == 0 && seenBytes > 0);
    }

    /** Whether so many waiting bytes exceed the hard limit, or have exceeded the soft limit for too long. */
    boolean exceeds(OutputBufferLimits.Limit limit, long waitingBytes, long nowNanos) {
        if (limit.hard() != 0 && waitingBytes > limit.hard()) {
            return true;
        }
        if (limit.soft() == 0 || waitingBytes <= limit.soft()) {
            overSoftLimitSince = 0;
            return false;
        }
        if (overSoftLimitSince == 0) {
            overSoftLimitSince = nowNanos;
        }
        return nowNanos - overSoftLimitSince > TimeUnit.SECONDS.toNanos(limit.softSeconds());
    }
}
