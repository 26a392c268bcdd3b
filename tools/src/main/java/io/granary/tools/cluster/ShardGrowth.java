package io.granary.tools.cluster;

import io.granary.slots.SlotSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntToLongFunction;
import java.util.function.ToLongBiFunction;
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

    /**
     * Why the keys that a shard must keep would not fit into one of its nodes, and how to raise its limit; empty if they would.
     *
     * @param primary the node that imports the slots
     */
    public Optional<String> lack(NodeReport node, NodeReport primary, Survey cluster) {
        for (MemoryLimit limit : MemoryLimit.of(node)) {
            ToLongBiFunction<String, NodeReport> kept =
                    evictsFor(limit, primary) ? (group, holder) -> protectedBytes(primary, group, holder) : ShardGrowth::bytes;
            long presentBytes = presentBytes(limit.group(), kept) + unusedReserves(node, limit, kept);
            // no key of a slot can be evicted while the slot is migrating
            long neededBytes = Math.max(arrivingBytes(limit.group(), kept), limit.isOfNode() ? largestSlotBytes() : 0);
            if (exceeds(limit, presentBytes, neededBytes)) {
                long usedBytes = Math.max(presentBytes, presentBytes(limit.group(), ShardGrowth::bytes));
                return Optional.of(limit.withUsage(usedBytes).lack(neededBytes, cluster));
            }
        }
        return Optional.empty();
    }

    /** Whether all keys together exceed a limit of a node. */
    public boolean overfills(NodeReport node) {
        ToLongBiFunction<String, NodeReport> all = ShardGrowth::bytes;
        return MemoryLimit.of(node).stream().anyMatch(limit ->
                exceeds(limit, presentBytes(limit.group(), all) + unusedReserves(node, limit, all), arrivingBytes(limit.group(), all)));
    }

    /** Whether the primary's evictions keep the shard within a limit. A replica may have a lower one. */
    private static boolean evictsFor(MemoryLimit limit, NodeReport primary) {
        return limit.in(MemoryLimit.of(primary)).filter(limit::isAtLeast).isPresent();
    }

    /** @param counted the bytes that count of a holder's keys in a group */
    private long presentBytes(String group, ToLongBiFunction<String, NodeReport> counted) {
        return owner == null ? 0 : counted.applyAsLong(group, owner);
    }

    private long arrivingBytes(String group, ToLongBiFunction<String, NodeReport> counted) {
        return (long) arriving.keySet().stream().mapToDouble(source -> share(source) * counted.applyAsLong(group, source)).sum();
    }

    /** The parts of a node's reserves that the counted keys will not fill. No other group may use them. */
    private long unusedReserves(NodeReport node, MemoryLimit limit, ToLongBiFunction<String, NodeReport> counted) {
        return !limit.isOfNode() ? 0 : MemoryLimit.of(node).stream().map(MemoryLimit::group).mapToLong(group ->
                Math.max(0, MemoryLimit.reserveBytes(node.info(), group) - presentBytes(group, counted) - arrivingBytes(group, counted)))
                .sum();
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

    private static long bytes(String group, NodeReport holder) {
        return MemoryLimit.of(holder).stream().filter(limit -> limit.group().equals(group)).mapToLong(MemoryLimit::usedBytes).sum();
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
