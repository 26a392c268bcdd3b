package io.granary.tools.following;

import io.granary.slots.Slot;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * The size of the data of an upstream, and how much the cluster can take. This is an estimate: Granary stores values in other forms, and
 * the keys may not be spread evenly over the slots.
 *
 * @param freeBytes how much the cluster takes until its first primary reaches {@code maxmemory}; empty without this limit
 */
public record Room(long dataBytes, OptionalLong freeBytes) {

    /** @param standaloneServer the server inside the cluster that gets the keys, counted from 1, or 0 for the cluster itself */
    public static Room of(Upstream upstream, Survey cluster, int standaloneServer) {
        long dataBytes = upstream.primaries().stream().map(UpstreamPrimary::info).mapToLong(Room::dataBytes).sum();
        return new Room(dataBytes, cluster.primaries().stream()
                .filter(node -> node.info().number("maxmemory") > 0 && share(node, standaloneServer) > 0)
                .mapToLong(node -> (long) (free(node) / share(node, standaloneServer))).min());
    }

    private static long dataBytes(InfoText info) {
        long others = Stream.of("used_memory_startup", "mem_replication_backlog", "mem_not_counted_for_evict")
                .mapToLong(field -> Math.max(0, info.number(field))).sum();
        return Math.max(0, info.number("used_memory") - others);
    }

    private static long free(NodeReport node) {
        return Math.max(0, node.info().number("maxmemory") - node.limitedBytes());
    }

    /** The part of the keys that a primary gets, from 0 to 1. */
    private static double share(NodeReport node, int standaloneServer) {
        if (standaloneServer == 0) {
            return (double) node.slots().size() / Slot.COUNT;
        }
        return node.slots().contains(StandaloneDatabases.slotOfServer(standaloneServer - 1)) ? 1 : 0;
    }

    public boolean isEnough() {
        return dataBytes <= freeBytes.orElse(Long.MAX_VALUE);
    }
}
