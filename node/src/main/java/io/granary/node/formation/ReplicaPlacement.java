package io.granary.node.formation;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Decides which replica follows which primary, so that the nodes of a shard fail together as rarely as possible. The same nodes in the
 * same order always get the same placement.
 *
 * <p>It is a local search. A new replica joins the shard with the fewest nodes, and among several the one with the lowest
 * {@link #crowding}. Then pairs of replicas exchange their primaries as long as that lowers the crowding.
 *
 * <p>In a running cluster, an exchange costs two full syncs. So {@link #nextExchange} chooses the best partner instead of the first, and
 * ignores the roles, which the next failover changes.
 */
public final class ReplicaPlacement<N> {

    /** More than two replicas can share with their primaries, so that the primaries only break a tie, also in an exchange. */
    private static final long SHARD_WEIGHT = 1000;

    private static final int PASSES_MAX = 10;

    private final List<Shard<N>> shards = new ArrayList<>();
    private final Map<N, Replica<N>> replicas = new LinkedHashMap<>();
    private final Function<N, Location> locations;

    /**
     * Half of an exchange: a replica replaces one of another primary. The gains say how much the {@linkplain Location#confinement
     * confinement} and the {@linkplain Location#crowding crowding} of that primary's shard decrease.
     */
    public record Move<N>(N replica, N primary, long confinementGain, long crowdingGain) {

        public boolean improvesShard() {
            return confinementGain > 0 || crowdingGain > 0;
        }
    }

    /** Two replicas exchange their primaries. The first move always improves its shard. */
    public record Exchange<N>(Move<N> first, Move<N> second) {

        public List<Move<N>> moves() {
            return List.of(first, second);
        }

        private long confinementGain() {
            return first.confinementGain + second.confinementGain;
        }

        private long crowdingGain() {
            return first.crowdingGain + second.crowdingGain;
        }
    }

    /** @param location of the primary */
    private record Shard<N>(N primary, Location location, List<Location> nodes) {}

    private static final class Replica<N> {
        final N node;
        final Location location;
        Shard<N> shard;

        Replica(N node, Location location, Shard<N> shard) {
            this.node = node;
            this.location = location;
            this.shard = shard;
            shard.nodes.add(location);
        }

        List<Location> others() {
            List<Location> others = new ArrayList<>(shard.nodes);
            others.remove(location);
            return others;
        }

        boolean isCrowded() {
            return location.crowding(others()) > 0;
        }

        long crowdingInPlaceOf(Replica<N> other) {
            return crowding(location, other.shard.location, other.others());
        }

        Move<N> replacing(Replica<N> other) {
            List<Location> rest = other.others();
            return new Move<>(node, other.shard.primary, other.location.confinement(rest) - location.confinement(rest),
                    other.location.crowding(rest) - location.crowding(rest));
        }

        void swap(Replica<N> other) {
            Shard<N> mine = shard;
            follow(other.shard);
            other.follow(mine);
        }

        private void follow(Shard<N> next) {
            shard.nodes.remove(location);
            shard = next;
            shard.nodes.add(location);
        }
    }

    /** @param nodes the present nodes of a primary's shard. They include the primary, unless it will leave the cluster. */
    public ReplicaPlacement(List<N> primaries, Function<N, List<N>> nodes, Function<N, Location> locations) {
        this.locations = locations;
        for (N primary : primaries) {
            Shard<N> shard = new Shard<>(primary, locations.apply(primary), new ArrayList<>());
            shards.add(shard);
            for (N node : nodes.apply(primary)) {
                if (node.equals(primary)) {
                    shard.nodes.add(shard.location);
                } else {
                    replicas.put(node, new Replica<>(node, locations.apply(node), shard));
                }
            }
        }
    }

    /** The primary of each replica of a new cluster. There must be a primary. */
    public static <N> Map<N, N> of(List<N> primaries, List<N> replicas, Function<N, Location> locations) {
        return new ReplicaPlacement<N>(primaries, List::of, locations).assign(replicas);
    }

    /**
     * The {@linkplain Location#crowding crowding} of a replica in a shard. In a tie, the replica keeps away from the primary.
     *
     * @param others the other nodes of the shard, including the primary
     */
    static long crowding(Location replica, Location primary, Collection<Location> others) {
        return SHARD_WEIGHT * replica.crowding(others) + replica.crowding(List.of(primary));
    }

    /** Chooses the primaries of these replicas, which may be new or present. All other replicas stay. There must be a primary. */
    public Map<N, N> assign(List<N> nodes) {
        List<Replica<N>> movable = nodes.stream().map(node -> replicas.computeIfAbsent(node, this::place)).toList();
        for (int pass = 0; pass < PASSES_MAX && improve(movable); pass++) {
            // the next pass may find more
        }
        Map<N, N> primaryOf = new LinkedHashMap<>();
        movable.forEach(replica -> primaryOf.put(replica.node, replica.shard.primary));
        return primaryOf;
    }

    private Replica<N> place(N node) {
        Location location = locations.apply(node);
        return new Replica<>(node, location, Collections.min(shards, Comparator.comparingInt((Shard<N> shard) -> shard.nodes.size())
                .thenComparingLong(shard -> crowding(location, shard.location, shard.nodes))));
    }

    /** Makes each exchange that helps. Returns whether there was one. */
    private boolean improve(List<Replica<N>> movable) {
        boolean helped = false;
        for (Replica<N> one : movable) {
            for (Replica<N> other : one.isCrowded() ? movable : List.<Replica<N>>of()) {
                if (one.crowdingInPlaceOf(other) + other.crowdingInPlaceOf(one)
                        < one.crowdingInPlaceOf(one) + other.crowdingInPlaceOf(other)) {
                    one.swap(other);
                    helped = true;
                }
            }
        }
        return helped;
    }

    /**
     * Makes all exchanges that confine no further shard to a zone or host, and returns them in order. The search ends, because each one
     * lowers the confinement, or keeps it and lowers the crowding.
     */
    public List<Exchange<N>> exchanges() {
        Predicate<Exchange<N>> confinesNone = exchange -> exchange.moves().stream().allMatch(move -> move.confinementGain >= 0);
        List<Exchange<N>> exchanges = new ArrayList<>();
        for (Optional<Exchange<N>> next = nextExchange(confinesNone); next.isPresent(); next = nextExchange(confinesNone)) {
            exchanges.add(next.get());
            replica(next.get().first).swap(replica(next.get().second));
        }
        return exchanges;
    }

    private Replica<N> replica(Move<N> move) {
        return Objects.requireNonNull(replicas.get(move.replica));
    }

    /** The best safe exchange for the first crowded replica that has one. */
    public Optional<Exchange<N>> nextExchange(Predicate<Exchange<N>> isSafe) {
        Comparator<Exchange<N>> byGain = Comparator.<Exchange<N>>comparingLong(Exchange::confinementGain)
                .thenComparingLong(Exchange::crowdingGain);
        return replicas.values().stream().filter(Replica::isCrowded)
                .flatMap(crowded -> replicas.values().stream().flatMap(partner -> usefulExchange(crowded, partner).stream())
                        .filter(isSafe).max(byGain).stream())
                .findFirst();
    }

    /** A small shard may be able to leave its single zone or host only by crowding a larger shard more. That is worth it. */
    private Optional<Exchange<N>> usefulExchange(Replica<N> crowded, Replica<N> partner) {
        Exchange<N> exchange = new Exchange<>(partner.replacing(crowded), crowded.replacing(partner));
        boolean freesSmallerShard = exchange.first.confinementGain > 0 && crowded.shard.nodes.size() < partner.shard.nodes.size();
        return exchange.first.improvesShard() && (exchange.crowdingGain() > 0 || freesSmallerShard)
                ? Optional.of(exchange) : Optional.empty();
    }
}
