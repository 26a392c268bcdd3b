package io.granary.node;

import io.granary.node.changes.Propagation;
import io.granary.node.condition.ActiveDefrag;
import io.granary.node.condition.ClaimEviction;
import io.granary.node.condition.MemoryAdvice;
import io.granary.node.condition.MemoryGuard;
import io.granary.node.condition.PauseBarrier;
import io.granary.node.config.Configuration;
import io.granary.node.process.IndexRoom;
import io.granary.node.process.MemoryBudget;
import io.granary.node.process.MemoryPart;
import io.granary.node.replication.ReplicationIds;
import io.granary.node.replication.ReplicationLog;
import io.granary.node.snapshot.FileCodecs;
import io.granary.node.spool.SpoolFolder;
import io.granary.node.spool.Spools;
import io.granary.node.system.Machine;
import io.granary.persistence.RdbOrigin;
import io.granary.slots.keyspace.ActiveExpiry;
import io.granary.slots.keyspace.DatabaseNumbers;
import io.granary.slots.keyspace.KeyHash;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import io.netty.buffer.ByteBufAllocator;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The storage of a node: its data outside the heap, the replication log, and what refuses or delays writes to them. The node closes the
 * storage last, when no thread reads it any more.
 *
 * @param expiry removes expired keys
 * @param history the replication log
 * @param spools move what waits for slow readers to disk
 * @param propagation where changes are told: to the log, and to moves of slots
 * @param memoryGuard keeps the data below its limits
 * @param defrag gives back memory that the data no longer need
 * @param claimEviction evicts keys for other consumers of memory
 * @param pauseBarrier waits for the writes that began before a pause
 * @param sourceVersion the highest version of a change for a source that the data or the log have had
 */
