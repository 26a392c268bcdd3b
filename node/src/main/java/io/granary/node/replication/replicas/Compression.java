package io.granary.node.replication.replicas;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.util.concurrent.Future;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.zip.Deflater;

/**
 * Turns all that is sent to a distant replica into one stream of deflate (RFC 1951). On the event loop of the connection.
 *
 * <p>Compression costs about as much CPU time as the writes themselves, and the event loop has other clients. So the stream leaves in
 * pieces, with a pause after each, in which further writes gather. Only {@link #CHEAP_BYTES_PER_SECOND} are compressed in any case. The
 * rest is compressed only while the line is slow, and otherwise sent in stored blocks, which cost a copy.
 *
 * <p>A write is complete after the pause of its last piece. The senders wait for this, so at most one round of the log or one part of
 * a snapshot waits here.
 */
final class Compression extends ChannelOutboundHandlerAdapter {

    static final long CHEAP_BYTES_PER_SECOND = 1 << 20;

    /** It takes less than a millisecond to compress this. */
    private static final int PIECE_BYTES = 64 * 1024;
    private static final int STORED_PIECE_BYTES = 512 * 1024;
    /** The least room for one call of the deflater. */
    private static final int ROOM_BYTES = 1024;
    /** Each piece has a fixed cost at both ends, so the pause is longer after one that is not full. */
    private static final long PAUSE_MS = 10;
    private static final long PAUSE_AFTER_FULL_MS = 1;
    /** The line is slow for a second after the socket has needed so long for a piece. */
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

    private record Write(ByteBuf bytes, ChannelPromise promise) {}

    private final LongSupplier nanos;
    private final Deflater deflater = new Deflater(Deflater.BEST_SPEED, true);
    private final Queue<Write> waiting = new ArrayDeque<>();
    private boolean compresses = true;
    /** From the beginning of a piece to the end of its pause. */
    private boolean busy;
    private long secondNanos;
    private long bytesInSecond;
    private long slowUntilNanos;

    Compression(LongSupplier nanos) {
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
        ByteBuf piece = context.alloc().directBuffer();
        chooseLevel(piece);
        List<ChannelPromise> ended = new ArrayList<>();
        int room = compresses ? PIECE_BYTES : STORED_PIECE_BYTES;
        while (room > 0 && !waiting.isEmpty()) {
            ByteBuf bytes = waiting.element().bytes();
            int length = Math.min(room, bytes.readableBytes());
            deflate(bytes.readSlice(length).nioBuffer(), piece, Deflater.NO_FLUSH);
            room -= length;
            bytesInSecond += length;
            if (!bytes.isReadable()) {
                bytes.release();
                ended.add(waiting.remove().promise());
            }
        }
        deflate(ByteBuffer.allocate(0), piece, Deflater.SYNC_FLUSH);
        long writtenNanos = nanos.getAsLong();
        long pauseMs = room == 0 ? PAUSE_AFTER_FULL_MS : PAUSE_MS;
        context.writeAndFlush(piece).addListener(result -> taken(context, result, writtenNanos, pauseMs, ended));
    }

    private void chooseLevel(ByteBuf piece) {
        long now = nanos.getAsLong();
        if (now - secondNanos >= SECOND_NANOS) {
            secondNanos = now;
            bytesInSecond = 0;
        }
        boolean wanted = bytesInSecond < CHEAP_BYTES_PER_SECOND || now - slowUntilNanos < 0;
        if (wanted != compresses) {
            compresses = wanted;
            deflater.setLevel(wanted ? Deflater.BEST_SPEED : Deflater.NO_COMPRESSION);
            // the call that changes the level treats its input with the former one
            deflate(ByteBuffer.allocate(0), piece, Deflater.NO_FLUSH);
        }
    }

    private void deflate(ByteBuffer input, ByteBuf piece, int flush) {
        deflater.setInput(input);
        do {
            piece.ensureWritable(input.remaining() + ROOM_BYTES);
            int written = deflater.deflate(piece.nioBuffer(piece.writerIndex(), piece.writableBytes()), flush);
            piece.writerIndex(piece.writerIndex() + written);
        } while (input.hasRemaining() || !piece.isWritable());
    }

    private void taken(ChannelHandlerContext context, Future<?> result, long writtenNanos, long pauseMs, List<ChannelPromise> ended) {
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
            // the next piece would not continue the stream
            context.close();
            ended.forEach(promise -> promise.tryFailure(result.cause()));
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        deflater.end();
        while (!waiting.isEmpty()) {
            Write write = waiting.remove();
            write.bytes().release();
            if (!write.promise().isVoid()) {
                write.promise().tryFailure(new ClosedChannelException());
            }
        }
    }
}
