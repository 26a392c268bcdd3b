package io.granary.node.replication.replicas;

import io.granary.node.network.ConnectionCompressor;
import io.granary.persistence.codec.Codec;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.util.concurrent.Future;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Compresses everything that is sent to a remote replica into one stream. Runs on the event loop of the connection.
 *
 * <p>Compression costs about as much CPU time as the writes themselves, and the event loop has other clients. The stream is therefore sent
 * in chunks, with a pause after each, in which further writes accumulate. Only {@link #CHEAP_BYTES_PER_SECOND} are always compressed. The
 * rest is compressed only while the network is slow, and otherwise costs little more than a copy.
 *
 * <p>A write completes after the pause of its last chunk. The senders wait for that, so at most one round of the log or one part of a
 * snapshot is queued here.
 */
final class Compression extends ChannelOutboundHandlerAdapter {

    static final long CHEAP_BYTES_PER_SECOND = 1 << 20;

    /** It takes less than a millisecond to compress this. */
    private static final int CHUNK_BYTES = 64 * 1024;
    private static final int STORED_CHUNK_BYTES = 512 * 1024;
    /** Each chunk has a fixed cost at both ends, so the pause is longer after one that is not full. */
    private static final long PAUSE_MS = 10;
    private static final long PAUSE_AFTER_FULL_MS = 1;
    /** The network counts as slow for a second after the socket has needed this long for a chunk. */
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

    private record Write(ByteBuf bytes, ChannelPromise promise) {}

    private final LongSupplier nanos;
    private final ConnectionCompressor compressor;
    private final Queue<Write> waiting = new ArrayDeque<>();
    /** True from the start of a chunk to the end of its pause. */
    private boolean busy;
    private long secondNanos;
    private long bytesInSecond;
    private long slowUntilNanos;

    /** @param codec the strongest one that the replica accepts; null for a replica that knows only deflate */
    Compression(@Nullable Codec codec, LongSupplier nanos) {
        compressor = codec == null || codec.unavailable() != null ? ConnectionCompressor.deflate() : ConnectionCompressor.of(codec);
        this.nanos = nanos;
        secondNanos = nanos.getAsLong();
        slowUntilNanos = secondNanos;
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        waiting.add(new Write((ByteBuf) message, promise));
    }

    @Override
    public void flush(ChannelHandlerContext context) {
        if (busy || waiting.isEmpty()) {
            return;
        }
        busy = true;
        ByteBuf chunk = context.alloc().directBuffer();
        boolean compresses = isWorthwhile();
        compressor.compress(compresses);
        List<ChannelPromise> ended = new ArrayList<>();
        int remaining = compresses ? CHUNK_BYTES : STORED_CHUNK_BYTES;
        while (remaining > 0 && !waiting.isEmpty()) {
            ByteBuf bytes = waiting.element().bytes();
            int length = Math.min(remaining, bytes.readableBytes());
            compressor.write(bytes.readSlice(length), chunk);
            remaining -= length;
            bytesInSecond += length;
            if (!bytes.isReadable()) {
                bytes.release();
                ended.add(waiting.remove().promise());
            }
        }
        compressor.flush(chunk);
        long writtenNanos = nanos.getAsLong();
        long pauseMs = remaining == 0 ? PAUSE_AFTER_FULL_MS : PAUSE_MS;
        context.writeAndFlush(chunk).addListener(result -> onWritten(context, result, writtenNanos, pauseMs, ended));
    }

    private boolean isWorthwhile() {
        long now = nanos.getAsLong();
        if (now - secondNanos >= SECOND_NANOS) {
            secondNanos = now;
            bytesInSecond = 0;
        }
        return bytesInSecond < CHEAP_BYTES_PER_SECOND || now - slowUntilNanos < 0;
    }

    private void onWritten(ChannelHandlerContext context, Future<?> result, long writtenNanos, long pauseMs, List<ChannelPromise> ended) {
        long now = nanos.getAsLong();
        if (now - writtenNanos >= SLOW_NANOS) {
            slowUntilNanos = now + SECOND_NANOS;
        }
        if (result.isSuccess()) {
            context.executor().schedule(() -> {
                busy = false;
                ended.forEach(ChannelPromise::trySuccess);
                flush(context);
            }, pauseMs, TimeUnit.MILLISECONDS);
        } else {
            // the next chunk would not continue the stream
            context.close();
            ended.forEach(promise -> promise.tryFailure(result.cause()));
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        compressor.close();
        while (!waiting.isEmpty()) {
            Write write = waiting.remove();
            write.bytes().release();
            if (!write.promise().isVoid()) {
                write.promise().tryFailure(new ClosedChannelException());
            }
        }
    }
}
