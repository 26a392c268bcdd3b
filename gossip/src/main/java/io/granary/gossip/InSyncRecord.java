package io.granary.gossip;

import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The in-sync set of one shard, as the voters store it. A term has one primary, which gives its records increasing versions.
 *
 * @param members the nodes that may have acknowledged writes: those that have been in sync, until they are replaced or leave the
 *     shard
 * @param set the members of which a majority, including the primary, has each acknowledged write after the floor. It is empty if the shard
 *     no longer has a write quorum
 * @param floor no write after this position was acknowledged without the set
 * @param exclusions for members outside the set, the floor of the earlier record that has removed them. Release 0.7 drops these entries,
 *     which is safe: a member without one counts as removed at the floor
 */
public record InSyncRecord(String shard, long term, long version, Set<NodeId> members, Set<NodeId> set, LogPosition floor,
        Map<NodeId, LogPosition> exclusions) implements PingExtension.OfOwners {

    public InSyncRecord {
        members = Set.copyOf(members);
        set = Set.copyOf(set);
        exclusions = Map.copyOf(exclusions);
    }

    /** A record that inherits no exclusion. */
    public InSyncRecord(String shard, long term, long version, Set<NodeId> members, Set<NodeId> set, LogPosition floor) {
        this(shard, term, version, members, set, floor, Map.of());
    }

    public InSyncRecord withFloor(LogPosition position) {
        return new InSyncRecord(shard, term, version, members, set, position, exclusions);
    }

    public InSyncRecord withExclusions(Map<NodeId, LogPosition> positions) {
        return new InSyncRecord(shard, term, version, members, set, floor, positions);
    }

    /** The position after which no write has needed this member; null if it is in the set, or is no member. */
    public @Nullable LogPosition excludedAt(NodeId node) {
        return members.contains(node) && !set.contains(node) ? exclusions.getOrDefault(node, floor) : null;
    }

    public boolean supersedes(@Nullable InSyncRecord other) {
        return other == null || (term == other.term ? version > other.version : term > other.term);
    }

    /** The final record of this term, which proves nothing. */
    public InSyncRecord closed() {
        return new InSyncRecord(shard, term, Long.MAX_VALUE, Set.of(), Set.of(), LogPosition.NONE);
    }

    public boolean isClosed() {
        return set.isEmpty();
    }

    /** Whether these nodes are more than half of the set. */
    public boolean isMajority(Predicate<NodeId> nodes) {
        return 2 * set.stream().filter(nodes).count() > set.size();
    }
}
