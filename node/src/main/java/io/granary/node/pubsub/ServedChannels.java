package io.granary.node.pubsub;

import io.granary.node.client.Caller;
import java.util.List;

/**
 * The channels of all servers that a node in a cluster may have. Messages of a standalone server do not use the bus.
 * As without a cluster, they reach its replicas in the replication log.
 *
 * @param own the channels of the node, or of the cluster to which it belongs
 * @param standalone the channels of each standalone server inside the cluster
 */
public record ServedChannels(PubSub own, List<PubSub> standalone) {

    public ServedChannels {
        standalone = List.copyOf(standalone);
    }

    /** The channels that this client can use. */
    PubSub of(Caller client) {
        return of(client.standaloneServer());
    }

    /** The channels of a standalone server, or those of the node for -1. */
    public PubSub of(int server) {
        return server < 0 ? own : standalone.get(server);
    }
}
