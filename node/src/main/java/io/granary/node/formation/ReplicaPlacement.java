package io.granary.node.formation;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Chooses the primary of each replica of a new cluster, so that the copies of a shard fail together as rarely as possible. The same
 * nodes in the same order always get the same placement.
 *
 * <p>Each replica gets the primary with the fewest replicas. If there are several, it gets the one with the lowest {@link #crowding}.
 * Then replicas exchange their primaries in pairs as long as an exchange lowers the crowding of the pair.
 */
public final class ReplicaPlacement {

    /** More than two replicas can share with their primaries, so that the primaries only break a tie, also in an exchange. */
    private static final long SHARD_WEIGHT = 1000;

    private static final int PASSES_MAX = 10;

    private ReplicaPlacement() {}

    /** Where the nodes of a shard are. */
    private record Shard<N>(N primary, Location location, List<Location> replicas) {}

    private static final class Replica<N> {
        final N node;
        final Location location;
        Shard<N> shard;

        Replica(N node, Location location, Shard<N> shard) {
            this.node = node;
            this.location = location;
            this.shard = shard;
            shard.replicas.add(location);
        }

        /** How crowded this replica is by the other copies of its shard. */
        long crowding() {
            List<Location> others = new ArrayList<>(shard.replicas);
            others.remove(location);
            return ReplicaPlacement.crowding(location, shard.location, others);
        }

        void swap(Replica<N> other) {
            Shard<N> mine = shard;
            follow(other.shard);
            other.follow(mine);
        }

        private void follow(Shard<N> next) {
            shard.replicas.remove(location);
            shard = next;
            shard.replicas.add(location);
        }
    }

    /** The primary of each replica. There must be a primary. */
    public static <N> Map<N, N> of(List<N> primaries, List<N> replicas, Function<N, Location> locations) {
        List<Shard<N>> shards = primaries.stream()
                .map(primary -> new Shard<>(primary, locations.apply(primary), new ArrayList<>())).toList();
        List<Replica<N>> placed = new ArrayList<>();
        for (N replica : replicas) {
            Location location = locations.apply(replica);
            placed.add(new Replica<>(replica, location, Collections.min(shards, Comparator
                    .comparingInt((Shard<N> shard) -> shard.replicas.size())
                    .thenComparingLong(shard -> crowding(location, shard.location, shard.replicas)))));
        }
        for (int pass = 0; pass < PASSES_MAX && exchange(placed); pass++) {
            // the next pass may find more
        }
        Map<N, N> primaryOf = new LinkedHashMap<>();
        placed.forEach(replica -> primaryOf.put(replica.node, replica.shard.primary));
        return primaryOf;
    }

    /** The {@linkplain Location#crowding crowding} of a replica in a shard. In a tie, the replica keeps away from the primary. */
    public static long crowding(Location replica, Location primary, Collection<Location> otherReplicas) {
        long byPrimary = replica.crowding(List.of(primary));
        return SHARD_WEIGHT * (byPrimary + replica.crowding(otherReplicas)) + byPrimary;
    }

    /** Makes each exchange that helps. Returns whether there was one. */
    private static <N> boolean exchange(List<Replica<N>> replicas) {
        boolean helped = false;
        for (Replica<N> one : replicas) {
            for (Replica<N> other : one.crowding() == 0 ? List.<Replica<N>>of() : replicas) {
                long before = one.crowding() + other.crowding();
                one.swap(other);
                if (one.crowding() + other.crowding() < before) {
                    helped = true;
                } else {
                    one.swap(other);
                }
            }
        }
        return helped;
    }
}
