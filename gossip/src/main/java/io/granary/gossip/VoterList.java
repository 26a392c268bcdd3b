package io.granary.gossip;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One version of the voter list. A cluster has one list per version. In {@code voters} and {@code next}, the IDs are sorted, and
 * {@link #OWNERS} stands for the primaries with slots.
 *
 * @param next the voters of the next version during a change, otherwise null. Each decision then needs a majority of both lists
 * @param forced whether an operator has started this change without the old voters. No decision is possible until it is complete
 */
public record VoterList(long version, List<NodeId> voters, @Nullable List<NodeId> next, boolean forced) {

    /** The maximum number of named voters. */
    public static final int MAX_VOTERS = 9;
    public static final List<NodeId> OWNERS = List.of();
    public static final VoterList FIRST = new VoterList(0, OWNERS, null, false);

    public VoterList {
        voters = List.copyOf(voters);
        next = next == null ? null : List.copyOf(next);
    }

    public boolean isChanging() {
        return next != null;
    }

    /** The voters after the running change, or else the current ones. */
    public List<NodeId> target() {
        return next == null ? voters : next;
    }

    /** Whether decisions need a majority of named nodes. */
    public boolean isNamed() {
        return !voters.isEmpty() || !target().isEmpty();
    }

    /** Whether decisions need a majority of the primaries with slots. */
    public boolean countsOwners() {
        return voters.isEmpty() || target().isEmpty();
    }

    public boolean names(NodeId id) {
        return voters.contains(id) || (next != null && next.contains(id));
    }

    public VoterList changingTo(List<NodeId> chosen) {
        return new VoterList(version + 1, voters, chosen, false);
    }

    public VoterList completed() {
        return new VoterList(version + 1, target(), null, false);
    }
}
