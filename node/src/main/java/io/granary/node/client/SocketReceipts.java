package io.granary.node.client;

import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.ssl.SslHandler;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/**
 * The receipts of a client that is connected to this node: the acknowledgements of its TCP. Where the system does not tell them, the bytes
 * count that the socket has taken.
 *
 * <p>They also count when the connection ends without a FIN of the client. If this node closes it, the system still sends them. And Jedis
 * closes each connection with a reset, which acknowledges nothing, even if it has read the reply. A FIN does acknowledge what the client
 * has got. So what remains unacknowledged after a FIN was sent to a client that had given up.
 *
 * <p>A machine that has rebooted, or a router that has forgotten the connection, also answers a reply with a reset. So a reset counts only
 * if the client was heard shortly before. A live client that has waited for long may delay its acknowledgement, but not that of two
 * segments. The reply to such a client is therefore {@linkplain #needsSplit split}.
 */
public final class SocketReceipts implements Receipts {

    private static final long SPLIT_AFTER_NANOS = TimeUnit.MILLISECONDS.toNanos(SendQueue.SILENCE_MS / 2);

    private final Channel channel;
    private final LongSupplier written;
    private final LongSupplier waiting;
    private @Nullable CloseNotify closeNotify;
    /** TLS drops what is written after this node's close_notify. */
    private long takenMax = Long.MAX_VALUE;
    private long taken;
    private long received;
    private boolean inputEnded;
    private boolean over;

    /**
     * @param written the bytes that were passed to the connection, before encryption
     * @param waiting at least those of them that the socket has not taken
     */
    public SocketReceipts(Channel channel, LongSupplier written, LongSupplier waiting) {
        this.channel = channel;
        this.written = written;
        this.waiting = waiting;
        ChannelHandlerContext tls = channel.pipeline().context(SslHandler.class);
        if (tls != null) {
            closeNotify = new CloseNotify(((SslHandler) tls.handler()).engine());
            channel.pipeline().addBefore(tls.name(), null, closeNotify);
        }
    }

    /**
     * Counts the receipts before TLS answers the client's close_notify. The client does not acknowledge that answer, and the send queue
     * does not tell it from the end of a reply.
     */
    private final class CloseNotify extends ChannelOutboundHandlerAdapter {

        private final SSLEngine engine;

        CloseNotify(SSLEngine engine) {
            this.engine = engine;
        }

        @Override
        public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
            if (takenMax == Long.MAX_VALUE && engine.isOutboundDone()) {
                takenMax = takenNow();
                if (!over && channel.isActive()) {
                    count();
                }
            }
            context.write(message, promise);
        }
    }

    /** Whether the first byte of a reply has to leave in a segment of its own, if the client has been silent for this time. */
    public static boolean needsSplit(long silentNanos) {
        return silentNanos >= SPLIT_AFTER_NANOS;
    }

    @Override
    public long received() {
        return received;
    }

    @Override
    public boolean isFinal() {
        return over;
    }

    /** Closes the connection of a dead client. */
    @Override
    public boolean look() {
        if (over || !channel.isActive()) {
            return false;
        }
        long queued = count();
        if (queued == SendQueue.SILENT) {
            over = true;
            abort();
        } else if (queued == SendQueue.RESET) {
            // otherwise the next read tells whether a FIN came first
            over = inputEnded || SendQueue.wasSilent(channel);
        }
        return false;
    }

    @Override
    public void failed() {
        look();
    }

    /** Counts the acknowledged bytes, and returns the state of the {@link SendQueue}. */
    private long count() {
        flushed();
        long queued = SendQueue.bytes(channel);
        long unacknowledged = queued == SendQueue.RESET ? SendQueue.bytesAtReset(channel) : queued;
        if (unacknowledged >= 0 || queued == SendQueue.UNKNOWN) {
            received = Math.max(received, takenNow() - Math.max(0, unacknowledged));
        }
        return queued;
    }

    private long takenNow() {
        return Math.min(takenMax, written.getAsLong() - waiting.getAsLong());
    }

    /** Discards the unacknowledged replies, because their elements return to their queues. */
    private void abort() {
        try {
            channel.config().setOption(ChannelOption.SO_LINGER, 0);
        } catch (ChannelException _) {
            // another thread has closed the socket
        }
        channel.close();
    }

    @Override
    public void flushed() {
        // a failed write closes the connection, and drops the waiting bytes
        if (channel.isActive()) {
            taken = Math.max(taken, takenNow());
        }
    }

    @Override
    public void inputEnded() {
        inputEnded = true;
        look();
    }

    @Override
    public void closed() {
        if (!over && !inputEnded) {
            received = Math.max(received, taken);
        }
        over = true;
        if (closeNotify != null && channel.pipeline().context(closeNotify) != null) {
            channel.pipeline().remove(closeNotify);
        }
    }
}