record Storage(
        NativeMemory memory, Keyspace keyspace, ActiveExpiry expiry, ReplicationLog history, Spools spools, Propagation propagation,
        MemoryGuard memoryGuard, ActiveDefrag defrag, ClaimEviction claimEviction, PauseBarrier pauseBarrier,
        AtomicLong sourceVersion) implements AutoCloseable {

    /** Stripes of locks in a cluster: many more than there are cores, so that two loops seldom want the same. */
    private static final int STRIPES = 1024;

    /** {@code maxmemory} can be at most four fifths of the reserved address space. */
    private static final int LIMIT_SHARE = 4;
    private static final int RESERVE_SHARE = 5;

    /** @param allocator of the log's blocks, asked for with the first of them */
    static Storage of(Foundation base, Supplier<ByteBufAllocator> allocator) {
        Configuration configuration = base.configuration();
        KeyHash hash = new KeyHash(base.random().nextLong(), base.random().nextLong(), base.random().nextLong());
        boolean clustered = configuration.flag("cluster-enabled").value();
        NativeMemory memory = NativeMemory.reserve(
                reservedBytes(configuration), configuration.flag("disable-thp").value()
                        ? MemoryOptions.SMALL_PAGES : MemoryOptions.DEFAULT);
        int databases = clustered
                ? DatabaseNumbers.countInCluster(configuration.number("cluster-databases").intValue())
                : configuration.number("databases").intValue();
        Keyspace keyspace = new Keyspace(memory, hash, databases, clustered, clustered ? STRIPES : 1);
        ActiveExpiry expiry = new ActiveExpiry(
                keyspace, base.condition()::removesExpired, configuration.number("active-expire-effort")::intValue);
        ReplicationLog history = new ReplicationLog(
                allocator, configuration.number("repl-backlog-size")::value, ReplicationIds.of(base.facts().replicationId()), clustered);
        Propagation propagation = new Propagation(history);
        history.onActivity(propagation::historyChanged);
        count(base.condition().budget(), keyspace, history);
        MemoryGuard memoryGuard = new MemoryGuard(
                keyspace, limitMax(memory), base.clock(), base.random().split(), base.condition(), propagation, configuration);
        ActiveDefrag defrag = new ActiveDefrag(keyspace, base.condition(), base.clock(), base.faults(), configuration);
        memoryGuard.afterEvictions(defrag::help);
        MemoryBudget budget = base.condition().budget();
        ClaimEviction claimEviction = new ClaimEviction(keyspace, memoryGuard, defrag, budget, base.faults());
        budget.claims().evictFrom(claimEviction);
        MemoryAdvice.follow(configuration, base.condition().budget(), base.log());
        Spools spools = new Spools(
                new SpoolFolder(base.surroundings().disk(), configuration::directory, () -> fileBytes(keyspace, configuration),
                        base.names()),
                base.condition().budget(), allocator, base.faults(), base.clock(), base.log());
        history.share(spools.spills());
        return new Storage(memory, keyspace, expiry, history, spools, propagation, memoryGuard, defrag, claimEviction,
                new PauseBarrier(keyspace), new AtomicLong());
    }

    /** The disk space that spools leave free. A node that writes no files by itself needs none for its uncompressed values. */
    private static long fileBytes(Keyspace keyspace, Configuration configuration) {
        boolean writesFiles = configuration.flag("appendonly").value() || !configuration.text("save").isEmpty();
        return writesFiles ? new FileCodecs(configuration).estimate(keyspace) : keyspace.usedMemory();
    }

    private static void count(MemoryBudget budget, Keyspace keyspace, ReplicationLog history) {
        NativeMemory memory = keyspace.memory();
        budget.ledger().count(MemoryPart.DATA, keyspace::usedMemory);
        budget.ledger().count(MemoryPart.FLUSHED, keyspace.flushed()::bytes);
        budget.ledger().count(MemoryPart.SNAPSHOT, keyspace::snapshotBytes);
        budget.ledger().count(MemoryPart.TABLES, keyspace.clientTables()::usedBytes);
        budget.ledger().count(MemoryPart.GAPS, () -> memory.pageBytes() + memory.retainedBytes() - keyspace.clientTables().usedBytes()
                - keyspace.usedMemory() - keyspace.flushed().bytes() - budget.ledger().bytes(MemoryPart.SNAPSHOT));
        budget.ledger().count(MemoryPart.LOG, history::memoryBytes);
        memory.fixedRoom(new IndexRoom(budget, memory.fixedHeap()::usedBytes)::bytes);
    }

    /**
     * The size of the reserved address space. Unused address space costs no memory. It holds the data, a second copy of them during a full
     * sync, and the losses by fragmentation. A small region has denser tables, so a node gets one if that is enough. A large region has
     * room for each {@code maxmemory} that the machine allows.
     */
    private static long reservedBytes(Configuration configuration) {
        long limit = Math.min(configuration.number("maxmemory").value(), NativeMemory.BYTES_MAX);
        long machine = Machine.memoryBytes();
        long least = (limit / LIMIT_SHARE + 1) * RESERVE_SHARE;
        long wanted = limit == 0 ? machine : Math.min(2 * least, Math.max(machine, least));
        return wanted <= NativeMemory.SMALL_BYTES_MAX ? NativeMemory.SMALL_BYTES_MAX : 2 * Math.max(machine, least);
    }

    /** The highest {@code maxmemory} that has an effect, in bytes. */
    static long limitMax(NativeMemory memory) {
        return memory.size() / RESERVE_SHARE * LIMIT_SHARE;
    }

    /** Where the history stands, as a snapshot keeps it, or null; asked with all slots locked. */
    RdbOrigin.@Nullable ReplicationPoint replicationPoint() {
        return !history.hasHistory() ? null : new RdbOrigin.ReplicationPoint(
                history.ids().id(), history.offset(), Math.max(0, history.lastDatabaseInFile()), history.ids().ancestors(),
                history.committedOffset());
    }

    @Override
    public void close() {
        memoryGuard.close();
        spools.close();
        history.close();
        claimEviction.close();
        keyspace.close();
    }
}
