package io.granary.tools.cluster;

import io.granary.node.condition.Headroom.Limit;
import io.granary.node.process.DataSizing;
import io.granary.node.system.HumanBytes;
import io.granary.tools.client.Address;
import io.granary.tools.client.Caller;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A limit above which a primary evicts keys or refuses writes: its {@code maxmemory}, or the limit of one of its memory groups.
 *
 * @param group the name of the memory group, or {@link #WHOLE_NODE}
 * @param limitBytes 0 for no limit
 * @param evicts false if the node refuses writes instead
 * @param evictedKeys a counter; that of the whole node includes those of its groups
 * @param clusterWide whether the limit grows with the slots of the node
 * @param processBytes the memory limit of the process, if this limit is the part of it that is left for data; otherwise 0
 */
public record MemoryLimit(
        Address node, String group, long usedBytes, long limitBytes, boolean evicts, long evictedKeys, boolean clusterWide,
        long processBytes) {

    /** Stands for {@code maxmemory} in place of the name of a group. */
    static final String WHOLE_NODE = "";

    /** The share of a limit from which a node counts as full. */
    private static final double FULL = 0.95;

    /** A cache under load is a little above its limit now and then. */
    private static final double OVERFULL = 1.01;

    /** An advice raises a limit at least by this factor. */
    private static final double RAISE_MIN = 1.25;

    private static final long MB = 1024 * 1024;
    private static final String GROUP_FIELD = "memory_group_";
    private static final String NO_EVICTION = "noeviction";

    /** The limits in a reply to INFO, {@code maxmemory} first. */
    static List<MemoryLimit> of(Address node, InfoText info) {
        List<MemoryLimit> limits = new ArrayList<>();
        info.fields().keySet().forEach(field -> {
            if (field.startsWith(GROUP_FIELD)) {
                InfoText parts = info.parts(field);
                limits.add(new MemoryLimit(node, field.substring(GROUP_FIELD.length()), parts.number("bytes"), parts.number("limit"),
                        !parts.text("policy").equals(NO_EVICTION), parts.number("evicted"), parts.text("scope").equals("cluster"), 0));
            }
        });
        // a node that is full evicts keys of its groups, whatever its own policy is
        boolean evicts = !info.text("maxmemory_policy").equals(NO_EVICTION) || limits.stream().anyMatch(MemoryLimit::evicts);
        limits.addFirst(new MemoryLimit(
                node, WHOLE_NODE, usedBytes(info), Math.max(0, info.number("maxmemory")), evicts, info.number("evicted_keys"), false, 0));
        return limits;
    }

    static List<MemoryLimit> of(NodeReport node) {
        return of(node.address(), node.info());
    }

    /**
     * This limit for new keys, by the headroom that its node reports. Redis, Valkey and Granary 0.7 report none. The free memory of a
     * machine is no firm limit, so it counts only at a node with {@code maxmemory}.
     */
    MemoryLimit forNewKeys(InfoText info) {
        long headroom = info.number("memory_headroom");
        if (!isOfNode() || headroom < 0 || (limitBytes == 0 && !info.text("memory_headroom_limit").equals(Limit.MEMORY_LIMIT.text()))) {
            return this;
        }
        // the keys may belong to groups with unused reserves
        long free = headroom + of(node, info).stream().skip(1)
                .mapToLong(limit -> Math.max(0, reserveBytes(info, limit.group) - limit.usedBytes)).sum();
        if (!isLimitedByProcess(info)) {
            return free == 0 ? withUsage(Math.max(usedBytes, limitBytes)) : withUsage(limitBytes - free);
        }
        return new MemoryLimit(node, group, usedBytes, usedBytes + free, evicts, evictedKeys, false, info.number("memory_limit"));
    }

    /** Whether a node needs more memory to take more data, and not only a higher {@code maxmemory}. */
    static boolean isLimitedByProcess(InfoText info) {
        return Stream.of(Limit.MEMORY_LIMIT, Limit.MACHINE).map(Limit::text).anyMatch(info.text("memory_headroom_limit")::equals);
    }

    /** The eviction policy of a memory group or of {@link #WHOLE_NODE}; empty if the node has no such group. */
    static String policy(InfoText info, String group) {
        return group.equals(WHOLE_NODE) ? info.text("maxmemory_policy") : info.parts(GROUP_FIELD + group).text("policy");
    }

    /** The reserve of a memory group; 0 for {@link #WHOLE_NODE}. */
    static long reserveBytes(InfoText info, String group) {
        return Math.max(0, info.parts(GROUP_FIELD + group).number("reserve"));
    }

    /** Whether a node has a {@code maxmemory}, or a memory group with a limit. */
    public static boolean isLimited(NodeReport node) {
        return of(node).stream().anyMatch(limit -> limit.limitBytes > 0);
    }

    /** Whether a node has a limit at which it evicts keys. */
    public static boolean isCache(NodeReport node) {
        return node.maxMemory() > 0 && of(node).getFirst().evicts;
    }

    boolean isOfNode() {
        return group.equals(WHOLE_NODE);
    }

    /** Whether the other limit is set, and no higher than this one. */
    boolean isAtLeast(MemoryLimit other) {
        return other.limitBytes > 0 && other.limitBytes <= limitBytes;
    }

    /** The bytes that count towards {@code maxmemory}. Unlike Redis, Granary does not count the backlog. */
    static long usedBytes(InfoText info) {
        long backlog = info.text("granary_version").isEmpty() ? 0 : Math.max(0, info.number("mem_replication_backlog"));
        return Math.max(0, info.number("used_memory") - Math.max(0, info.number("mem_not_counted_for_evict")) - backlog);
    }

    /** About how many bytes the keys of a server take there. */
    public static long dataBytes(InfoText info) {
        long others = Stream.of("used_memory_startup", "mem_replication_backlog", "mem_not_counted_for_evict", "mem_clients_normal")
                .mapToLong(field -> Math.max(0, info.number(field))).sum();
        return Math.max(0, info.number("used_memory") - others);
    }

    /** As {@link #dataBytes}, at a server that does not compress them. */
    public static long plainDataBytes(InfoText info) {
        return dataBytes(info) + Math.max(0, info.number("compression_saved_bytes"));
    }

    /** How many further bytes a node with a {@code maxmemory} takes until it counts as full. */
    public static long freeBytes(NodeReport node) {
        return Math.max(0, of(node).getFirst().forNewKeys(node.info()).bytesUntilFull());
    }

    /** Negative if the limit is nearly reached. */
    long bytesUntilFull() {
        return limitBytes == 0 ? Long.MAX_VALUE : (long) (limitBytes * FULL) - usedBytes;
    }

    /** Negative if the limit is exceeded. */
    long bytesUntilLimit() {
        return limitBytes == 0 ? Long.MAX_VALUE : limitBytes - usedBytes;
    }

    /** This limit at a node that has freed some bytes outside its memory groups. */
    MemoryLimit without(long bytes) {
        return isOfNode() ? withUsage(usedBytes - bytes) : this;
    }

    MemoryLimit withUsage(long bytes) {
        return new MemoryLimit(node, group, bytes, limitBytes, evicts, evictedKeys, clusterWide, processBytes);
    }

    /** The limit with the same name among those of a node. */
    Optional<MemoryLimit> in(List<MemoryLimit> limits) {
        return limits.stream().filter(other -> other.group.equals(group)).findFirst();
    }

    /** Says that so many further bytes do not fit, and how to raise the limit. */
    String lack(long arrivingBytes, Survey cluster) {
        return node + " uses " + HumanBytes.of(usedBytes) + " and would get " + HumanBytes.of(arrivingBytes) + ", but " + name() + " is "
                + HumanBytes.of(limitBytes) + ". " + advice(usedBytes + arrivingBytes, cluster);
    }

    /** Says that the node has refused a key at this limit, and how to raise it. */
    String reached(Survey cluster) {
        return node + " uses " + HumanBytes.of(usedBytes) + ", and " + name() + " is " + HumanBytes.of(limitBytes) + ". "
                + advice(usedBytes, cluster);
    }

    /** Says that the node is above this limit, and how to raise it; empty if it is not, or evicts no keys. */
    Optional<String> excess(Survey cluster) {
        return !evicts || limitBytes == 0 || usedBytes <= limitBytes * OVERFULL ? Optional.empty()
                : Optional.of(node + " uses " + HumanBytes.of(usedBytes) + ", but " + name() + " is " + HumanBytes.of(limitBytes) + ". "
                        + advice(usedBytes, cluster));
    }

    /**
     * Why a node is too small to take the place of a primary, and how to raise its limit; empty if it is not. A replica ignores its limits,
     * so it would lose keys only after a failover.
     *
     * @param onlyEvictions whether to ignore limits at which the node would refuse writes, and keep its keys
     */
    public static Optional<String> lackAsPrimary(NodeReport replica, NodeReport primary, boolean onlyEvictions, Survey cluster) {
        return of(replica).stream().filter(limit -> limit.limitBytes > 0 && !limit.clusterWide && (limit.evicts || !onlyEvictions))
                .flatMap(limit -> limit.lackFor(primary, cluster).stream()).findFirst();
    }

    private Optional<String> lackFor(NodeReport primary, Survey cluster) {
        Optional<MemoryLimit> theirs = primary.reachable() ? in(of(primary)) : Optional.empty();
        long bytes = theirs.map(MemoryLimit::usedBytes).orElse(usedBytes);
        // a full cache is a little above its limit now and then, and its replicas are no smaller for that
        boolean fits = theirs.map(other -> isAtLeast(other) || bytes <= limitBytes)
                .orElse(bytes * FULL <= limitBytes);
        return fits ? Optional.empty() : Optional.of("the data of " + primary.address() + " (" + HumanBytes.of(bytes) + ") do not fit into "
                + node + ", because " + name() + " is " + HumanBytes.of(limitBytes) + ". As a primary, it would "
                + (evicts ? "evict keys. " : "refuse writes. ") + advice(bytes, cluster));
    }

    private String name() {
        if (processBytes > 0) {
            return "the part of its memory (memory-limit " + HumanBytes.of(processBytes) + ") that is left for data";
        }
        return isOfNode() ? "its maxmemory" : "the limit of its memory group " + group;
    }

    private String advice(long neededBytes, Survey cluster) {
        long megabytes = (long) Math.ceil(Math.max(neededBytes / FULL / FULL, limitBytes * RAISE_MIN) / MB);
        if (processBytes > 0) {
            double bytes = Math.max(processBytes * RAISE_MIN, (double) DataSizing.limitFor(megabytes * MB));
            return "Give it " + (long) Math.ceil(bytes / MB) + "mb of memory";
        }
        if (!isOfNode()) {
            return "Raise it in memory-group to " + megabytes + "mb for this node";
        }
        String raise = "CONFIG SET maxmemory " + megabytes + "mb --only-node " + node;
        // a node that is about to be added answers only at its own address
        Caller direct = new Caller(cluster.caller().program(), false, cluster.caller().options());
        return "If its machine has free memory, run "
                + (cluster.find(node).isPresent() ? cluster.command("call", raise) : direct.command("call", node, raise));
    }
}
