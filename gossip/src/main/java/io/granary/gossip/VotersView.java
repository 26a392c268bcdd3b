package io.granary.gossip;

import java.util.List;
import java.util.function.Predicate;

/**
 * The voters in a {@link ClusterView}.
 *
 * @param owners the primaries with slots, sorted
 * @param witnesses the members that store no data ({@code cluster-witness})
 */
public record VotersView(VoterList list, List<NodeId> owners, List<NodeId> witnesses) {

    /** The electorate. During a change, the old one and then the new one. Forgotten voters are among their members. */
    public List<Electorate<NodeId>> electorates() {
        return Electorate.allOf(list, owners, id -> id);
    }

    /** All nodes that vote now. */
    public List<NodeId> ids() {
        return electorates().stream().flatMap(each -> each.members().stream()).distinct().toList();
    }

    public boolean isMajority(Predicate<NodeId> agrees) {
        return electorates().stream().allMatch(each -> each.isMajority(agrees));
    }

    /** The minimum number of voters that a decision needs. */
    public int quorum() {
        return electorates().stream().mapToInt(Electorate::quorum).max().orElseThrow();
    }
}
