package io.granary.node.cluster;

import io.granary.slots.command.Progress;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StripeLock;
import java.util.List;
import java.util.function.Supplier;

/**
 * A walk over the keys of one slot, which may be all keys of a standalone server. It holds the slot's lock only during a step. As SCAN, it
 * may miss a key that is added meanwhile.
 */
final class SlotWalk implements Progress {

    private static final int STEP = 1000;

    @FunctionalInterface
    interface Visitor {
        /**
         * Returns whether the key counts.
         *
         * @param before the stores that the walk has finished
         */
        boolean accepts(List<SlotStore> before, SlotStore store, long record);
    }

    private final int slot;
    private int finishedStores;
    private long cursor;
    private long accepted;

    SlotWalk(int slot) {
        this.slot = slot;
    }

    /**
     * Visits some keys, and returns whether any are left.
     *
     * @param stores asked in each step, because a flush replaces them
     */
    boolean step(Keyspace keyspace, Supplier<List<SlotStore>> stores, Visitor visitor) {
        StripeLock lock = keyspace.lock(slot);
        lock.lock();
        try {
            List<SlotStore> all = stores.get();
            if (finishedStores < all.size()) {
                SlotStore store = all.get(finishedStores);
                List<SlotStore> before = all.subList(0, finishedStores);
                cursor = store.table().scan(cursor, STEP, record -> accepted += visitor.accepts(before, store, record) ? 1 : 0);
                finishedStores += cursor == 0 ? 1 : 0;
            }
            return finishedStores < all.size();
        } finally {
            lock.unlock();
        }
    }

    /** The number of keys that the visitor has accepted so far. */
    long accepted() {
        return accepted;
    }
}
