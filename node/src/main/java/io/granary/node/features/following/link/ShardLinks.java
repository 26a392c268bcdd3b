package io.granary.node.features.following.link;

import io.granary.node.features.following.link.UpstreamServers.Server;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Assigns a link to each shard of the upstream. A link stays with its shard when slots move, and when a replica becomes the primary. Not
 * thread-safe.
 */
public final class ShardLinks {

    private static final int ID_CHARS = 8;

    /** The servers of the shard of each link, as far as they are known. */
    private final Map<String, UpstreamShard> known = new HashMap<>();
    /** The servers of the links of an earlier runner. */
    private final Map<String, List<Server>> stored;
    /** The links that the last assignment has given to new shards. */
    private final Set<String> begun = new HashSet<>();

    /** @param stored the servers of the links of an earlier runner, by the name of the link */
    ShardLinks(Map<String, List<Server>> stored) {
        this.stored = new HashMap<>(stored);
    }

    /** Gives each shard the name of its link. */
    Map<String, UpstreamShard> assign(List<UpstreamShard> shards) {
        Map<String, UpstreamShard> assigned = new HashMap<>();
        Set<UpstreamShard> open = new HashSet<>(shards);
        for (UpstreamShard shard : shards) {
            known.entrySet().stream().filter(link -> link.getValue().id().equals(shard.id())).findFirst()
                    .ifPresent(link -> take(link.getKey(), shard, assigned, open));
        }
        for (UpstreamShard shard : List.copyOf(open)) {
            known.entrySet().stream().filter(link -> !assigned.containsKey(link.getKey())
                    && link.getValue().servers().contains(shard.primary()))
                    .findFirst().ifPresent(link -> take(link.getKey(), shard, assigned, open));
        }
        for (UpstreamShard shard : List.copyOf(open)) {
            stored.entrySet().stream().filter(link -> !assigned.containsKey(link.getKey()) && link.getValue().contains(shard.primary()))
                    .findFirst().ifPresent(link -> take(link.getKey(), shard, assigned, open));
        }
        begun.clear();
        for (UpstreamShard shard : List.copyOf(open)) {
            String name = newName(shard, assigned.keySet());
            take(name, shard, assigned, open);
            if (shard.isPart() && !stored.containsKey(name)) {
                begun.add(name);
            }
        }
        known.clear();
        known.putAll(assigned);
        stored.keySet().removeAll(assigned.keySet());
        return assigned;
    }

    /**
     * Whether the last assignment has given this name to a new shard. The shard may have lost all its slots before and have some again.
     * Then the stored state of its link is out of date.
     */
    boolean isNew(String name) {
        return begun.contains(name);
    }

    private static void take(String name, UpstreamShard shard, Map<String, UpstreamShard> assigned, Set<UpstreamShard> open) {
        if (open.remove(shard)) {
            assigned.put(name, shard);
        }
    }

    /** The name for the link to a new shard. */
    public static String newName(UpstreamShard shard, Set<String> used) {
        if (!shard.isPart()) {
            return "";
        }
        String name = UpstreamShard.PREFIX + shard.id().substring(0, Math.min(ID_CHARS, shard.id().length()));
        while (used.contains(name)) {
            name += "-";
        }
        return name;
    }
}
