package io.granary.node.formation;

import java.util.Collection;

/**
 * Where a node runs. The nodes of a zone may fail together, and so may the nodes of a host.
 *
 * @param zone its availability zone, empty when unknown
 * @param host its machine, empty when unknown
 */
public record Location(String zone, String host) {

    /** A shared machine weighs as much as this number of shared zones. */
    private static final long MACHINE_WEIGHT = 100;

    /** The location of a node with this {@code machine-name}. If the name is empty, the node's address stands for its machine. */
    public static Location of(String zone, String machine, String address) {
        return new Location(zone, machine.isEmpty() ? address : machine);
    }

    /** How much of this location other nodes share, whatever their roles. Each choice of a shard for a node minimizes it. */
    public long crowding(Collection<Location> others) {
        long crowding = 0;
        for (Location other : others) {
            crowding += (sharesHost(other) ? MACHINE_WEIGHT : 0) + (sharesZone(other) ? 1 : 0);
        }
        return crowding;
    }

    /** How much of this location all other nodes share. It is 0 unless they are all in this zone or on this host. */
    long confinement(Collection<Location> others) {
        return (others.stream().allMatch(this::sharesHost) ? MACHINE_WEIGHT : 0) + (others.stream().allMatch(this::sharesZone) ? 1 : 0);
    }

    private boolean sharesZone(Location other) {
        return !zone.isEmpty() && zone.equals(other.zone);
    }

    private boolean sharesHost(Location other) {
        return !host.isEmpty() && host.equals(other.host);
    }
}
