package io.granary.node.cluster;

import io.granary.gossip.NodeId;
import io.granary.gossip.wire.MessageFrame;
import io.granary.gossip.wire.MessagePiece;
import io.granary.node.system.ClosingHandler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** One connection of the cluster bus, opened by this node or by a peer, with what is known of the peer. Used only on the bus thread. */
final class BusLink extends ClosingHandler implements FrameReader.Sink {

    /** The longest frame of a published message, in bytes, that a peer may send before it is known as a node of the cluster. */
    static final int UNKNOWN_PAYLOAD_BYTES_MAX = 16 * 1024;

    /** The longest frame of a published message, in bytes: the largest message that a client can publish, and its channel. */
    static final int PAYLOAD_BYTES_MAX = 512 * 1024 * 1024 + 64 * 1024;

    private final ClusterBus bus;
    private final ClusterBus.Listener listener;
    private final long number;
    private final boolean inbound;
    private final LinkGate gate;
    private final FrameReader reader = new FrameReader();
    /** Reads frames from the stream that the pieces of long messages form; null before the first piece. */
    private @Nullable FrameReader pieces;
    private boolean readingPiece;
    private final LinkMessages messages = new LinkMessages();
    /** Null until the link has a socket. Nothing is sent before. */
    @SuppressWarnings("NullAway.Init")
    private Channel channel;
    private @Nullable NodeId peer;
    private boolean known;
    private boolean opened;
    private boolean closed;
    private long heardNanos;

    BusLink(ClusterBus bus, ClusterBus.Listener listener, long number, boolean inbound, LinkGate gate) {
        this.bus = bus;
        this.listener = listener;
        this.number = number;
        this.inbound = inbound;
        this.gate = gate;
    }

    /** The handler that comes before this one. */
    LinkGate gate() {
        return gate;
    }

    long number() {
        return number;
    }

    /** Whether the peer opened this connection. */
    boolean inbound() {
        return inbound;
    }

    /** The ID of the peer; null until the peer has identified itself. */
    @Nullable NodeId peer() {
        return peer;
    }

    /** Stores the peer's ID, and whether the peer is a node of the cluster. */
    void peer(NodeId id, boolean isKnown) {
        peer = id;
        known = isKnown;
    }

    boolean known() {
        return known;
    }

    /** Notes which node the peer says it is, and whether this is a node of the cluster. */
    void identify(NodeId id, boolean isKnown) {
        bus.identify(this, id, isKnown);
    }

    /** Closes the link, because the peer has sent nonsense. */
    void refuse(String reason) {
        bus.nonsense(this, reason);
    }

    /** Closes the link, and tells the listener. */
    void drop() {
        bus.lost(this, false);
    }

    /** Bytes that wait to be sent. */
    long pendingBytes() {
        return channel == null || channel.unsafe().outboundBuffer() == null
                ? 0
                : channel.unsafe().outboundBuffer().totalPendingWriteBytes() + messages.bytes();
    }

    boolean isUp() {
        return opened && channel.isActive();
    }

    String localIp() {
        return address((InetSocketAddress) channel.localAddress());
    }

    String peerIp() {
        return address((InetSocketAddress) channel.remoteAddress());
    }

    private static String address(InetSocketAddress address) {
        return address == null ? "" : NetUtil.toAddressString(address.getAddress());
    }

    void write(byte[] frame) {
        channel.write(Unpooled.wrappedBuffer(frame), channel.voidPromise());
    }

    void flush() {
        channel.flush();
    }

    /** Published messages that wait to be sent on this link. */
    LinkMessages messages() {
        return messages;
    }

    /** Sends as many of the waiting published messages as the socket accepts. */
    void sendMessages() {
        messages.send(channel);
    }

    /**
     * Whether {@code nanos} have passed since the sender's details were last read from a published message. If so, a new interval
     * starts.
     */
    boolean silentFor(long nanos, long nowNanos) {
        boolean silent = nowNanos - heardNanos > nanos;
        heardNanos = silent ? nowNanos : heardNanos;
        return silent;
    }

    /** Closes the link without telling the gossip machine, which has asked for it. */
    void close() {
        closed = true;
        gate.close();
        messages.close();
        if (channel != null) {
            channel.close();
        }
    }

    boolean closed() {
        return closed;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        channel = context.channel();
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        if (closed) {
            context.close();
        } else {
            opened = true;
            bus.opened(this);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf in = (ByteBuf) message;
        try {
            if (!closed && !known && peer != null) {
                listener.strangerSends(this, peer);
            }
            if (!closed && !reader.read(in, payloadLimit(), this)) {
                refuse(reader.refusal());
            }
        } finally {
            in.release();
        }
    }

    private int payloadLimit() {
        return known ? PAYLOAD_BYTES_MAX : UNKNOWN_PAYLOAD_BYTES_MAX;
    }

    @Override
    public void frame(byte[] frame) {
        if (closed) {
            return;
        }
        if (MessagePiece.isOne(ByteBuffer.wrap(frame))) {
            piece(Unpooled.wrappedBuffer(frame).skipBytes(MessagePiece.HEAD_BYTES));
        } else if (MessageFrame.isOne(ByteBuffer.wrap(frame))) {
            listener.published(this, Unpooled.wrappedBuffer(frame));
        } else {
            listener.received(this, frame);
        }
    }

    private void piece(ByteBuf content) {
        if (readingPiece) {
            refuse("a piece of a message inside of another one");
            return;
        }
        if (pieces == null) {
            pieces = new FrameReader();
        }
        readingPiece = true;
        try {
            if (!pieces.read(content, payloadLimit(), this)) {
                refuse(pieces.refusal());
            }
        } finally {
            readingPiece = false;
        }
    }

    @Override
    public void longFrame(ByteBuf frame) {
        if (!closed) {
            listener.published(this, frame);
        }
    }

    @Override
    public boolean wants(ByteBuf beginning, int frameLength) {
        return !closed && listener.wants(beginning, frameLength);
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        if (channel.isWritable() && !closed) {
            sendMessages();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        reader.close();
        if (pieces != null) {
            pieces.close();
        }
        bus.lost(this, false);
    }
}
