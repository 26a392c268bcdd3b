package io.granary.gossip.state;

import io.granary.gossip.Electorate;
import io.granary.gossip.VoterList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The current voters. Elections, leases, confirmations and failure reports all count their majorities here.
 *
 * <p>A slot owner passes its vote on to its successor, so its reply does not count while it may have been replaced. A named voter has no
 * successor, and always counts. Some methods therefore take a second condition, which applies only to the majority of the owners.
 */
public final class Voters {

    private final NodeTable table;
    private VoterList list = VoterList.FIRST;
    private List<Electorate<Node>> electorates = List.of();
    /** The owners for which the electorates were computed; null if the list has changed since. */
    private @Nullable List<Node> computedFor;

    Voters(NodeTable table) {
        this.table = table;
    }

    public VoterList list() {
        return list;
    }

    /** The caller must discard all replies of the previous version. */
    public void list(VoterList adopted) {
        list = adopted;
        computedFor = null;
    }

    public boolean includes(Node node) {
        return includesAsOwner(node) || names(node);
    }

    public boolean includesAsOwner(Node node) {
        return node.ownsSlots() && list.countsOwners();
    }

    public boolean names(Node node) {
        return list.names(node.id);
    }

    /** Whether no node votes, because none is named and none has slots. */
    public boolean isEmpty() {
        return !list.isNamed() && table.owners().isEmpty();
    }

    /** The voters that this node knows. */
    public List<Node> all() {
        return all(table.owners());
    }

    /** Like {@link #all()}, taking these nodes as the owners. */
    public List<Node> all(List<Node> owners) {
        Set<Node> all = new LinkedHashSet<>();
        for (Electorate<Node> each : electorates(owners)) {
            all.addAll(each.members());
        }
        return List.copyOf(all);
    }

    /** The electorate. During a change, the old one and then the new one. */
    public List<Electorate<Node>> electorates() {
        List<Node> owners = table.owners();
        if (computedFor != owners) {
            computedFor = owners;
            electorates = Electorate.allOf(list, owners, table::find);
        }
        return electorates;
    }

    private List<Electorate<Node>> electorates(List<Node> owners) {
        return owners == table.owners() ? electorates() : Electorate.allOf(list, owners, table::find);
    }

    /** The longest round trip to a voter that is not failing. Timeouts that wait for the voters grow with it. */
    public long roundTripMs() {
        long longestMs = 0;
        for (Electorate<Node> each : electorates()) {
            for (Node voter : each.members()) {
                longestMs = Math.max(longestMs, voter.isFailing() ? 0 : voter.roundTrip.ms());
            }
        }
        return longestMs;
    }

    /** The minimum number of voters that a decision needs. */
    public int quorum() {
        return Math.max(electorates().getFirst().quorum(), electorates().getLast().quorum());
    }

    public boolean isMajority(Predicate<Node> agrees) {
        return isMajority(agrees, _ -> true);
    }

    public boolean isMajority(Predicate<Node> agrees, Predicate<Node> countsAsOwner) {
        return isMajority(table.owners(), agrees, countsAsOwner);
    }

    /** Whether the nodes that agree are a majority, taking these nodes as the owners. */
    public boolean isMajority(List<Node> owners, Predicate<Node> agrees, Predicate<Node> countsAsOwner) {
        for (Electorate<Node> each : electorates(owners)) {
            if (!each.isMajority(node -> agrees.test(node) && (!each.owners() || countsAsOwner.test(node)))) {
                return false;
            }
        }
        return true;
    }

    /** The time until which the pledges of a majority are valid; 0 if no majority has pledged. */
    public long majorityUntilMs(ToLongFunction<Node> untilMs, Predicate<Node> countsAsOwner) {
        long endMs = Long.MAX_VALUE;
        for (Electorate<Node> each : electorates()) {
            endMs = Math.min(endMs,
                    each.majorityUntilMs(node -> !each.owners() || countsAsOwner.test(node) ? untilMs.applyAsLong(node) : 0));
        }
        return endMs;
    }
}
