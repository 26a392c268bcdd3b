package io.granary.slots.keyspace;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A group of keys with its own limit on memory and its own eviction policy.
 *
 * @param prefixes how the names of the keys begin, with one byte in each character; empty if every name belongs to the group
 * @param database the number of the only database whose keys belong to the group, as clients select it; -1 for all databases
 * @param limitBytes the most memory that the keys may take; 0 for no limit
 * @param reserveBytes the memory that keys of other groups cannot use
 * @param clusterWide whether the limit and the reserve are those of all primaries together
 * @param policy null for {@code maxmemory-policy}
 */
public record MemoryGroup(
        String name, List<String> prefixes, int database, long limitBytes, long reserveBytes, boolean clusterWide,
        @Nullable EvictionPolicy policy) {

    /** The name of the group of all keys that belong to no other group. */
    public static final String DEFAULT = "default";

    /** A default group without any limits. */
    static final MemoryGroup PLAIN_DEFAULT = new MemoryGroup(DEFAULT, List.of(), -1, 0, 0, false, null);

    /** The policy of the group on a node with this {@code maxmemory-policy}. */
    public EvictionPolicy policy(EvictionPolicy ofNode) {
        return policy == null ? ofNode : policy;
    }

    /** Whether a key matches this group; it belongs to the first one that it matches. For tools: commands use a {@link GroupMatcher}. */
    public boolean contains(int selected, byte[] key) {
        String text = new String(key, StandardCharsets.ISO_8859_1);
        return !name.equals(DEFAULT) && (database < 0 || database == selected)
                && (prefixes.isEmpty() || prefixes.stream().anyMatch(text::startsWith));
    }
}
