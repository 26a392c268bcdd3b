package io.granary.node.features.following.link;

import io.granary.node.features.following.link.UpstreamServers.Server;
import io.granary.slots.SlotSet;
import java.util.List;

/**
 * A primary of the upstream with its slots. A server without cluster mode is the only one.
 *
 * @param id the node ID of the primary; empty for a server without cluster mode
 * @param slots the slots that it owns
 * @param servers the primary, and then its replicas
 */
record UpstreamShard(String id, SlotSet slots, List<Server> servers) {

    /** The beginning of the names of links to shards. */
    static final String PREFIX = "shard-";

    /** An upstream without cluster mode. */
    static UpstreamShard only(List<Server> servers) {
        return new UpstreamShard("", SlotSet.ALL, servers);
    }

    /** Whether the upstream is a cluster. */
    boolean isPart() {
        return !id.isEmpty();
    }

    Server primary() {
        return servers.getFirst();
    }
}
