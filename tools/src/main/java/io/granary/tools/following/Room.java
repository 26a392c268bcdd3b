package io.granary.tools.following;

import io.granary.tools.cluster.Demand;
import io.granary.tools.cluster.MemoryLimit;
import io.granary.tools.cluster.Survey;
import java.util.OptionalLong;

/**
 * The size of the data of an upstream, and how much the cluster can take. This is an estimate: Granary stores values in other forms, and
 * the keys may not be spread evenly over the slots.
 *
 * @param freeBytes how much the cluster takes until its first primary nearly reaches {@code maxmemory}; empty without this limit
 */
public record Room(long dataBytes, OptionalLong freeBytes) {

    /** @param standaloneServer the server inside the cluster that gets the keys, counted from 1, or 0 for the cluster itself */
    public static Room of(Upstream upstream, Survey cluster, int standaloneServer) {
        long dataBytes = upstream.primaries().stream().map(UpstreamPrimary::info).mapToLong(MemoryLimit::dataBytes).sum();
        return new Room(dataBytes, cluster.primaries().stream()
                .filter(node -> node.maxMemory() > 0 && Demand.share(node, standaloneServer) > 0)
                .mapToLong(node -> (long) (MemoryLimit.freeBytes(node) / Demand.share(node, standaloneServer))).min());
    }

    public boolean isEnough() {
        return dataBytes <= freeBytes.orElse(Long.MAX_VALUE);
    }
}
