package io.granary.gossip.state;

import io.granary.gossip.BusMessage;
import io.granary.gossip.MessageCounts;
import io.granary.gossip.MessageType;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.Output;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Gives messages to their links, and counts all that are sent and received. */
final class BusSender {

    private final ClusterState state;
    private final long[] sent = new long[MessageType.values().length];
    private final long[] received = new long[MessageType.values().length];

    BusSender(ClusterState state) {
        this.state = state;
    }

    /** The link on which a member can be sent messages now; null if there is none. */
    static @Nullable Link linkTo(Node node) {
        return node.is(NodeFlag.HANDSHAKE) ? null : node.openLink();
    }

    /**
     * Whether the peer is a redis-server or Valkey node. If a message to such a node contains no names, it believes that this
     * node has none.
     */
    static boolean isForeign(Link link) {
        return link.node != null && link.node.newest == null;
    }

    /** Sends a message, unless it could make this node look healthy while it is behind. */
    void send(Link link, BusMessage message) {
        if (!state.data.isBehind() || !isWithheld(link)) {
            sendAnyway(link, message);
        }
    }

    /**
     * Whether a message must not be sent while this node is behind, because a redis-server or Valkey node could conclude that
     * this node is healthy. Messages on this node's own links do not have that effect. They tell the present address of this
     * node to peers that are not connected to it, and may still try an earlier address.
     */
    private static boolean isWithheld(Link link) {
        Node peer = link.node;
        boolean introduces = !link.inbound && peer != null && peer.inbound == null;
        return (peer == null || peer.newest == null) && !introduces;
    }

    /** As {@link #send}, also while this node is behind. */
    void sendAnyway(Link link, BusMessage message) {
        sent[message.type().code()]++;
        state.out.add(new Output.Send(link.number, message));
    }

    /** Sends a message once all that has changed so far is on disk. */
    void sendAfterSave(Link link, BusMessage message) {
        sendAfterSave(link, message, () -> true);
    }

    /** As before, unless the message is no longer wanted by then. */
    void sendAfterSave(Link link, BusMessage message, BooleanSupplier wanted) {
        sent[message.type().code()]++;
        state.out.afterSave(new Output.Send(link.number, message), wanted);
    }

    void countReceived(MessageType type) {
        received[type.code()]++;
    }

    void countSent(MessageType type, int nodes) {
        sent[type.code()] += nodes;
    }

    MessageCounts counts() {
        return new MessageCounts(byType(sent), byType(received));
    }

    private static Map<MessageType, Long> byType(long[] counts) {
        Map<MessageType, Long> map = new EnumMap<>(MessageType.class);
        for (MessageType type : MessageType.values()) {
            if (counts[type.code()] > 0) {
                map.put(type, counts[type.code()]);
            }
        }
        return map;
    }
}
