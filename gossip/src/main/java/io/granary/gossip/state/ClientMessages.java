package io.granary.gossip.state;

import io.granary.gossip.EventReceiver;
import io.granary.gossip.MessageRoute;
import io.granary.gossip.MessageType;
import java.util.ArrayList;
import java.util.List;

/** The routing of pub/sub messages. They are frequent and do not change the cluster state, so the driver sends them itself. */
public final class ClientMessages {

    private final ClusterState state;
    private final MessageHeaders headers;

    ClientMessages(ClusterState state, MessageHeaders headers) {
        this.state = state;
        this.headers = headers;
    }

    /** Returns the links for a published message: to all nodes, or for a shard channel to the nodes of this shard. */
    public MessageRoute route(MessageType type) {
        List<Long> links = new ArrayList<>();
        List<Long> shortLinks = new ArrayList<>();
        for (Node node : state.nodes()) {
            Link link = BusSender.linkTo(node);
            boolean wanted = type == MessageType.PUBLISH || node.shard().equals(state.myself.shard());
            if (wanted && link != null && !(state.data.isBehind() && BusSender.isForeign(link))) {
                (link.readsShortHeaders ? shortLinks : links).add(link.number);
            }
        }
        return new MessageRoute(links.isEmpty() ? null : headers.next(), links, shortLinks);
    }

    /** The connected nodes that have subscribed to keyspace events. */
    public List<EventReceiver> eventReceivers() {
        List<EventReceiver> receivers = new ArrayList<>();
        for (Node node : state.nodes()) {
            Link link = BusSender.linkTo(node);
            if (!node.eventInterest.isEmpty() && link != null && link.readsShortHeaders) {
                receivers.add(new EventReceiver(link.number, node.eventInterest));
            }
        }
        return receivers;
    }
}
