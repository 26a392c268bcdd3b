package io.granary.slots.keyspace;

import io.granary.slots.tree.RemovedTrees;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Background work in bounded steps. It frees the records of flushed tables, and removed large values, without any slot's lock. Flushed
 * keys that may come back are counted first, and freed when {@link FlushedKeys} gives them up. It also continues to move large tables that
 * no thread writes to any more.
 */
final class Reclaimer {

    /** A step frees some thousand records, which takes a fraction of a millisecond. */
    private static final int BUCKETS_PER_STEP = 128;

    /** To count a bucket without freeing it counts as so many buckets. So a flush that keeps its keys is not slower than another one. */
    private static final int BUCKETS_PER_COUNT = 4;

    /** A step also ends after this many bytes of pages, because freeing a page costs far more than freeing a record. */
    private static final long PAGE_BYTES_PER_STEP = 2 << 20;

    /** Each step frees some hundred cells. */
    private static final int TREE_STEPS = 16;

    private final RemovedTrees[] trees;
    private final Queue<DetachedTable> detached = new ConcurrentLinkedQueue<>();
    private final Queue<SlotStore> moving = new ConcurrentLinkedQueue<>();
    private final ReentrantLock lock = new ReentrantLock();
    private final FlushedKeys flushed;

    /** @param trees the removed trees of all heaps */
    Reclaimer(KeyspaceStats stats, RemovedTrees... trees) {
        this.flushed = new FlushedKeys(stats, this::add);
        this.trees = trees;
    }

    /** The flushed keys that are not freed yet, because they may come back. */
    FlushedKeys flushed() {
        return flushed;
    }

    void add(DetachedTable table) {
        detached.add(table);
    }

    /**
     * Frees some thousand records and returns whether there are more. Only one thread at a time does this work. For other threads
     * the method returns true at once.
     */
    boolean step() {
        if (!lock.tryLock()) {
            return true;
        }
        try {
            DetachedTable table = detached.peek();
            long enough = table == null ? 0 : table.pageBytes() - PAGE_BYTES_PER_STEP;
            for (int i = 0; i < BUCKETS_PER_STEP && table != null && table.pageBytes() > enough; i++) {
                boolean kept = flushed.keeps(table);
                // no page becomes free, so only the number of buckets limits the step
                i += kept ? BUCKETS_PER_COUNT - 1 : 0;
                if (kept ? !table.countNext() : !table.freeNext()) {
                    // in this order, so that isCounting() does not miss the table
                    if (kept) {
                        flushed.add(table);
                    }
                    detached.remove();
                    table = detached.peek();
                }
            }
            return freeTrees() || !detached.isEmpty();
        } finally {
            lock.unlock();
        }
    }

    /** Whether the keys of some flush are still being counted, so that {@link FlushedKeys} does not have them yet. */
    boolean isCounting() {
        return detached.stream().anyMatch(flushed::keeps);
    }

    /** Whether the records of some flush are still being counted or freed. */
    boolean hasTables() {
        return !detached.isEmpty();
    }

    private boolean freeTrees() {
        int left = TREE_STEPS;
        for (RemovedTrees removed : trees) {
            for (; left > 0 && !removed.isEmpty(); left--) {
                removed.step();
            }
        }
        return hasTrees();
    }

    /** Whether some removed large values are not freed yet. */
    boolean hasTrees() {
        for (RemovedTrees removed : trees) {
            if (!removed.isEmpty()) {
                return true;
            }
        }
        return false;
    }

    void moveStarted(SlotStore store) {
        moving.add(store);
    }

    /** A store whose table is being moved, or was until a moment ago; null if there is none. */
    SlotStore moving() {
        return moving.peek();
    }

    /** Removes a store whose move is complete. Returns whether it was the last one. */
    boolean moved(SlotStore store) {
        moving.remove(store);
        return moving.isEmpty();
    }
}
