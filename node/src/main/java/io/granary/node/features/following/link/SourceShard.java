package io.granary.node.features.following.link;

import io.granary.node.features.following.link.SourceServers.Server;
import io.granary.slots.SlotSet;
import java.util.List;

/**
 * A primary of the source with its slots. A server without cluster mode is the only one.
 *
 * @param id the node ID of the primary; empty for a server without cluster mode
 * @param slots the slots that it owns
 * @param servers the primary, and then its replicas
 */
record SourceShard(String id, SlotSet slots, List<Server> servers) {

    /** The beginning of the names of links to shards. */
    static final String PREFIX = "shard-";

    /** A source without cluster mode. */
    static SourceShard only(List<Server> servers) {
        return new SourceShard("", SlotSet.ALL, servers);
    }

    /** Whether the source is a cluster. */
    boolean isPart() {
        return !id.isEmpty();
    }

    Server primary() {
        return servers.getFirst();
    }
}
