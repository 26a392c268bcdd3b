package io.granary.slots.keyspace;

import java.util.concurrent.locks.ReentrantLock;

/**
 * Moves all keys to their memory groups after the groups have changed. Each step visits some hundred keys, and holds a slot's lock only
 * for a part of them.
 */
final class Regrouping {

    private static final int BUCKETS_PER_STEP = 56;

    /**
     * The data of so many buckets fits into the cache. It is read ahead, so that the cache misses overlap and take place without the lock.
     */
    private static final int BUCKETS_UNDER_ONE_LOCK = 14;

    private final Keyspace keyspace;
    private final ReentrantLock turn = new ReentrantLock();

    /** The version of the groups that all keys belong to. */
    private volatile int reached;

    // The place that the current walk has reached. Only the thread that has the turn uses it.
    private int wanted;
    private int database;
    private int slot;
    private long position;

    /** The sum of all values that were read ahead. It keeps the compiler from removing these reads. */
    @SuppressWarnings("UnusedVariable")
    private long touched;

    Regrouping(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    /** Whether some keys may still count for an old group. */
    boolean pending() {
        return reached != keyspace.groups().version();
    }

    /** Visits some more keys. Returns whether there are more. For all but one thread it returns at once. */
    boolean step() {
        if (!pending() || !turn.tryLock()) {
            return pending();
        }
        try {
            if (wanted != keyspace.groups().version()) {
                wanted = keyspace.groups().version();
                database = 0;
                slot = 0;
                position = 0;
            }
            for (int left = BUCKETS_PER_STEP; left > 0; left -= BUCKETS_UNDER_ONE_LOCK) {
                if (!findNext()) {
                    reached = wanted;
                    return pending();
                }
                if (!visitSome()) {
                    return true;
                }
            }
            return true;
        } finally {
            turn.unlock();
        }
    }

    /** Finds the next slot with keys, unless the walk is inside one. Returns false after the last one. */
    private boolean findNext() {
        while (position == 0 && database < keyspace.databases()) {
            slot = keyspace.database(database).nextOccupied(slot, false);
            if (slot < keyspace.slots()) {
                return true;
            }
            database++;
            slot = 0;
        }
        return database < keyspace.databases();
    }

    /** Visits a part of the current slot. Returns false if a long command holds its lock. */
    private boolean visitSome() {
        touched += keyspace.store(database, slot).table().touchFrom(position, BUCKETS_UNDER_ONE_LOCK);
        StripeLock lock = keyspace.lock(slot);
        if (!lock.tryLockBriefly()) {
            return false;
        }
        try {
            SlotStore store = keyspace.store(database, slot);
            for (int i = 0; i < BUCKETS_UNDER_ONE_LOCK && position < SlotTable.END; i++) {
                position = store.table().coverInterval(position, store::regroup);
            }
        } finally {
            lock.unlock();
        }
        if (position >= SlotTable.END) {
            position = 0;
            slot++;
        }
        return true;
    }
}
