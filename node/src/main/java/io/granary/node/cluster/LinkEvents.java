package io.granary.node.cluster;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.Input;
import io.granary.gossip.MessageType;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.gossip.wire.BusDecoder;
import io.granary.gossip.wire.BusFrame;
import io.granary.gossip.wire.MessageFrame;
import io.granary.node.log.Complaints;
import io.granary.node.log.NodeLog;
import io.granary.node.pubsub.ChannelName;
import io.granary.node.pubsub.PubSub;
import io.granary.node.pubsub.TopicKind;
import io.granary.node.system.Clock;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;

/**
 * Handles the events of the bus links. Protocol messages become inputs of the gossip state machine, and published messages go to the
 * subscribers on this node.
 */
final class LinkEvents implements ClusterBus.Listener {

    private static final long HEADER_NANOS = 100_000_000;

    private final GossipDriver driver;
    private final PubSub pubsub;
    private final Clock clock;
    private final Complaints complaints;
    private final NodeLog log;
    private final UnsupportedPeers unsupported;
    private long droppedType = -1;

    LinkEvents(GossipDriver driver, PubSub pubsub, Clock clock, Complaints complaints, UnsupportedPeers unsupported, NodeLog log) {
        this.driver = driver;
        this.pubsub = pubsub;
        this.clock = clock;
        this.complaints = complaints;
        this.unsupported = unsupported;
        this.log = log;
    }

    /** Drops arriving messages of this type, for tests. A negative type drops none. */
    void drop(long type) {
        droppedType = type;
    }

    @Override
    public void accepted(BusLink link) {
        driver.guarded(() -> driver.handle(new Input.Accepted(link.number(), link.peerIp(), link.localIp())));
    }

    @Override
    public void connected(BusLink link) {
        driver.guarded(() -> driver.handle(new Input.LinkUp(link.number(), link.localIp())));
    }

    @Override
    public void lost(BusLink link, boolean refused) {
        // deferred, because the state machine may be in the middle of the send that lost the link
        driver.run(() -> driver.handle(new Input.LinkDown(link.number(), refused)));
    }

    /** This node may have learned of the peer on another link. The peer's published messages must not wait for its next ping. */
    @Override
    public void strangerSends(BusLink link, NodeId peer) {
        identify(link, peer);
    }

    // ---- messages of the protocol ----

    @Override
    public void received(BusLink link, byte[] frame) {
        switch (BusDecoder.decode(ByteBuffer.wrap(frame))) {
            case BusDecoder.Message(BusMessage message) when isDropped(message.type()) -> logDropped();
            case BusDecoder.Message(BusMessage message) when BusFrame.isFromUnsupportedRelease(ByteBuffer.wrap(frame)) -> {
                unsupported.refuse(link.peerIp(), message.header());
                link.drop();
            }
            case BusDecoder.Message(BusMessage message) -> process(link, message);
            case BusDecoder.Ignored(int type) -> log.verbose("Received unknown packet type: " + type);
            case BusDecoder.Refused(String reason) ->
                complaints.add("Dropped a frame of the cluster bus from " + link.peerIp() + ": " + reason);
        }
    }

    private boolean isDropped(MessageType type) {
        return type.code() == droppedType;
    }

    private void logDropped() {
        log.warning("Dropping packet that matches debug drop filter");
    }

    private void process(BusLink link, BusMessage message) {
        if (!link.gate().onMessage(message.header().sender())) {
            link.refuse("a message with another node ID than the one with which the link was admitted");
            return;
        }
        link.messages().inPieces(message.header().has(BusHeader.READS_PIECES));
        driver.guarded(() -> {
            driver.handleMessage(link.number(), message);
            identify(link, message.header().sender());
        });
    }

    private void identify(BusLink link, NodeId sender) {
        if (!link.known() || !sender.equals(link.peer())) {
            NodeView node = driver.view().node(sender);
            link.identify(sender, node != null && !node.is(NodeFlag.HANDSHAKE));
        }
    }

    // ---- published messages ----

    /** Whether a client here is subscribed to the channel of a message that has arrived only in part. */
    @Override
    public boolean wants(ByteBuf beginning, int frameLength) {
        MessageFrame message = MessageFrame.of(beginning.nioBuffer(), frameLength);
        return message != null && pubsub.isWanted(kind(message), channel(beginning, message));
    }

    /**
     * Decodes the header of a published message only occasionally, because there may be many messages. Valkey's short header does not
     * describe the sender, so the sender must already be known.
     */
    @Override
    public void published(BusLink link, ByteBuf frame) {
        MessageFrame message = MessageFrame.of(frame.nioBuffer(), frame.readableBytes());
        if (message == null) {
            complaints.add("Dropped a published message from " + link.peerIp() + ": its lengths do not fill the frame");
        } else if (message.isShort() && !link.known()) {
            link.refuse("a published message with a short header from an unknown node");
        } else if (isDropped(message.type())) {
            logDropped();
        } else {
            boolean decodesHeader = !message.isShort() && (link.silentFor(HEADER_NANOS, clock.nanos()) || !link.known());
            if (decodesHeader && BusDecoder.sender(frame.nioBuffer()) instanceof BusDecoder.Message(BusMessage header)) {
                process(link, header);
            } else {
                driver.countReceived(message.type());
            }
            deliver(link, message, frame);
        }
    }

    /** Delivers a message to the subscribers here, if it comes from a node of the cluster. */
    private void deliver(BusLink link, MessageFrame message, ByteBuf frame) {
        if (link.known() && !link.closed()) {
            pubsub.deliver(kind(message), channel(frame, message), frame, frame.readableBytes() - message.textLength());
        }
    }

    private static TopicKind kind(MessageFrame message) {
        return message.type() == MessageType.PUBLISH ? TopicKind.CHANNEL : TopicKind.SHARD_CHANNEL;
    }

    private static ChannelName channel(ByteBuf frame, MessageFrame message) {
        byte[] name = new byte[message.channelLength()];
        frame.getBytes(frame.readerIndex() + message.channelAt(), name);
        return new ChannelName(name);
    }
}
