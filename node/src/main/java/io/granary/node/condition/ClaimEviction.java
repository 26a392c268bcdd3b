package io.granary.node.condition;

import io.granary.node.fault.Faults;
import io.granary.node.process.Cache;
import io.granary.node.process.MemoryBudget;
import io.granary.node.process.MemoryLedger;
import io.granary.node.process.MemoryPart;
import io.granary.slots.keyspace.HeldLongException;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SnapshotWalk;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.LongPredicate;

/**
 * Turns keys into free memory for a claim. An eviction alone frees no page. So this class evicts keys until the gaps add up to the missing
 * bytes, and then compacts the data, even with {@code activedefrag no}.
 *
 * <p>It evicts nothing for memory that returns by itself: flushed keys, and the old values of a snapshot. The buffers of other consumers
 * displace at most a quarter of the data, so that slow clients cannot empty the cache one after the other.
 */
public final class ClaimEviction implements Cache {

    private static final long DISPLACED_DIVISOR = 4;

    private final Keyspace keyspace;
    private final MemoryGuard guard;
    private final ActiveDefrag defrag;
    private final MemoryBudget budget;
    private final Faults faults;
    /** Each step holds the read lock, because a claim of a virtual thread may outlast the node. */
    private final ReadWriteLock running = new ReentrantReadWriteLock();
    private boolean closed;

    public ClaimEviction(Keyspace keyspace, MemoryGuard guard, ActiveDefrag defrag, MemoryBudget budget, Faults faults) {
        this.keyspace = keyspace;
        this.guard = guard;
        this.defrag = defrag;
        this.budget = budget;
        this.faults = faults;
    }

    @Override
    public boolean evicts() {
        return guard.isCache();
    }

    @Override
    public long releasableBytes() {
        // the gaps include the pages of deleted values that the system has not taken back yet
        return guard.evictableBytes() + budget.ledger().bytes(MemoryPart.GAPS) + returningBytes();
    }

    @Override
    public Progress shrink(long missingBytes, long ownBytes, LongPredicate spared, boolean overdue) {
        running.readLock().lock();
        try {
            return closed ? Progress.EXHAUSTED : guard.mayEvict() ? step(missingBytes, ownBytes, spared, overdue) : Progress.BLOCKED;
        } catch (HeldLongException _) {
            return Progress.BLOCKED;
        } catch (RuntimeException | Error fault) {
            faults.fatal("expiry or eviction", fault);
            return Progress.EXHAUSTED;
        } finally {
            running.readLock().unlock();
        }
    }

    /** Ends all claims. Call this before the data are freed. */
    public void close() {
        running.writeLock().lock();
        try {
            closed = true;
        } finally {
            running.writeLock().unlock();
        }
    }

    private Progress step(long missingBytes, long ownBytes, LongPredicate spared, boolean overdue) {
        guard.holdData();
        if (keyspace.freeFlushed() || keyspace.memory().trim()) {
            return Progress.MADE;
        }
        // a round of compaction visits all records of its heap, so it has to gain more than a few pages
        long marginBytes = budget.limit().keptBytes() / 2;
        long wastedBytes = defrag.wastedBytes();
        long excessBytes = missingBytes + marginBytes - wastedBytes - returningBytes() - unjustifiedBytes(ownBytes);
        if ((excessBytes > 0 && guard.evict(excessBytes, spared)) || defrag.workForClaim(marginBytes / 2)) {
            return Progress.MADE;
        }
        if (snapshotBytes() == 0) {
            return excessBytes > 0 ? Progress.EXHAUSTED : Progress.BLOCKED;
        }
        SnapshotWalk walk = keyspace.runningSnapshot();
        if (overdue && walk != null) {
            walk.giveWay();
        }
        return Progress.BLOCKED;
    }

    private long returningBytes() {
        return budget.ledger().bytes(MemoryPart.FLUSHED) + snapshotBytes();
    }

    /** The old values of a snapshot, beyond those that it may keep under any pressure. */
    private long snapshotBytes() {
        SnapshotWalk walk = keyspace.runningSnapshot();
        long bytes = budget.ledger().bytes(MemoryPart.SNAPSHOT) + (walk == null ? 0 : walk.retainedStringBytes());
        return Math.max(0, bytes - budget.limit().keptBytes());
    }

    /** The buffers of other consumers for which no key is evicted. */
    private long unjustifiedBytes(long ownBytes) {
        MemoryLedger ledger = budget.ledger();
        long bytes = ledger.bytes(MemoryPart.CLIENTS) + ledger.socketBytes() + ledger.bytes(MemoryPart.LOG)
                + ledger.bytes(MemoryPart.MOVES);
        return Math.max(0, bytes - ownBytes - Math.min(guard.effectiveLimit(), budget.sizing().dataBytesMax()) / DISPLACED_DIVISOR);
    }
}
