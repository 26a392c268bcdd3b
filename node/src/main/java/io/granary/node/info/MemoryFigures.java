package io.granary.node.info;

import io.granary.node.client.ClientRegistry;
import io.granary.node.condition.ActiveDefrag;
import io.granary.node.config.LongSetting;
import io.granary.node.metrics.Rates;
import io.granary.node.replication.ReplicationLog;
import io.granary.node.system.Machine;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.TableFigures;
import io.granary.slots.memory.NativeMemory;

/** The memory of a node, measured on request. */
public final class MemoryFigures {

    private final Keyspace keyspace;
    private final NativeMemory memory;
    private final ClientRegistry registry;
    private final ReplicationLog history;
    private final LongSetting backlogBytes;
    private final Rates rates;
    private final ActiveDefrag defrag;
    private final long startup;
    private final Sampled<Long> resident = new Sampled<>(Machine::residentBytes, 2);
    private final Sampled<Long> system = new Sampled<>(Machine::memoryBytes, 1000);

    public MemoryFigures(
            Keyspace keyspace, NativeMemory memory, ClientRegistry registry, ReplicationLog history,
            LongSetting backlogBytes, Rates rates, ActiveDefrag defrag) {
        this.defrag = defrag;
        this.memory = memory;
        this.keyspace = keyspace;
        this.registry = registry;
        this.history = history;
        this.backlogBytes = backlogBytes;
        this.rates = rates;
        this.startup = keyspace.usedMemory();
    }

    /**
     * All in bytes.
     *
     * @param used data and clients' buffers: what {@code maxmemory} limits, and the buffers
     * @param data records and tables, exactly as allocated
     * @param flushed the keys that UNDO FLUSHALL can bring back
     * @param snapshot old parts of large values that a running snapshot still needs
     * @param clientTables subscriptions, tracking prefixes, and watched or awaited keys
     * @param committed pages that hold any of these four
     * @param retained free pages that the system has not got back yet
     * @param resident the whole process, the JVM included
     * @param history the replication log
     * @param backlog the part of it that is kept even if no replica is behind
     * @param replicas what replicas that are behind need beyond that, and what is on its way to them
     * @param tables what the tables of the keyspace take
     * @param defragPercent the share of a core that compaction may take now; 0 if it is not running
     */
    public record Snapshot(
            long used, long peak, long startup, long data, long flushed, long snapshot, long clientTables, TableFigures tables,
            long committed, long retained, long clients, long history, long backlog, long replicas, long resident, long heap,
            long system, int defragPercent) {

        /** All that is in the pages. */
        public long allocated() {
            return data + flushed + snapshot + clientTables;
        }

        /** The unused parts of the pages. The figures are read one after the other, so their difference might be negative. */
        public long gaps() {
            return Math.max(0, committed - allocated());
        }

        /** The pages for which the system provides memory. */
        public long pages() {
            return committed + retained;
        }

        public long overhead() {
            return startup + tables.bytes() + clients + backlog + replicas;
        }

        public long dataset() {
            return Math.max(0, used - overhead());
        }

        /** Pages over what is in them, 1 for an empty node. */
        public double fragmentation() {
            return allocated() == 0 ? 1 : (double) committed / allocated();
        }

        /** All pages over those in use, 1 for an empty node. */
        public double retention() {
            return committed == 0 ? 1 : (double) pages() / committed;
        }
    }

    private TableFigures tables() {
        TableFigures sum = TableFigures.NONE;
        for (int database = 0; database < keyspace.databases(); database++) {
            sum = sum.plus(keyspace.tables(database));
        }
        return sum;
    }

    public Snapshot now() {
        long data = keyspace.usedMemory();
        long clients = registry.bufferBytes();
        long log = history.memoryBytes();
        long backlog = Math.min(log, backlogBytes.value());
        long replicas = log - backlog + registry.sums().replicaBufferBytes();
        long used = data + clients + backlog + replicas;
        long heap = Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
        return new Snapshot(
                used, rates.peakMemory(used), startup, data, keyspace.flushed().bytes(), keyspace.snapshotBytes(),
                keyspace.clientTables().usedBytes(), tables(),
                memory.pageBytes(), memory.retainedBytes(), clients, log, backlog, replicas, resident.value(), heap,
                system.value(), defrag.effort());
    }
}
