package io.granary.node.network;

import io.granary.node.client.LoopBuffers;
import io.granary.node.replay.StreamException;
import io.granary.persistence.codec.CodecException;
import io.granary.persistence.codec.Decompressor;
import io.granary.persistence.codec.Envelope;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Handles the input of a client that has turned out to be another node and sends a stream. It comes before the client's session
 * in the pipeline, and applies the input instead of running it as requests. While writes are paused or the receiver waits,
 * it reads no further. A compressed stream is decompressed one block at a time, so that it waits as a plain one does.
 */
final class StreamInlet extends ChannelInboundHandlerAdapter {

    private static final long RETRY_MS = 1;
    /** The other clients of the event loop get a turn after so many decompressed blocks. */
    private static final int BLOCKS_IN_TURN = 8;

    private final PrimarySession stream;
    private final StreamReceiver source;
    /** What was read and is not applied yet. */
    private final Deque<ByteBuf> waiting = new ArrayDeque<>();
    /** Null for a plain stream. */
    private final @Nullable Decompressor decompressor;
    private boolean held;
    private String reason = "the connection was closed";

    StreamInlet(PrimarySession stream, StreamReceiver source, boolean compressed) {
        decompressor = compressed ? new Decompressor(Envelope.COMMANDS, 0) : null;
        this.stream = stream;
        this.source = source;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf read = (ByteBuf) message;
        if (decompressor != null) {
            // the plain bytes pass through the buffer of this read
            waiting.add(context.alloc().directBuffer(read.readableBytes()).writeBytes(read));
            read.release();
            if (!held) {
                applyWaiting(context);
            }
            return;
        }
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
        int blocks = 0;
        while (!waiting.isEmpty() || source.hasMore()) {
            if (source.waits() || !source.changes().begin()) {
                hold(context, true);
                context.executor().schedule(() -> applyWaiting(context), RETRY_MS, TimeUnit.MILLISECONDS);
                return;
            }
            try {
                applyNext(context);
            } finally {
                source.changes().end();
            }
            if (source.hasMore() || (decompressor != null && ++blocks == BLOCKS_IN_TURN && !waiting.isEmpty())) {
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

    private void applyNext(ChannelHandlerContext context) {
        ByteBuf in = Unpooled.EMPTY_BUFFER;
        try {
            if (!source.hasMore()) {
                in = decompressor == null ? waiting.remove() : nextBlock(decompressor);
                if (!in.isReadable()) {
                    return;
                }
            }
            if (source.takes()) {
                stream.read(in);
                source.readApplied();
            } else {
                close(context);
            }
        } catch (StreamException | CodecException e) {
            reason = String.valueOf(e.getMessage());
            close(context);
        } finally {
            in.release();
        }
    }

    /** A read stays in the queue until it gives no more bytes, because the decompressor may hold some after it has taken all input. */
    private ByteBuf nextBlock(Decompressor compressed) throws CodecException, StreamException {
        ByteBuf read = waiting.element();
        ByteBuffer input = read.nioBuffer();
        ByteBuffer plain = compressed.next(input);
        if (plain.remaining() > LoopBuffers.READ_BYTES) {
            throw StreamException.unreadable("a compressed block of " + plain.remaining() + " bytes");
        }
        read.skipBytes(read.readableBytes() - input.remaining());
        if (!plain.hasRemaining() && !read.isReadable()) {
            waiting.remove().release();
        }
        return Unpooled.wrappedBuffer(plain);
    }

    private void close(ChannelHandlerContext context) {
        dropWaiting();
        context.close();
    }

    private void dropWaiting() {
        waiting.forEach(ByteBuf::release);
        waiting.clear();
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        dropWaiting();
        if (decompressor != null) {
            decompressor.close();
        }
        stream.close();
        source.ended(reason);
        context.fireChannelInactive();
    }
}
