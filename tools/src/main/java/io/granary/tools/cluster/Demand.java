package io.granary.tools.cluster;

import io.granary.slots.Slot;
import io.granary.slots.keyspace.MemoryGroup;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.granary.tools.client.Address;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The memory that keys will take at their targets, for each {@link MemoryLimit}. For one thread. */
public final class Demand {

    private record Place(Address node, String group) {}

    private final Map<Address, List<MemoryGroup>> groups;
    private final Map<Place, Long> bytes = new HashMap<>();

    /** @param groups the memory groups of the nodes that have some */
    Demand(Map<Address, List<MemoryGroup>> groups) {
        this.groups = groups;
    }

    /** Adds keys whose names are unknown, so that they count for no memory group. */
    public void add(Address node, long someBytes) {
        add(node, MemoryLimit.WHOLE_NODE, someBytes);
    }

    /** @param database as clients select it */
    public void add(Address node, int database, byte[] key, long keyBytes) {
        add(node, keyBytes);
        List<MemoryGroup> ofNode = groups.get(node);
        if (ofNode != null) {
            add(node, ofNode.stream().filter(group -> group.contains(database, key)).findFirst().map(MemoryGroup::name)
                    .orElse(MemoryGroup.DEFAULT), keyBytes);
        }
    }

    /**
     * Adds the keys of a server, which are taken to be spread evenly over the slots.
     *
     * @param standaloneServer the server inside the cluster that gets the keys, counted from 1, or 0 for the cluster itself
     */
    public void spread(Survey cluster, int standaloneServer, long dataBytes) {
        cluster.primaries().forEach(primary -> add(primary.address(), (long) (dataBytes * share(primary, standaloneServer))));
    }

    /** The part of the keys that {@link #spread} gives to a primary, from 0 to 1. */
    public static double share(NodeReport primary, int standaloneServer) {
        if (standaloneServer == 0) {
            return (double) primary.slots().size() / Slot.COUNT;
        }
        return primary.slots().contains(StandaloneDatabases.slotOfServer(standaloneServer - 1)) ? 1 : 0;
    }

    private void add(Address node, String group, long someBytes) {
        bytes.merge(new Place(node, group), someBytes, Long::sum);
    }

    long bytesFor(MemoryLimit limit) {
        return bytes.getOrDefault(new Place(limit.node(), limit.group()), 0L);
    }
}
