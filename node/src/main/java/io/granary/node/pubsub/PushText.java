package io.granary.node.pubsub;

import io.granary.slots.roster.Name;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.CompositeByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Encodes the messages for subscribers. RESP3 has a type for them, the push. RESP2 uses an array instead. The rest is the same. */
final class PushText {

    /** The highest length of a frame without its names and texts. */
    private static final int FRAME_BYTES = 96;
    private static final int LINE_END = ('\r' << 8) | '\n';

    /** The start of a message after its type byte, for each kind. */
    private static final List<byte[]> MESSAGE_STARTS = Stream.of(TopicKind.values()).map(PushText::messageStart).toList();

    private PushText() {}

    private static byte[] messageStart(TopicKind kind) {
        int elements = kind == TopicKind.PATTERN ? 4 : 3;
        String word = kind.messageWord();
        return (elements + "\r\n$" + word.length() + "\r\n" + word + "\r\n").getBytes(StandardCharsets.US_ASCII);
    }

    /** The reply to a subscription command for one name. The name is null if there was no subscription to end. */
    static ByteBuf answer(String word, @Nullable Name name, int subscriptions, boolean resp3) {
        int length = name == null ? 0 : name.bytes().length;
        ByteBuf out = Unpooled.buffer(FRAME_BYTES + length);
        line(out, resp3 ? '>' : '*', 3);
        bulk(out, word.getBytes(StandardCharsets.US_ASCII));
        if (name != null) {
            bulk(out, name.bytes());
        } else {
            ByteBufUtil.writeAscii(out, resp3 ? "_\r\n" : "$-1\r\n");
        }
        line(out, ':', subscriptions);
        return out;
    }

    /** Encodes the messages {@code from} to {@code to - 1} of a batch. All of them have copied texts. */
    static ByteBuf messages(ByteBufAllocator allocator, MessageBatch batch, int from, int to, boolean resp3) {
        int bytes = 0;
        for (int i = from; i < to; i++) {
            bytes += bytesMax(batch.topic(i), batch.message(i));
        }
        ByteBuf out = allocator.directBuffer(bytes);
        int headAt = 0;
        int headBytes = 0;
        for (int i = from; i < to; i++) {
            if (i > from && batch.topic(i).kind() != TopicKind.PATTERN && batch.topic(i).equals(batch.topic(i - 1))) {
                out.writeBytes(out, headAt, headBytes);
            } else {
                headAt = out.writerIndex();
                head(out, batch.topic(i), batch.message(i), resp3);
                headBytes = out.writerIndex() - headAt;
            }
            line(out, '$', batch.message(i).length());
            out.writeBytes(batch.message(i).copied());
            lineEnd(out);
        }
        return out;
    }

    /** A message whose text is shared. */
    static ByteBuf message(ByteBufAllocator allocator, Topic topic, Message message, boolean resp3) {
        ByteBuf head = allocator.directBuffer(headBytes(topic, message));
        head(head, topic, message, resp3);
        line(head, '$', message.length());
        return new CompositeByteBuf(allocator, true, 2).addComponents(true, head, message.shared());
    }

    /** An upper bound for the length of an encoded message. */
    static int bytesMax(Topic topic, Message message) {
        return headBytes(topic, message) + message.length();
    }

    private static int headBytes(Topic topic, Message message) {
        int pattern = topic.kind() == TopicKind.PATTERN ? topic.name().bytes().length : 0;
        return FRAME_BYTES + pattern + message.channel().bytes().length;
    }

    /** All that stands before the text and its length. */
    private static void head(ByteBuf out, Topic topic, Message message, boolean resp3) {
        out.writeByte(resp3 ? '>' : '*').writeBytes(MESSAGE_STARTS.get(topic.kind().ordinal()));
        if (topic.kind() == TopicKind.PATTERN) {
            bulk(out, topic.name().bytes());
        }
        bulk(out, message.channel().bytes());
    }

    private static void bulk(ByteBuf out, byte[] bytes) {
        line(out, '$', bytes.length);
        out.writeBytes(bytes);
        lineEnd(out);
    }

    private static void line(ByteBuf out, char type, int number) {
        if (number < 10) {
            out.writeInt((type << 24) | (('0' + number) << 16) | LINE_END);
        } else {
            out.writeByte(type).writeBytes(Integer.toString(number).getBytes(StandardCharsets.ISO_8859_1));
            lineEnd(out);
        }
    }

    private static void lineEnd(ByteBuf out) {
        out.writeShort(LINE_END);
    }
}
