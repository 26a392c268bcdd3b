package io.granary.node.pubsub;

import io.granary.resp.Request;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.CompositeByteBuf;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A published message: its channel and its text. A short text is on the heap and is copied for each event loop. A long text is
 * in native memory with a reference count, and all subscribers of all event loops share it.
 */
public final class Message {

    /** The longest text that is copied, in bytes. */
    static final int COPIED_BYTES_MAX = 8 * 1024;

    /** The approximate memory of a message on the heap, in bytes, without its text and its channel. */
    private static final int OVERHEAD_BYTES = 96;

    /** A buffer ends with the frame that reaches this length, in bytes, because heartbeats can be sent only between two buffers. */
    static final int FRAMES_BYTES = 16 * 1024;

    private static final byte[] NO_BYTES = {};

    private final TopicKind kind;
    private final ChannelName channel;
    /** The text if it is copied, else empty. */
    private final byte[] copied;
    /** The text with a line end behind it; null if the text is copied. */
    private final @Nullable ByteBuf shared;

    private Message(TopicKind kind, ChannelName channel, byte[] copied, @Nullable ByteBuf shared) {
        this.kind = kind;
        this.channel = channel;
        this.copied = copied;
        this.shared = shared;
    }

    /** The message of a request that has its text in an argument. */
    static Message of(TopicKind kind, ChannelName channel, Request request, int argument, ByteBufAllocator allocator) {
        int length = request.length(argument);
        if (length <= COPIED_BYTES_MAX) {
            byte[] text = new byte[length];
            MemorySegment.copy(request.bytes(), ValueLayout.JAVA_BYTE, request.offset(argument), text, 0, length);
            return new Message(kind, channel, text, null);
        }
        ByteBuf text = allocator.directBuffer(length + 2, length + 2);
        text.writeBytes(request.bytes().asSlice(request.offset(argument), length).asByteBuffer());
        return new Message(kind, channel, NO_BYTES, endLine(text));
    }

    /**
     * Creates a message from the end of a frame. It reuses the memory of the frame if that is native and has room for a line
     * end.
     */
    static Message of(TopicKind kind, ChannelName channel, ByteBuf frame, int textAt) {
        int length = frame.readableBytes() - textAt;
        int start = frame.readerIndex() + textAt;
        if (length <= COPIED_BYTES_MAX) {
            byte[] text = new byte[length];
            frame.getBytes(start, text);
            return new Message(kind, channel, text, null);
        }
        if (frame.isDirect() && frame.writableBytes() >= 2) {
            return new Message(kind, channel, NO_BYTES, endLine(frame).retainedSlice(start, length + 2));
        }
        ByteBuf text = frame.alloc().directBuffer(length + 2, length + 2).writeBytes(frame, start, length);
        return new Message(kind, channel, NO_BYTES, endLine(text));
    }

    private static ByteBuf endLine(ByteBuf text) {
        return text.writeByte('\r').writeByte('\n');
    }

    /** {@link TopicKind#CHANNEL} or {@link TopicKind#SHARD_CHANNEL}. */
    public TopicKind kind() {
        return kind;
    }

    public ChannelName channel() {
        return channel;
    }

    boolean isShared() {
        return shared != null;
    }

    byte[] copied() {
        return copied;
    }

    /** The text with a line end behind it; the caller releases it. */
    ByteBuf shared() {
        return Objects.requireNonNull(shared).retainedDuplicate();
    }

    /** The text on the heap. A shared text is copied. */
    byte[] text() {
        return shared == null ? copied : ByteBufUtil.getBytes(shared, shared.readerIndex(), length());
    }

    /** The length of the text in bytes. */
    public int length() {
        return shared == null ? copied.length : shared.readableBytes() - 2;
    }

    /**
     * Encodes messages as frames of another protocol: each is a head, the channel and the text. Short frames share a buffer, and a
     * long text is not copied. The caller releases the buffers.
     */
    public static List<ByteBuf> frames(List<Message> messages, Function<Message, byte[]> heads, ByteBufAllocator allocator) {
        List<ByteBuf> buffers = new ArrayList<>();
        List<byte[]> parts = new ArrayList<>(3 * messages.size());
        int bytes = 0;
        for (int i = 0; i < messages.size(); i++) {
            Message message = messages.get(i);
            byte[] head = heads.apply(message);
            Collections.addAll(parts, head, message.channel.bytes(), message.copied);
            bytes += head.length + message.channel.bytes().length + message.copied.length;
            if (message.isShared() || bytes >= FRAMES_BYTES || i == messages.size() - 1) {
                ByteBuf buffer = allocator.directBuffer(bytes, bytes);
                parts.forEach(buffer::writeBytes);
                buffers.add(message.withSharedText(buffer));
                parts.clear();
                bytes = 0;
            }
        }
        return buffers;
    }

    private ByteBuf withSharedText(ByteBuf before) {
        return shared == null ? before
                : new CompositeByteBuf(before.alloc(), true, 2).addComponents(true, before, shared.retainedSlice(0, length()));
    }

    /** Memory that the message takes, in bytes. */
    int cost() {
        return OVERHEAD_BYTES + channel.bytes().length + length();
    }

    void retain() {
        if (shared != null) {
            shared.retain();
        }
    }

    void release() {
        if (shared != null) {
            shared.release();
        }
    }
}
