package io.granary.node.cluster;

import io.granary.gossip.wire.MessagePiece;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * The queue of published messages for one bus link. They are written only as fast as the peer reads them. Heartbeats are written at once,
 * so a heartbeat waits for at most one message, or for one piece if the peer reads messages in pieces. Short messages that share a buffer
 * count as one here. Used only on the bus thread.
 */
final class LinkMessages {

    /** The maximum size of the queue. Messages beyond this limit are dropped. */
    static final long BYTES_MAX = 64L << 20;

    /** The approximate heap size of a waiting message without its frame, in bytes. */
    private static final int OVERHEAD_BYTES = 256;

    /** The maximum number of bytes that are written without a flush. The writability of a TLS channel reflects only flushed bytes. */
    private static final int UNFLUSHED_BYTES_MAX = 64 * 1024;

    private final Deque<ByteBuf> waiting = new ArrayDeque<>();
    private long bytes;
    private boolean inPieces;
    /** Whether a part of the first message has been written. */
    private boolean begun;

    long bytes() {
        return bytes;
    }

    /** Whether the peer reads long messages in pieces. */
    void inPieces(boolean on) {
        inPieces = on;
    }

    /** Queues a message that other links share. Returns false if the message is dropped because too many bytes wait. */
    boolean add(ByteBuf frame) {
        if (bytes > BYTES_MAX) {
            return false;
        }
        bytes += frame.readableBytes() + OVERHEAD_BYTES;
        waiting.add(frame.retainedDuplicate());
        return true;
    }

    /** Writes as much as the socket accepts now. */
    void send(Channel channel) {
        if (waiting.isEmpty()) {
            return;
        }
        long unflushedFrom = bytes;
        while (!waiting.isEmpty() && channel.isWritable()) {
            ByteBuf next = waiting.element();
            if (begun || (inPieces && next.readableBytes() > MessagePiece.CONTENT_BYTES_MAX)) {
                writePiece(next, channel);
            } else {
                bytes -= next.readableBytes() + OVERHEAD_BYTES;
                channel.write(waiting.remove(), channel.voidPromise());
            }
            if (unflushedFrom - bytes > UNFLUSHED_BYTES_MAX) {
                channel.flush();
                unflushedFrom = bytes;
            }
        }
        channel.flush();
    }

    private void writePiece(ByteBuf message, Channel channel) {
        int length = Math.min(message.readableBytes(), MessagePiece.CONTENT_BYTES_MAX);
        channel.write(Unpooled.wrappedBuffer(MessagePiece.head(length)), channel.voidPromise());
        channel.write(message.readRetainedSlice(length), channel.voidPromise());
        bytes -= length;
        begun = message.isReadable();
        if (!begun) {
            bytes -= OVERHEAD_BYTES;
            waiting.remove().release();
        }
    }

    void close() {
        waiting.forEach(ByteBuf::release);
        waiting.clear();
        bytes = 0;
    }
}
