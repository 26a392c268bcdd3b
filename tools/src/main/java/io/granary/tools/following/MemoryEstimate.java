package io.granary.tools.following;

import io.granary.tools.cluster.DataSample;
import io.granary.tools.cluster.Demand;
import io.granary.tools.cluster.MemoryCheck;
import io.granary.tools.cluster.MemoryLimit;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.util.OptionalLong;

/**
 * The size of the data of an upstream, and how much the cluster can take. This is an estimate: Granary stores values in other forms, and
 * the keys may not be spread evenly over the slots.
 *
 * @param freeBytes how much the cluster takes until its first primary nearly reaches {@code maxmemory}; empty without this limit
 */
public record MemoryEstimate(long dataBytes, OptionalLong freeBytes) {

    /** @param standaloneServer the server inside the cluster that gets the keys, counted from 1, or 0 for the cluster itself */
    public static MemoryEstimate of(Upstream upstream, Survey cluster, int standaloneServer) {
        long dataBytes = upstream.primaries().stream().map(UpstreamPrimary::info).mapToLong(MemoryLimit::plainDataBytes).sum();
        return new MemoryEstimate(dataBytes, cluster.primaries().stream()
                .filter(node -> node.maxMemory() > 0 && Demand.share(node, standaloneServer) > 0)
                .mapToLong(node -> (long) (MemoryLimit.freeBytes(node) / Demand.share(node, standaloneServer))).min());
    }

    /**
     * Requires room for the keys of an upstream. A node evicts no key that it follows, and waits for room instead. So an empty cluster is
     * refused only if it is certainly too small. But a node does evict its other keys.
     */
    public static void require(Upstream upstream, Survey cluster, int standaloneServer, MemoryCheck memory) throws IOException {
        require(upstream, cluster, standaloneServer, memory, false);
    }

    /** As the other method. A standby compresses as its active site does, whatever its own setting is. */
    public static void requireForStandby(Upstream active, Survey standby, MemoryCheck memory) throws IOException {
        require(active, standby, 0, memory, true);
    }

    private static void require(Upstream upstream, Survey cluster, int standaloneServer, MemoryCheck memory, boolean standby)
            throws IOException {
        double bytes = 0;
        double leastBytes = 0;
        for (UpstreamPrimary primary : upstream.primaries()) {
            long ofPrimary = standby ? MemoryLimit.dataBytes(primary.info()) : MemoryLimit.plainDataBytes(primary.info());
            bytes += ofPrimary;
            leastBytes += ofPrimary * DataSample.certainShare(primary.connection(), primary.info());
        }
        boolean atRisk = cluster.primaries().stream()
                .anyMatch(node -> Demand.share(node, standaloneServer) > 0 && memory.hadKeys(node.address()));
        Demand demand = memory.newDemand();
        demand.spread(cluster, standaloneServer, (long) bytes);
        double certain = atRisk || bytes == 0 ? 1 : leastBytes / bytes;
        if (atRisk || standby) {
            memory.requireRoom(demand, certain, false);
        } else {
            double plainBytes = bytes;
            memory.requireRoom(demand, certain, () -> leastCompressedBytes(upstream) / plainBytes, false);
        }
    }

    private static double leastCompressedBytes(Upstream upstream) throws IOException {
        double bytes = 0;
        for (UpstreamPrimary primary : upstream.primaries()) {
            bytes += DataSample.leastCompressedBytes(primary.connection(), primary.info());
        }
        return bytes;
    }

    public boolean isEnough() {
        return dataBytes <= freeBytes.orElse(Long.MAX_VALUE);
    }
}
