package io.granary.slots.keyspace;

import io.granary.slots.memory.MemoryExhaustedException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Brings the values of one set of databases to the states of their slots, one slot after another. Between two steps it keeps no address,
 * only a position in a table and the hashes of some keys. Values that are written meanwhile get the state from their writers. The
 * walk measures how much each conversion changes the size of its value. Its caller decides whether it may go on.
 */
final class CompressionWalk {
    /** A step converts about so many plain bytes, which takes less than a millisecond. */
    private static final int BYTES_PER_STEP = 48 * 1024;

    /** The fixed cost of a bucket or a record, in bytes. */
    private static final int LOOK_BYTES = 128;

    private final Keyspace keyspace;
    private final SlotDictionaries dictionaries;
    private final ReentrantLock turn = new ReentrantLock();

    // The place that the walk has reached. Only the thread that has the turn uses it.
    private int slot = -1;
    private long position;

    /** The remaining stores of the slot. SWAPDB changes their numbers, but not these objects. */
    private final Deque<SlotStore> stores = new ArrayDeque<>();

    /** The hashes of the remaining keys before the position. */
    private final Deque<Long> keys = new ArrayDeque<>();

    CompressionWalk(Keyspace keyspace, SlotDictionaries dictionaries) {
        this.keyspace = keyspace;
        this.dictionaries = dictionaries;
    }

    SlotDictionaries dictionaries() {
        return dictionaries;
    }

    /** See {@link Compression#walk}. */
    boolean step() {
        if (dictionaries.slotsToWalk() == 0 || !turn.tryLock()) {
            return false;
        }
        try {
            slot = slot < 0 ? dictionaries.beginWalk() : slot;
            return slot >= 0 && stepUnder(keyspace.lock(slot));
        } finally {
            turn.unlock();
        }
    }

    private boolean stepUnder(StripeLock lock) {
        if (!lock.tryLockBriefly()) {
            return false;
        }
        try {
            if (stores.isEmpty()) {
                stores.addAll(keyspace.stores(slot));
            }
            boolean progressed = convertSome();
            if (stores.isEmpty()) {
                slot = -1;
                dictionaries.endWalk();
            }
            return progressed;
        } catch (MemoryExhaustedException _) {
            return false;
        } finally {
            lock.unlock();
        }
    }

    private boolean convertSome() {
        for (long bytes = 0; bytes < BYTES_PER_STEP && !stores.isEmpty(); bytes += LOOK_BYTES) {
            SlotStore store = stores.getFirst();
            if (keys.isEmpty()) {
                advance(store);
                continue;
            }
            long record = store.table().find(keys.getFirst());
            if (record != SlotStore.NONE) {
                if (store.isSequence(record) && store.valueHead(record).isNoted()) {
                    // the snapshot would keep all old leaves beside the new ones
                    return bytes > 0;
                }
                bytes += store.openBytes(record) + store.savedBytes(record);
                long before = store.bytes();
                boolean complete = store.convertSome(record, keys.getFirst());
                dictionaries.addGrowth(store.bytes() - before);
                if (!complete) {
                    return true;
                }
            }
            keys.removeFirst();
        }
        return true;
    }

    private void advance(SlotStore store) {
        if (position < SlotTable.END) {
            position = store.table().visitInterval(position, record -> keys.add(store.hash(record)));
        } else {
            stores.removeFirst();
            position = 0;
        }
    }
}
