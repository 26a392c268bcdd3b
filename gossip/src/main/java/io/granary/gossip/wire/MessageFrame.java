package io.granary.gossip.wire;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.MessageType;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The head of a frame with a pub/sub message. Such a frame has a header, two lengths, the channel and the text. The header is the normal
 * one, or Valkey's short one, which does not describe the sender. The text may be long, so this class does not read it.
 *
 * @param type PUBLISH or PUBLISHSHARD
 * @param isShort whether the header is the short one
 * @param channelAt where the channel begins; the text follows it
 */
public record MessageFrame(MessageType type, boolean isShort, int channelAt, int channelLength, int textLength) {

    /** The number of bytes that {@link #of} needs at most. */
    public static final int HEAD_BYTES = BusLayout.HEADER_BYTES + BusLayout.PUBLISH_BYTES;

    /** Whether a frame, of which the first {@link BusFrame#PREFIX_BYTES} bytes are there, holds a published message. */
    public static boolean isOne(ByteBuffer frame) {
        return typeOf(frame) != null;
    }

    private static @Nullable MessageType typeOf(ByteBuffer frame) {
        int code = Short.toUnsignedInt(frame.getShort(frame.position() + BusLayout.TYPE_AT)) & ~BusLayout.SHORT_HEADER;
        MessageType type = MessageType.of(code);
        return type == MessageType.PUBLISH || type == MessageType.PUBLISHSHARD ? type : null;
    }

    /**
     * Reads the head of a frame with a published message. Returns null if its lengths do not fill the frame, or if the head is
     * not there as a whole.
     *
     * @param frameLength of the whole frame, of which {@code frame} may be only the beginning
     */
    public static @Nullable MessageFrame of(ByteBuffer frame, int frameLength) {
        int start = frame.position();
        boolean isShort = (frame.getShort(start + BusLayout.TYPE_AT) & BusLayout.SHORT_HEADER) != 0;
        int lengthsAt = isShort ? BusLayout.SHORT_HEADER_BYTES : BusLayout.HEADER_BYTES;
        int channelAt = lengthsAt + BusLayout.PUBLISH_BYTES;
        if (frame.remaining() < channelAt) {
            return null;
        }
        long channel = Integer.toUnsignedLong(frame.getInt(start + lengthsAt));
        long text = Integer.toUnsignedLong(frame.getInt(start + lengthsAt + 4));
        MessageType type = typeOf(frame);
        return type == null || channelAt + channel + text != frameLength ? null
                : new MessageFrame(type, isShort, channelAt, (int) channel, (int) text);
    }

    /** Encodes all bytes before the channel, with the header that every node understands. */
    public static byte[] head(MessageType type, BusHeader header, int channelLength, int textLength) {
        byte[] head = BusEncoder.encode(new BusMessage.Publish(type, header, new byte[0], new byte[0]));
        ByteBuffer.wrap(head)
                .putInt(BusLayout.TOTAL_LENGTH_AT, Math.addExact(Math.addExact(head.length, channelLength), textLength))
                .putInt(BusLayout.HEADER_BYTES, channelLength)
                .putInt(BusLayout.HEADER_BYTES + 4, textLength);
        return head;
    }

    /** Encodes all bytes before the channel, for nodes that have said that they read short headers. */
    public static byte[] shortHead(MessageType type, int channelLength, int textLength) {
        byte[] head = new byte[BusLayout.SHORT_HEADER_BYTES + BusLayout.PUBLISH_BYTES];
        ByteBuffer.wrap(head)
                .putInt(0, BusLayout.SIGNATURE)
                .putInt(BusLayout.TOTAL_LENGTH_AT, Math.addExact(Math.addExact(head.length, channelLength), textLength))
                .putShort(BusLayout.VERSION_AT, (short) BusLayout.VERSION)
                .putShort(BusLayout.TYPE_AT, (short) (type.code() | BusLayout.SHORT_HEADER))
                .putInt(BusLayout.SHORT_HEADER_BYTES, channelLength)
                .putInt(BusLayout.SHORT_HEADER_BYTES + 4, textLength);
        return head;
    }
}
