package io.granary.tools.cluster;

import io.granary.slots.SlotSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The data of a shard after planned slot migrations. Slots have to leave some free memory at their target, because their clients come with
 * them. They are taken to have the same shares of memory groups and of expiring keys as all keys of their source.
 *
 * @param owner the shard's current primary; null for a new shard
 * @param arriving the slots that arrive, by their current owners
 * @param slotBytes the memory usage of each slot
 */
public record ShardGrowth(@Nullable NodeReport owner, Map<NodeReport, SlotSet> arriving, IntToLongFunction slotBytes) {

    /** Why the keys that a node may not evict would not fit into it, and how to raise its limit; empty if they would. */
    public Optional<String> lack(NodeReport node, Survey cluster) {
        for (MemoryLimit limit : MemoryLimit.of(node)) {
            long presentBytes = owner == null ? 0 : protectedBytes(node, limit.group(), owner);
            double arrivingBytes = arriving.keySet().stream()
                    .mapToDouble(source -> share(source) * protectedBytes(node, limit.group(), source)).sum();
            // no key of a slot can be evicted while the slot is migrating
            long neededBytes = Math.max((long) arrivingBytes, limit.isOfNode() ? largestSlotBytes() : 0);
            if (exceeds(limit, presentBytes, neededBytes)) {
                return Optional.of(limit.withUsage(bytes(limit.group(), owner)).lack(neededBytes, cluster));
            }
        }
        return Optional.empty();
    }

    /** Whether all keys together exceed a limit of a node. */
    public boolean overfills(NodeReport node) {
        return MemoryLimit.of(node).stream().anyMatch(limit -> exceeds(limit, bytes(limit.group(), owner),
                (long) arriving.keySet().stream().mapToDouble(source -> share(source) * bytes(limit.group(), source)).sum()));
    }

    /** A cluster-wide limit grows with the slots. */
    private static boolean exceeds(MemoryLimit limit, long presentBytes, long arrivingBytes) {
        return !limit.clusterWide() && arrivingBytes > Math.max(0, limit.withUsage(presentBytes).bytesUntilFull());
    }

    /** The part of its data that a source gives to this shard. */
    private double share(NodeReport source) {
        long bytes = IntStream.of(arriving.getOrDefault(source, SlotSet.EMPTY).toArray()).mapToLong(slotBytes).sum();
        return Math.min(1, (double) bytes / Math.max(1, bytes(MemoryLimit.WHOLE_NODE, source)));
    }

    private long largestSlotBytes() {
        return arriving.values().stream().flatMapToInt(slots -> IntStream.of(slots.toArray())).mapToLong(slotBytes).max().orElse(0);
    }

    private static long bytes(String group, @Nullable NodeReport holder) {
        return holder == null ? 0
                : MemoryLimit.of(holder).stream().filter(limit -> limit.group().equals(group)).mapToLong(MemoryLimit::usedBytes).sum();
    }

    /** The bytes of a holder's keys in a group that the policies of a node would not let it evict. */
    private static long protectedBytes(NodeReport node, String group, NodeReport holder) {
        long bytes = bytes(group, holder);
        if (group.equals(MemoryLimit.WHOLE_NODE) && MemoryLimit.of(node).size() > 1) {
            List<MemoryLimit> groups = MemoryLimit.of(holder).stream().filter(limit -> !limit.isOfNode()).toList();
            return bytes - groups.stream().mapToLong(each -> each.usedBytes() - protectedBytes(node, each.group(), holder)).sum();
        }
        String policy = MemoryLimit.policy(node.info(), group);
        return policy.startsWith("allkeys") ? 0 : policy.startsWith("volatile") ? (long) (bytes * permanentShare(holder.info())) : bytes;
    }

    /** The part of the keys that have no expiry. */
    private static double permanentShare(InfoText info) {
        List<InfoText> databases = info.fields().keySet().stream().filter(field -> field.matches("db\\d+")).map(info::parts).toList();
        long keys = databases.stream().mapToLong(database -> database.number("keys")).sum();
        return keys <= 0 ? 1 : 1 - (double) databases.stream().mapToLong(database -> database.number("expires")).sum() / keys;
    }
}
