package io.granary.node.formation;

import io.granary.gossip.NodeId;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds failovers that spread the primaries more evenly over machines and zones.
 *
 * <p>One failover may not be enough: a crowded machine may have no shard in common with the empty one. So the plan is a chain, in which
 * each place passes a primary on to the next. Each chain lowers the {@link Crowding}, so the plans come to an end, and none undoes another.
 */
final class SpreadPlan {

    /** A possible failover. */
    record Move(NodeId primary, NodeId replica) {}

    /**
     * How uneven the primaries are, the most important figure first.
     *
     * @param excess how many primaries have to leave their machines until the others are a majority without any one machine
     * @param zones the sum of the squared numbers of primaries in each zone; {@code machines} likewise
     */
    private record Crowding(long excess, long zones, long machines) {
        static final Comparator<Crowding> ORDER =
                Comparator.comparingLong(Crowding::excess).thenComparingLong(Crowding::zones).thenComparingLong(Crowding::machines);
    }

    private final List<NodeId> primaries;
    private final Function<NodeId, String> machine;
    private final Function<NodeId, String> zone;
    private final Crowding present;

    /** @param locations of the primaries and their replicas. Zones count only if each node has one */
    SpreadPlan(List<NodeId> primaries, Map<NodeId, Location> locations) {
        this.primaries = primaries;
        Function<NodeId, Location> location = node -> Objects.requireNonNull(locations.get(node));
        machine = location.andThen(Location::host);
        zone = locations.values().stream().anyMatch(each -> each.zone().isEmpty()) ? _ -> "" : location.andThen(Location::zone);
        present = crowdingAfter(List.of());
    }

    /**
     * A shortest chain that helps; empty if there is none. It begins at the place that gains a primary, so that no other place has a
     * further one in between.
     *
     * @param moves the allowed failovers, the preferred ones first
     */
    List<Move> next(List<Move> moves) {
        return Stream.of(machine, zone)
                .flatMap(place -> primaries.stream().map(place).distinct().map(start -> chainFrom(start, place, moves)))
                .filter(chain -> !chain.isEmpty())
                .min(Comparator.<List<Move>>comparingInt(List::size).thenComparing(this::crowdingAfter, Crowding.ORDER)).orElse(List.of());
    }

    /** Searches breadth first. A chain leaves each place once at most, so it has no shard twice. */
    private List<Move> chainFrom(String start, Function<NodeId, String> place, List<Move> moves) {
        Map<String, List<Move>> leaving = moves.stream().collect(Collectors.groupingBy(move -> place.apply(move.primary())));
        Set<String> reached = new HashSet<>(Set.of(start));
        Queue<List<Move>> chains = new ArrayDeque<>(List.of(List.of()));
        while (!chains.isEmpty()) {
            List<Move> chain = chains.remove();
            for (Move move : leaving.getOrDefault(chain.isEmpty() ? start : place.apply(chain.getFirst().replica()), List.of())) {
                List<Move> longer = Stream.concat(Stream.of(move), chain.stream()).toList();
                if (Crowding.ORDER.compare(crowdingAfter(longer), present) < 0) {
                    return longer;
                }
                if (reached.add(place.apply(move.replica()))) {
                    chains.add(longer);
                }
            }
        }
        return List.of();
    }

    private Crowding crowdingAfter(List<Move> chain) {
        Collection<Long> ofMachines = countsAfter(chain, machine);
        long minority = Math.max(1, (primaries.size() - 1) / 2);
        long excess = ofMachines.stream().mapToLong(count -> Math.max(0, count - minority)).sum();
        return new Crowding(excess, squares(countsAfter(chain, zone)), squares(ofMachines));
    }

    private Collection<Long> countsAfter(List<Move> chain, Function<NodeId, String> place) {
        Map<String, Long> counts = new HashMap<>();
        primaries.forEach(primary -> counts.merge(place.apply(primary), 1L, Long::sum));
        for (Move move : chain) {
            counts.merge(place.apply(move.primary()), -1L, Long::sum);
            counts.merge(place.apply(move.replica()), 1L, Long::sum);
        }
        return counts.values();
    }

    private static long squares(Collection<Long> counts) {
        return counts.stream().mapToLong(count -> count * count).sum();
    }
}
