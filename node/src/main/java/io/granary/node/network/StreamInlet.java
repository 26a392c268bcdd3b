package io.granary.node.network;

import io.granary.node.dispatch.StreamException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/**
 * Handles the input of a client that has turned out to be another node and sends a stream. It comes before the client's session
 * in the pipeline, and applies the input instead of running it as requests. While writes are paused or the receiver waits,
 * it reads no further.
 */
final class StreamInlet extends ChannelInboundHandlerAdapter {

    private static final long RETRY_MS = 1;

    private final PrimarySession stream;
    private final StreamReceiver source;
    /** What was read and is not applied yet. */
    private final Deque<ByteBuf> waiting = new ArrayDeque<>();
    private boolean held;
    private String reason = "the connection was closed";

    StreamInlet(PrimarySession stream, StreamReceiver source) {
        this.stream = stream;
        this.source = source;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf read = (ByteBuf) message;
        waiting.add(read);
        if (!held) {
            applyWaiting(context);
        }
        if (!waiting.isEmpty()) {
            // the event loop reads the bytes of its other connections into the same buffer
            ByteBuf copy = read.copy();
            waiting.removeLast().release();
            waiting.add(copy);
        }
    }

    private void applyWaiting(ChannelHandlerContext context) {
        while (!waiting.isEmpty() || source.hasMore()) {
            if (source.waits() || !source.changes().begin()) {
                hold(context, true);
                context.executor().schedule(() -> applyWaiting(context), RETRY_MS, TimeUnit.MILLISECONDS);
                return;
            }
            ByteBuf in = source.hasMore() ? Unpooled.EMPTY_BUFFER : waiting.remove();
            try {
                apply(context, in);
            } finally {
                source.changes().end();
                in.release();
            }
            if (source.hasMore()) {
                hold(context, true);
                // a task that is due at once runs before the event loop reads from other clients again
                context.executor().schedule(() -> applyWaiting(context), 1, TimeUnit.NANOSECONDS);
                return;
            }
        }
        hold(context, false);
    }

    private void hold(ChannelHandlerContext context, boolean on) {
        if (held != on) {
            held = on;
            context.channel().config().setAutoRead(!on);
        }
    }

    private void apply(ChannelHandlerContext context, ByteBuf in) {
        try {
            if (source.takes()) {
                stream.read(in);
                source.readApplied();
            } else {
                context.close();
            }
        } catch (StreamException e) {
            reason = String.valueOf(e.getMessage());
            context.close();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        waiting.forEach(ByteBuf::release);
        waiting.clear();
        stream.close();
        source.ended(reason);
        context.fireChannelInactive();
    }
}
