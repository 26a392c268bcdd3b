package io.granary.node.features.compare;

import io.granary.slots.SlotSet;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.ReservedKeys;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StripeLock;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntConsumer;

/**
 * The next names of a scan through some slots, in all their databases. Unlike SCAN, it has expired keys, because they belong to the state
 * that a copy repeats. It leaves out hidden keys, because each site has its own.
 */
final class KeyPage {

    /** A longer name is cut after one more byte. */
    private static final int NAME_BYTES_MAX = 64 * 1024;
    private static final int HEAP_BYTES_MAX = 384 * 1024;
    private static final int STEPS_MAX = 4096;
    private static final int KEYS_OF_STEP = 16;
    /** A cursor has the position in a table in so many bits, and the database above them. */
    private static final int POSITION_BITS = 40;

    private final List<StoredKey> keys = new ArrayList<>();
    private long heapBytes;
    private int slot;
    private long cursor;

    /**
     * @param from the cursor in the first slot; 0 at its beginning
     * @param requireHeld throws if this node does not have a slot. Otherwise a slot that has left would look empty
     */
    KeyPage(Keyspace keyspace, SlotSet slots, long from, IntConsumer requireHeld) {
        slot = slots.next(0);
        cursor = from;
        for (int steps = 0; slot >= 0 && steps < STEPS_MAX && heapBytes < HEAP_BYTES_MAX; steps++) {
            StripeLock lock = keyspace.lock(slot);
            lock.lock();
            try {
                requireHeld.accept(slot);
                cursor = step(keyspace.stores(slot));
            } finally {
                lock.unlock();
            }
            slot = cursor == 0 ? slots.next(slot + 1) : slot;
        }
    }

    /** Returns the next cursor, or 0 at the end of the slot. */
    private long step(List<SlotStore> stores) {
        long database = cursor >>> POSITION_BITS;
        for (SlotStore store : stores) {
            if (store.database() >= database && store.size() > 0) {
                long from = store.database() == database ? cursor - (database << POSITION_BITS) : 0;
                long position = store.table().scan(from, KEYS_OF_STEP, record -> add(store, record));
                if (position != 0) {
                    return (long) store.database() << POSITION_BITS | position;
                }
            }
        }
        return 0;
    }

    private void add(SlotStore store, long record) {
        long offset = store.keyOffset(record);
        int length = store.keyLength(record);
        if (!ReservedKeys.isHidden(store.memory(), offset, length)) {
            byte[] name = store.memory().asSlice(offset, Math.min(length, NAME_BYTES_MAX + 1)).toArray(ValueLayout.JAVA_BYTE);
            keys.add(new StoredKey(store.database(), slot, name));
            heapBytes += keys.getLast().heapBytes();
        }
    }

    List<StoredKey> keys() {
        return keys;
    }

    /** The first slot that is not listed to its end; -1 if there is none. */
    int slot() {
        return slot;
    }

    long cursor() {
        return cursor;
    }
}
