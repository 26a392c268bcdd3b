package io.granary.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.wire.MessagePiece;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Long messages do not delay heartbeats. */
class LinkMessagesTest {

    private static final int LONG_BYTES = 5_000_000;
    private static final byte[] HEARTBEAT = {1, 2, 3};

    private final LinkMessages messages = new LinkMessages();
    private final EmbeddedChannel channel = new EmbeddedChannel();

    private static ByteBuf message(int bytes) {
        byte[] content = new byte[bytes];
        for (int i = 0; i < bytes; i++) {
            content[i] = (byte) ((i * 31) >> 7);
        }
        return Unpooled.wrappedBuffer(content);
    }

    @Test
    void heartbeatsComeBetweenThePiecesOfALongMessage() {
        messages.inPieces(true);
        ByteBuf text = message(LONG_BYTES);
        ByteBuf brief = message(10);
        messages.add(text);
        messages.add(brief);
        while (messages.bytes() > 0) {
            messages.send(channel);
            channel.write(Unpooled.wrappedBuffer(HEARTBEAT));
        }
        channel.flush();
        ByteBuf together = Unpooled.buffer(LONG_BYTES);
        List<Integer> betweenHeartbeats = new ArrayList<>(List.of(0));
        for (ByteBuf part = channel.readOutbound(); part != null; part = channel.readOutbound()) {
            if (part.readableBytes() == HEARTBEAT.length) {
                betweenHeartbeats.add(0);
            } else {
                betweenHeartbeats.set(betweenHeartbeats.size() - 1, betweenHeartbeats.getLast() + part.readableBytes());
                if (part.readableBytes() != MessagePiece.HEAD_BYTES) {
                    together.writeBytes(part);
                }
            }
            part.release();
        }
        assertThat(betweenHeartbeats).hasSizeGreaterThan(20).allMatch(bytes -> bytes <= 3 * MessagePiece.CONTENT_BYTES_MAX);
        assertThat(together).isEqualTo(Unpooled.wrappedBuffer(text, brief));
    }

    @Test
    void otherNodesGetLongMessagesAsTheyAre() {
        ByteBuf text = message(LONG_BYTES);
        messages.add(text);
        messages.send(channel);
        assertThat(channel.<ByteBuf>readOutbound()).isEqualTo(text);
        assertThat(messages.bytes()).isZero();
    }
}
