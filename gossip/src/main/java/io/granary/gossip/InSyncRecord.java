package io.granary.gossip;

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
 */
public record InSyncRecord(String shard, long term, long version, Set<NodeId> members, Set<NodeId> set, LogPosition floor)
        implements PingExtension.OfOwners {

    public InSyncRecord {
        members = Set.copyOf(members);
        set = Set.copyOf(set);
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
