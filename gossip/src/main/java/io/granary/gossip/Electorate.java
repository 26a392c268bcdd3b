package io.granary.gossip;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * A group of voters, of which a decision needs more than half. All majorities of the cluster are counted here.
 *
 * @param members the voters that can reply
 * @param seats the size of the group, including the voters that are unknown, forgotten or excluded by a forced change
 * @param owners whether the members vote because they own slots, and not because they are named
 */
public record Electorate<N>(List<N> members, int seats, boolean owners) {

    public static <N> Electorate<N> ofOwners(List<N> owners) {
        return new Electorate<>(owners, owners.size(), true);
    }

    /** @param find returns null for an unknown node */
    public static <N> Electorate<N> of(List<NodeId> voters, List<N> owners, Function<NodeId, @Nullable N> find) {
        List<N> known = new ArrayList<>();
        for (NodeId id : voters) {
            N node = find.apply(id);
            if (node != null) {
                known.add(node);
            }
        }
        return voters.isEmpty() ? ofOwners(owners) : new Electorate<>(known, voters.size(), false);
    }

    /** The electorate of a list. During a change, the old one and then the new one. */
    public static <N> List<Electorate<N>> allOf(VoterList list, List<N> owners, Function<NodeId, @Nullable N> find) {
        Electorate<N> first = of(list.voters(), owners, find);
        if (!list.isChanging()) {
            return List.of(first);
        }
        return List.of(list.forced() ? new Electorate<>(List.of(), first.seats, first.owners) : first, of(list.target(), owners, find));
    }

    public int quorum() {
        return seats / 2 + 1;
    }

    public int count(Predicate<N> agrees) {
        int count = 0;
        for (N member : members) {
            count += agrees.test(member) ? 1 : 0;
        }
        return count;
    }

    public boolean isMajority(Predicate<N> agrees) {
        return count(agrees) >= quorum();
    }

    /** The latest time that the values of a majority reach; 0 if too few voters are known. */
    public long majorityUntilMs(ToLongFunction<N> untilMs) {
        long[] endsMs = new long[members.size()];
        for (int i = 0; i < endsMs.length; i++) {
            endsMs[i] = untilMs.applyAsLong(members.get(i));
        }
        Arrays.sort(endsMs);
        return endsMs.length < quorum() ? 0 : endsMs[endsMs.length - quorum()];
    }
}
