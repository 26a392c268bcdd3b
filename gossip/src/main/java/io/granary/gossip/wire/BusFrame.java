package io.granary.gossip.wire;

import io.granary.gossip.MessageType;
import io.granary.gossip.NodeId;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Checks the first bytes of a frame before any of it is stored. So a peer that announces two gigabytes is refused after sixteen
 * bytes. Every type has its own greatest length, and most have exactly one length.
 */
public final class BusFrame {

    /** How many bytes of a frame tell its length and type. */
    public static final int PREFIX_BYTES = 16;

    /** How many bytes of a frame tell its sender. */
    public static final int SENDER_END = BusLayout.SENDER_AT + NodeId.LENGTH;

    /** The version in the stamp of Granary 0.7.0. */
    private static final int STAMP_VERSION_MIN = 3;

    private BusFrame() {}

    /** The result of the check. */
    public sealed interface Verdict {}

    /** The frame has this length, including the prefix, and may be received. */
    public record Length(int bytes) implements Verdict {}

    /** The frame is invalid, and the start of the next one is unknown. The caller closes the link. */
    public record Refused(String reason) implements Verdict {}

    /**
     * Checks the first {@link #PREFIX_BYTES} bytes from the position of {@code in}, and does not move that position.
     *
     * @param payloadLimit the largest PUBLISH or MODULE frame to accept, in bytes; small for a peer that is not known yet
     */
    public static Verdict lengthOf(ByteBuffer in, int payloadLimit) {
        int start = in.position();
        if (in.getInt(start) != BusLayout.SIGNATURE) {
            return new Refused("bad signature");
        }
        int version = Short.toUnsignedInt(in.getShort(start + BusLayout.VERSION_AT));
        if (version != BusLayout.VERSION) {
            return new Refused("unknown version " + version);
        }
        int type = Short.toUnsignedInt(in.getShort(start + BusLayout.TYPE_AT));
        int count = Short.toUnsignedInt(in.getShort(start + BusLayout.COUNT_AT));
        long length = Integer.toUnsignedLong(in.getInt(start + BusLayout.TOTAL_LENGTH_AT));
        if (type == MessagePiece.TYPE) {
            int longest = Math.min(payloadLimit, MessagePiece.HEAD_BYTES + MessagePiece.CONTENT_BYTES_MAX);
            return length > MessagePiece.HEAD_BYTES && length <= longest
                    ? new Length((int) length) : new Refused("bad length " + length + " of a piece of a message");
        }
        boolean isShort = (type & BusLayout.SHORT_HEADER) != 0 && MessageFrame.isOne(in);
        long least = isShort ? BusLayout.SHORT_HEADER_BYTES + BusLayout.PUBLISH_BYTES : leastLength(type, count);
        long most = isShort ? payloadLimit : mostLength(type, payloadLimit);
        if (length < least || length > most) {
            return new Refused("bad length " + length + " of a message of type " + type);
        }
        return new Length((int) length);
    }

    /** The sender that a frame names, which begins at index 0; null if the bytes so far contain no valid ID. */
    public static @Nullable NodeId sender(ByteBuffer beginning) {
        String id = beginning.limit() < SENDER_END ? ""
                : StandardCharsets.US_ASCII.decode(beginning.slice(BusLayout.SENDER_AT, NodeId.LENGTH)).toString();
        return NodeId.isValid(id) ? new NodeId(id) : null;
    }

    /** Whether a frame with a complete header, which begins at index 0, comes from a Granary release before 0.7.0. */
    public static boolean isFromUnsupportedRelease(ByteBuffer frame) {
        return Short.toUnsignedInt(frame.getShort(BusLayout.STAMP_AT)) == BusLayout.STAMP_MARK
                && Byte.toUnsignedInt(frame.get(BusLayout.STAMP_VERSION_AT)) < STAMP_VERSION_MIN;
    }

    private static long leastLength(int code, int count) {
        return BusLayout.HEADER_BYTES
                + switch (MessageType.of(code)) {
                    case PING, PONG, MEET -> (long) count * BusLayout.GOSSIP_BYTES;
                    case FAIL -> NodeId.LENGTH;
                    case UPDATE -> BusLayout.UPDATE_BYTES;
                    case PUBLISH, PUBLISHSHARD -> BusLayout.PUBLISH_BYTES;
                    case MODULE -> BusLayout.MODULE_BYTES;
                    case FAILOVER_AUTH_REQUEST, FAILOVER_AUTH_ACK, MFSTART -> 0;
                    case null -> 0;
                };
    }

    private static long mostLength(int code, int payloadLimit) {
        return switch (MessageType.of(code)) {
            case PING, PONG, MEET -> BusLayout.HEARTBEAT_LIMIT;
            case PUBLISH, PUBLISHSHARD, MODULE -> payloadLimit;
            case FAIL, UPDATE, FAILOVER_AUTH_REQUEST, FAILOVER_AUTH_ACK, MFSTART -> leastLength(code, 0);
            case null -> BusLayout.UNKNOWN_LIMIT;
        };
    }
}
