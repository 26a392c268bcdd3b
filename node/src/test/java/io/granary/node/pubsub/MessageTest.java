package io.granary.node.pubsub;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** How messages become the buffers for the links of the bus. */
class MessageTest {

    @Test
    void aLongTextEndsTheBufferThatShortOnesShare() {
        String text = "t".repeat(Message.COPIED_BYTES_MAX + 1);
        assertThat(buffers("1", "", text, "2", "3")).containsExactly("<c1<c<c" + text, "<c2<c3");
    }

    @Test
    void buffersAreShortEnoughForHeartbeatsToOvertake() {
        String text = "t".repeat(Message.FRAMES_BYTES / 2);
        assertThat(buffers(text, text, text)).containsExactly(("<c" + text).repeat(2), "<c" + text);
    }

    private static List<String> buffers(String... texts) {
        List<Message> messages = Stream.of(texts).map(text -> Unpooled.copiedBuffer(text, StandardCharsets.US_ASCII))
                .map(text -> Message.of(TopicKind.CHANNEL, new ChannelName(new byte[] {'c'}), text, 0)).toList();
        List<ByteBuf> buffers = Message.frames(messages, _ -> new byte[] {'<'}, ByteBufAllocator.DEFAULT);
        messages.forEach(Message::release);
        List<String> contents = buffers.stream().map(buffer -> buffer.toString(StandardCharsets.US_ASCII)).toList();
        buffers.forEach(ByteBuf::release);
        return contents;
    }
}
