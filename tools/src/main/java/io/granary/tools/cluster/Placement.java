package io.granary.tools.cluster;

import io.granary.node.formation.Location;
import io.granary.node.formation.ReplicaPlacement;
import io.granary.slots.Slot;
import io.granary.slots.SlotRange;
import io.granary.tools.client.Address;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * The slots of each primary in a new cluster, and the primary of each replica. The same nodes in the same order always get the
 * same placement, so that an interrupted creation can be continued.
 *
 * <p>Primaries are taken from the zones and hosts in turn, so that none has more of them than necessary. {@link ReplicaPlacement}
 * chooses the primaries of the replicas.
 *
 * @param slots of each primary
 * @param primaries of each replica
 * @param locations of all nodes
 */
public record Placement(Map<Address, SlotRange> slots, Map<Address, Address> primaries, Map<Address, Location> locations) {

    /**
     * Places nodes.
     *
     * @param told where the nodes say that they are; a node that is missing is in no zone, on the host of its address
     * @param replicasEach how many replicas every primary gets, as far as there are nodes; those left over are dealt out too
     */
    public static Placement of(List<Address> nodes, Map<Address, Location> told, int replicasEach) {
        Map<Address, Location> locations = new HashMap<>();
        nodes.forEach(node -> locations.put(node, told.getOrDefault(node, new Location("", node.host()))));
        Function<Address, Location> location = locations::get;
        List<Address> turns = inTurns(inTurns(nodes, location.andThen(Location::host)), location.andThen(Location::zone));
        int count = Math.max(1, nodes.size() / (1 + replicasEach));
        List<Address> chosen = turns.subList(0, count);
        List<SlotRange> shares = shares(count);
        Map<Address, SlotRange> slots = new LinkedHashMap<>();
        chosen.forEach(primary -> slots.put(primary, shares.get(slots.size())));
        return new Placement(slots, ReplicaPlacement.of(chosen, turns.subList(count, turns.size()), location), locations);
    }

    /** The nodes in a new order: first one node of each group, then the next one of each group, and so on. */
    private static List<Address> inTurns(List<Address> nodes, Function<Address, String> group) {
        Map<String, Integer> seen = new HashMap<>();
        Map<Address, Integer> turn = new HashMap<>();
        nodes.forEach(node -> turn.put(node, seen.merge(group.apply(node), 1, Integer::sum)));
        return nodes.stream().sorted(Comparator.comparing(turn::get)).toList();
    }

    /** Divides all slots into {@code count} ranges whose sizes differ by at most one. */
    static List<SlotRange> shares(int count) {
        List<SlotRange> shares = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            shares.add(new SlotRange(Slot.COUNT * i / count, Slot.COUNT * (i + 1) / count - 1));
        }
        return shares;
    }

    /** The replicas that are on the host of their primary. */
    public List<Address> onOneHost() {
        return together(Location::host);
    }

    /** The replicas that are in the zone of their primary. */
    public List<Address> inOneZone() {
        return together(Location::zone);
    }

    private List<Address> together(Function<Location, String> group) {
        Function<Address, String> of = node -> group.apply(locations.get(node));
        return primaries.entrySet().stream().filter(entry -> !of.apply(entry.getKey()).isEmpty()
                && of.apply(entry.getKey()).equals(of.apply(entry.getValue()))).map(Map.Entry::getKey).toList();
    }
}
