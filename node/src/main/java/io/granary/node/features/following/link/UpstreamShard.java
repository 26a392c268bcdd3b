package io.granary.node.features.following.link;

import io.granary.node.features.following.link.UpstreamServers.Server;
import io.granary.slots.SlotSet;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A primary of the upstream with its slots. A server without cluster mode is the only one.
 *
 * @param id the node ID of the primary; empty for a server without cluster mode
 * @param slots the slots that it owns
 * @param servers the primary, and then its replicas
 */
public record UpstreamShard(String id, SlotSet slots, List<Server> servers) {

    /** The beginning of the names of links to shards. */
    static final String PREFIX = "shard-";

    /** An upstream without cluster mode. */
    static UpstreamShard only(List<Server> servers) {
        return new UpstreamShard("", SlotSet.ALL, servers);
    }

    /** Shards as lines such as {@code ID;0-5460;10.0.0.1:7001 10.0.0.2:7001}. */
    static String text(List<UpstreamShard> shards) {
        return shards.stream().map(shard -> shard.id + ";" + shard.slots + ";" + Server.text(shard.servers))
                .sorted().collect(Collectors.joining("\n"));
    }

    /** Reads what {@link #text} has written. */
    static List<UpstreamShard> parse(String text) {
        return text.lines().map(line -> line.split(";", -1))
                .map(parts -> new UpstreamShard(parts[0], SlotSet.parse(parts[1]), Server.parse(parts[2]))).toList();
    }

    /** Whether an owner gets the link of this shard. For an owner at one of its addresses, the lineage of the link decides. */
    boolean isContinuedBy(UpstreamShard owner) {
        return owner.id.equals(id) || servers.contains(owner.primary());
    }

    /** Whether the upstream is a cluster. */
    boolean isPart() {
        return !id.isEmpty();
    }

    Server primary() {
        return servers.getFirst();
    }
}
