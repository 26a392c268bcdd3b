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

/** Queues messages on their links, and counts the sent and received ones. */
final class BusSender {

    private final ClusterState state;
    private final long[] sent = new long[MessageType.values().length];
    private final long[] received = new long[MessageType.values().length];

    BusSender(ClusterState state) {
        this.state = state;
    }

    /** The link on which messages can be sent to a member now; null if there is none. */
    static @Nullable Link linkTo(Node node) {
        return node.is(NodeFlag.HANDSHAKE) ? null : node.openLink();
    }

    /** Whether the peer runs Redis or Valkey. Such a node concludes from a message without names that this node has none. */
    static boolean isForeign(Link link) {
        return link.node != null && link.node.lastStamp == null;
    }

    /** Sends a message, unless it could make this node look healthy while it is behind. */
    void send(Link link, BusMessage message) {
        if (!state.data.isBehind() || !isWithheld(link)) {
            sendAnyway(link, message);
        }
    }

    /**
     * Whether a message must be withheld while this node is behind, because a Redis or Valkey node could conclude from it that this node is
     * healthy. Messages on outbound links do not have that effect. They give this node's current address to peers that are not connected to
     * it, and may still be trying an earlier address. A node that recovers its nodes file also needs the voters' replies to them.
     */
    private boolean isWithheld(Link link) {
        Node peer = link.node;
        boolean needed = !link.inbound && peer != null && (peer.inbound == null || state.data.isRecovering());
        return (peer == null || peer.lastStamp == null) && !needed;
    }

    /** Like {@link #send}, even while this node is behind. */
    void sendAnyway(Link link, BusMessage message) {
        sent[message.type().code()]++;
        state.out.add(new Output.Send(link.number, message));
    }

    /** Sends a message once all changes so far are on disk. */
    void sendAfterSave(Link link, BusMessage message) {
        sendAfterSave(link, message, () -> true);
    }

    /** Sends a message once all changes so far are on disk, unless it is obsolete by then. */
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
