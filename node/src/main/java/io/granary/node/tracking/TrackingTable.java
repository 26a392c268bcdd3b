package io.granary.node.tracking;

import static io.granary.resp.Segments.getLong;
import static io.granary.resp.Segments.setLong;

import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.Shadow;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StripeLock;
import io.granary.slots.keyspace.ValueType;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.random.RandomGenerator;

/**
 * The keys that clients have read. Each key has the IDs of these clients in ascending order. As in Redis, databases do not
 * matter: a name stands for the keys with this name in all databases.
 *
 * <p>The table is a second set of stores beside the data. It uses the same native memory and the same locks. So it does not
 * grow the heap, and a thread that changes a key already holds the lock of the table entry. The slots of a stripe
 * share a store, because fewer stores stay in the processor's cache.
 */
final class TrackingTable {
    /** What an entry takes beside its key and its clients, approximately. */
    static final int ENTRY_BYTES = 24;

    private static final ValueLayout.OfLong ID = ValueLayout.JAVA_LONG_UNALIGNED;
    private static final int ID_BYTES = Long.BYTES;
    private static final long[] NO_CLIENTS = {};

    private final Keyspace keyspace;
    private final AtomicLong keys = new AtomicLong();
    private final AtomicLong items = new AtomicLong();
    private final LongAdder keyBytes = new LongAdder();
    /** Replaced with all locks held. */
    private volatile Shadow entries;

    TrackingTable(Keyspace keyspace) {
        this.keyspace = keyspace;
        entries = keyspace.shadow();
        keyspace.compaction().include(() -> entries);
    }

    long keys() {
        return keys.get();
    }

    /** The number of clients, summed over all keys. */
    long items() {
        return items.get();
    }

    /** The memory of the table, approximately. */
    long bytes() {
        return keyBytes.sum() + keys() * ENTRY_BYTES + items() * ID_BYTES;
    }

    private SlotStore storeOf(int slot) {
        return entries.store(0, slot & (keyspace.stripes() - 1));
    }

    /** Notes that a client has read a key; the lock of its slot is held. */
    void add(int slot, MemorySegment key, long offset, int length, long client) {
        SlotStore store = storeOf(slot);
        long hash = keyspace.hash(key, offset, length);
        long record = store.find(key, offset, length, hash);
        if (record == SlotStore.NONE) {
            record = store.insert(key, offset, length, hash, key, offset, 0, Encoding.RAW.kind(ValueType.STRING), -1);
            keys.incrementAndGet();
            keyBytes.add(length);
        }
        long place = place(store, record, client);
        if (place >= 0) {
            record = store.splice(record, hash, place, 0, ID_BYTES);
            setLong(store.memory(), store.valueOffset(record) + place, client);
            items.incrementAndGet();
        }
    }

    /** Returns the position at which a client's ID must be inserted, or -1 if it is already there. */
    private static long place(SlotStore store, long record, long client) {
        long value = store.valueOffset(record);
        long low = 0;
        long high = store.valueLength(record) / ID_BYTES;
        while (low < high) {
            long middle = (low + high) >>> 1;
            long there = getLong(store.memory(), value + middle * ID_BYTES);
            if (there == client) {
                return -1;
            }
            if (there < client) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low * ID_BYTES;
    }

    /** Removes a key and returns the clients that have read it. The lock of its slot is held. */
    long[] remove(int slot, MemorySegment key, long offset, int length) {
        SlotStore store = storeOf(slot);
        if (store.size() == 0) {
            return NO_CLIENTS;
        }
        long hash = keyspace.hash(key, offset, length);
        long record = store.find(key, offset, length, hash);
        return record == SlotStore.NONE ? NO_CLIENTS : remove(store, record, hash);
    }

    private long[] remove(SlotStore store, long record, long hash) {
        long[] clients = new long[(int) (store.valueLength(record) / ID_BYTES)];
        MemorySegment.copy(store.memory(), ID, store.valueOffset(record), clients, 0, clients.length);
        keyBytes.add(-store.keyLength(record));
        store.remove(record, hash);
        keys.decrementAndGet();
        items.addAndGet(-clients.length);
        return clients;
    }

    /** Receives a key that the table has dropped, and the clients that have read it. */
    interface Forgotten {
        void accept(byte[] key, long[] clients);
    }

    /** Removes a random key. The caller may hold locks, so this method waits for none. */
    void removeAny(RandomGenerator random, Forgotten told) {
        int first = random.nextInt(keyspace.stripes());
        for (int i = 0; i < keyspace.stripes(); i++) {
            int slot = (first + i) & (keyspace.stripes() - 1);
            StripeLock lock = keyspace.lock(slot);
            if (!lock.tryLock()) {
                continue;
            }
            try {
                SlotStore store = storeOf(slot);
                if (store.size() > 0) {
                    removeAny(store, random, told);
                    return;
                }
            } finally {
                lock.unlock();
            }
        }
    }

    private void removeAny(SlotStore store, RandomGenerator random, Forgotten told) {
        long[] drawn = {SlotStore.NONE};
        while (drawn[0] == SlotStore.NONE) {
            store.table().sample(random, 1, false, record -> drawn[0] = record);
        }
        byte[] key = Invalidations.name(store.memory(), store.keyOffset(drawn[0]), store.keyLength(drawn[0]));
        told.accept(key, remove(store, drawn[0], store.hash(drawn[0])));
    }

    /** Removes all keys. The caller holds all locks or none. */
    void clear() {
        keyspace.lockAll();
        try {
            Shadow old = entries;
            entries = keyspace.shadow();
            old.discard();
            keys.set(0);
            keyBytes.reset();
            items.set(0);
        } finally {
            keyspace.unlockAll();
        }
    }
}
