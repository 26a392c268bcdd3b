package io.granary.node.features.following.link;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.granary.node.features.following.link.UpstreamTopology.Members;
import io.granary.slots.SlotSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Detects that slots of an upstream cluster have left a primary without their keys. The primary has then failed or vanished, and no replica
 * has replaced it: an operator has assigned the slots to another node, or has recreated the cluster. A link to the new owner has no
 * {@link Lineage}, so it would empty slots of which the cluster may have the only copy. The runner therefore keeps the previous shards
 * until the primary is back, or the operator allows the new copy. The same holds for slots that move away from a primary that has lost its
 * data.
 */
final class LostShards {

    /** The shards that the links follow. */
    @GuardedBy("this")
    private List<UpstreamShard> followed;
    /** The IDs of the followed shards that are lost. */
    @GuardedBy("this")
    private Set<String> lost = Set.of();

    /** The IDs of the followed shards whose primaries lack the history of the copy. A next runner finds this out too late. */
    @GuardedBy("this")
    private final Set<String> emptied;

    /**
     * @param followed the shards of an earlier runner
     * @param emptied its {@link #emptied()}
     */
    LostShards(List<UpstreamShard> followed, String emptied) {
        this.followed = followed;
        this.emptied = Stream.of(emptied.split(" ")).filter(id -> !id.isEmpty()).collect(Collectors.toCollection(TreeSet::new));
    }

    /** Processes the current topology of the upstream. Returns the shards to follow, which are none until it has reported any. */
    synchronized List<UpstreamShard> next(Members now) {
        if (now.shards().isEmpty()) {
            return List.of();
        }
        Set<String> known = followed.stream().map(UpstreamShard::id).collect(Collectors.toSet());
        Set<String> before = lost;
        emptied.retainAll(known);
        Set<String> withoutData = Set.copyOf(emptied);
        lost = followed.stream()
                .filter(shard -> withoutData.contains(shard.id())
                        ? !hasOwner(shard, shard.slots(), now) : isLost(shard, before.contains(shard.id()), known, now))
                .map(UpstreamShard::id).collect(Collectors.toSet());
        if (lost.isEmpty()) {
            followed = now.shards();
        }
        return followed;
    }

    /** @param known the IDs of the followed shards */
    private static boolean isLost(UpstreamShard shard, boolean wasLost, Set<String> known, Members now) {
        if (now.alive().contains(shard.id())) {
            return false;
        }
        // a script may remove a primary just after its last slot has moved to one of the others
        boolean removed = !now.failed().contains(shard.id()) && !wasLost;
        SlotSet left = now.shards().stream().filter(owner -> removed && known.contains(owner.id())).map(UpstreamShard::slots)
                .reduce(shard.slots(), SlotSet::minus);
        return !left.isEmpty() && !hasOwner(shard, left, now);
    }

    /** Whether the shard still owns some slots. */
    static boolean hasOwner(UpstreamShard shard, SlotSet slots, Members now) {
        return now.shards().stream().anyMatch(owner -> shard.isContinuedBy(owner) && slots.minus(owner.slots()).isEmpty());
    }

    /** Records what the link of a shard has found out about its primary. */
    synchronized void hasHistory(UpstreamShard shard, boolean has) {
        if (has) {
            emptied.remove(shard.id());
        } else if (shard.isPart()) {
            emptied.add(shard.id());
        }
    }

    /** For the next runner. */
    synchronized String emptied() {
        return String.join(" ", emptied);
    }

    synchronized List<UpstreamShard> followed() {
        return followed;
    }

    synchronized boolean includes(UpstreamShard shard) {
        return lost.contains(shard.id());
    }

    /** Allows new copies of the slots, at the operator's request. Returns the number of lost shards. */
    synchronized int release() {
        Set<String> released = lost;
        followed = followed.stream().filter(shard -> !released.contains(shard.id())).toList();
        lost = Set.of();
        emptied.clear();
        return released.size();
    }
}
