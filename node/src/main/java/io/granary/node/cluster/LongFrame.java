package io.granary.node.cluster;

import io.granary.gossip.wire.MessageFrame;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A long frame that arrives in pieces. It is collected in native memory, which grows with the bytes that have arrived. If no client
 * here is subscribed to the message's channel, the rest of the frame is skipped and takes no memory.
 */
final class LongFrame {

    private static final int INITIAL_BYTES = 64 * 1024;

    /** Free bytes after the frame, so that a line end can be appended to the text without a copy. */
    private static final int LINE_END_BYTES = 2;

    private final int length;
    private int arrived;
    /** Null if the rest is skipped. */
    private @Nullable ByteBuf frame;
    private boolean wanted;

    LongFrame(byte[] prefix, int prefixLength, int length) {
        this.length = length;
        arrived = prefixLength;
        frame = !MessageFrame.isOne(ByteBuffer.wrap(prefix)) ? null
                : Unpooled.directBuffer(INITIAL_BYTES, length + LINE_END_BYTES).writeBytes(prefix, 0, prefixLength);
    }

    int capacity() {
        return frame == null ? 0 : frame.capacity();
    }

    /** Reads the frame's next bytes. Passes the frame to the sink when it is complete. Returns whether the frame has ended. */
    boolean read(ByteBuf in, FrameReader.Sink sink) {
        int part = Math.min(length - arrived, in.readableBytes());
        arrived += part;
        if (frame == null) {
            in.skipBytes(part);
        } else {
            collect(frame, in.readSlice(part), sink);
        }
        return arrived == length;
    }

    private void collect(ByteBuf kept, ByteBuf part, FrameReader.Sink sink) {
        ensureCapacity(kept, part.readableBytes());
        kept.writeBytes(part);
        if (!wanted && channelHasArrived(kept)) {
            wanted = sink.wants(kept, length);
            if (!wanted) {
                close();
                return;
            }
        }
        if (arrived == length) {
            sink.longFrame(kept);
            close();
        }
    }

    private static void ensureCapacity(ByteBuf kept, int part) {
        if (kept.writableBytes() < part + LINE_END_BYTES) {
            long doubled = Math.max(2L * kept.capacity(), (long) kept.writerIndex() + part + LINE_END_BYTES);
            kept.capacity((int) Math.min(doubled, kept.maxCapacity()));
        }
    }

    private boolean channelHasArrived(ByteBuf kept) {
        MessageFrame message = MessageFrame.of(kept.nioBuffer(), length);
        return message != null && kept.readableBytes() >= message.channelAt() + (long) message.channelLength();
    }

    void close() {
        if (frame != null) {
            frame.release();
            frame = null;
        }
    }
}
