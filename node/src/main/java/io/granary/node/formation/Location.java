package io.granary.node.formation;

/**
 * Where a node runs. The nodes of a zone may fail together, and so may the nodes of a host.
 *
 * @param zone its availability zone, empty when unknown
 * @param host its machine, empty when unknown
 */
public record Location(String zone, String host) {

    /** The location of a node with this {@code machine-name}. If the name is empty, the node's address stands for its machine. */
    public static Location of(String zone, String machine, String address) {
        return new Location(zone, machine.isEmpty() ? address : machine);
    }

    boolean sharesZone(Location other) {
        return !zone.isEmpty() && zone.equals(other.zone);
    }

    boolean sharesHost(Location other) {
        return !host.isEmpty() && host.equals(other.host);
    }
}
