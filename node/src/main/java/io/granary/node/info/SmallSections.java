package io.granary.node.info;

import io.granary.node.client.WriteLease;
import io.granary.node.info.InfoWriter.Part;
import io.granary.node.info.Section.Shown;
import io.granary.node.metrics.Statistics;
import io.granary.slots.keyspace.ActiveExpiry;
import io.granary.slots.keyspace.Keyspace;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryUsage;
import java.util.function.BooleanSupplier;

/**
 * The sections of a few lines: {@code # Modules}, {@code # Cluster}, {@code # Keyspace}, {@code # Debug}, {@code # Lease} and
 * {@code # Jvm}.
 */
public final class SmallSections {

    private SmallSections() {}

    /** One line for each module. */
    public static InfoSection modules() {
        return new Section("Modules", Shown.BY_DEFAULT, out -> {
            for (BuiltInModule module : BuiltInModule.ALL) {
                out.field("module", "name=" + module.name() + ",ver=" + module.version()
                        + ",api=1,filters=0,usedby=[],using=[],options=[]");
            }
        });
    }

    public static InfoSection cluster(boolean enabled, BooleanSupplier awaitsVote, BooleanSupplier bootstrapped) {
        return new Section("Cluster", Shown.BY_DEFAULT, out -> {
            out.field("cluster_enabled", enabled);
            if (enabled && awaitsVote.getAsBoolean()) {
                out.field("cluster_awaits_vote", 1);
            }
            if (enabled && bootstrapped.getAsBoolean()) {
                out.field("cluster_bootstrapped", 1);
            }
        });
    }

    /**
     * A line for each database of a server that holds keys.
     *
     * @param first the first database of the server
     */
    public static InfoSection databases(Keyspace keyspace, ActiveExpiry expiry, int first) {
        return new Section("Keyspace", Shown.BY_DEFAULT, out -> {
            for (int number = 0; number < keyspace.numbers().countAtServer(first); number++) {
                int db = keyspace.numbers().ofClient(first, number);
                long keys = keyspace.sizeForClients(db);
                if (keys > 0 && out.reader().seesDatabase(number)) {
                    out.parts("db" + number, Part.of("keys", keys), Part.of("expires", keyspace.expiring(db)),
                            Part.of("avg_ttl", expiry.averageTtlMs(db)), Part.of("subexpiry", keyspace.expiringHashes(db)));
                } else if (keys > 0 && out.reader().usesDatabase(number)) {
                    // INFO cannot afford to count a tenant's keys. But tools scan only the databases that have a line.
                    out.parts("db" + number, Part.of("keys", 0), Part.of("expires", 0), Part.of("avg_ttl", 0), Part.of("subexpiry", 0));
                }
            }
        });
    }

    /** Details of the event loops, for tests. Operators do not need them. */
    public static InfoSection debug(Statistics statistics) {
        return new Section("Debug", Shown.BY_NAME, out -> out
                .field("eventloop_duration_aof_sum", 0)
                .field("eventloop_duration_cron_sum", statistics.choreNanos() / 1000)
                .field("eventloop_duration_max", statistics.cycleNanosMax() / 1000)
                .field("eventloop_cmd_per_cycle_max", statistics.cycleCommandsMax()));
    }

    /**
     * Until when this node may acknowledge writes. A lease that no client needs may have ended, and counts as held. Without a cluster there
     * is no limit, and a replica never may.
     */
    public static InfoSection lease(WriteLease lease) {
        return new Section("Lease", Shown.WITH_ALL, out -> {
            long nanos = lease.remainingNanos();
            out.field("write_lease_held", nanos > 0 || lease.resting());
            if (nanos != Long.MAX_VALUE) {
                out.field("write_lease_remaining_ms", Math.max(0, nanos / 1_000_000));
            }
        });
    }

    /** The Java virtual machine: heap, collections, and what was allocated on the heap since the start. */
    public static InfoSection jvm(GcPauses pauses) {
        return new Section("Jvm", Shown.WITH_ALL, out -> {
            MemoryUsage heap = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage();
            long collections = 0;
            long millis = 0;
            for (GarbageCollectorMXBean collector : ManagementFactory.getGarbageCollectorMXBeans()) {
                collections += collector.getCollectionCount();
                millis += collector.getCollectionTime();
            }
            var threads = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();
            out.field("jvm_version", Runtime.version().toString())
                    .field("jvm_heap_used", heap.getUsed())
                    .field("jvm_heap_committed", heap.getCommitted())
                    .field("jvm_heap_max", heap.getMax())
                    .field("jvm_gc_count", collections)
                    .field("jvm_gc_millis", millis)
                    .field("jvm_gc_recent_max_pause_ms", pauses.longestMs())
                    .field("jvm_allocated_bytes", threads.getTotalThreadAllocatedBytes());
        });
    }
}
