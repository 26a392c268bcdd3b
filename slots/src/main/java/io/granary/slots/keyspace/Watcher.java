package io.granary.slots.keyspace;

import static io.granary.slots.roster.TableMemory.NONE;

import io.granary.slots.roster.CellRing;
import io.granary.slots.roster.Name;
import io.granary.slots.roster.Roster;
import io.granary.slots.roster.TableMemory;
import java.util.BitSet;

/**
 * The keys that one client watches for one transaction, stored off-heap. One thread at a time uses it.
 *
 * <p>Each key is an entry in the {@link WatchedKeys} of its store. The entry names its client by the address of a flag.
 * A thread that changes the key sets this flag under the slot's lock, and EXEC reads it under the locks of all keys.
 */
public final class Watcher {

    private static final CellRing OF_CLIENT = new CellRing(Roster.FIELDS);
    private static final int DATABASE = Roster.FIELDS + CellRing.BYTES;
    private static final int SLOT = DATABASE + Integer.BYTES;
    /** One of the following states. Guarded by the slot's lock. */
    private static final int STATE = SLOT + Integer.BYTES;
    private static final int ENTRY_BYTES = STATE + Integer.BYTES;

    private static final int UNCHANGED = 0;
    /**
     * The key had already expired, but was not deleted yet, so the client sees it as missing. Its deletion is no change,
     * and neither is another expired key in its place (SWAPDB).
     */
    private static final int EXPIRED = 1;
    /** The entry has spoiled the transaction, and has left its roster. */
    private static final int CHANGED = 2;

    private static final int COST_BYTES = 384;

    private final Keyspace keyspace;
    private final TableMemory memory;
    private final long flag;
    private long first;
    private int size;
    private long cost;

    /** The caller must {@link #release} the watcher. */
    public Watcher(Keyspace keyspace) {
        this.keyspace = keyspace;
        memory = keyspace.clientTables();
        flag = memory.allocate(Integer.BYTES);
        memory.setInt(flag, UNCHANGED);
    }

    /** The number of watched keys. */
    public int size() {
        return size;
    }

    /** What a key counts towards {@link HeapLimit#WATCHED_KEYS}. */
    public static long cost(byte[] key) {
        return COST_BYTES + 2L * key.length;
    }

    /** The cost of all keys that were added. */
    public long cost() {
        return cost;
    }

    /** Whether a watched key has changed. Without the locks of the keys, the result may be out of date. */
    public boolean isSpoiled() {
        return memory.getInt(flag) == CHANGED;
    }

    /** Watches a key. Returns false if the client already does. The lock of the slot is held. */
    public boolean watch(SlotStore store, byte[] key, long nowMs) {
        Roster roster = store.clients().watchers(memory);
        Name name = memory.name(key);
        if (roster.find(name, flag) != NONE) {
            return false;
        }
        long entry = roster.add(name, flag, ENTRY_BYTES);
        memory.setInt(entry + DATABASE, store.database());
        memory.setInt(entry + SLOT, store.slot());
        memory.setInt(entry + STATE, isExpired(store, entry, nowMs) ? EXPIRED : UNCHANGED);
        first = OF_CLIENT.add(memory, first, entry);
        size++;
        cost += cost(key);
        return true;
    }

    /** The key of an entry was changed or removed. The lock of the slot is held. */
    static void touched(WatchedKeys keys, long entry, KeyState before, KeyState after) {
        TableMemory memory = keys.memory();
        if (after != KeyState.LIVE && (before == KeyState.ABSENT || memory.getInt(entry + STATE) == EXPIRED)) {
            memory.setInt(entry + STATE, after == KeyState.EXPIRED ? EXPIRED : UNCHANGED);
        } else {
            memory.setInt(entry + STATE, CHANGED);
            memory.setInt(keys.roster().client(entry), CHANGED);
            keys.roster().remove(entry);
        }
    }

    /** Adds the stripes of all watched keys to a set. */
    public void addStripes(BitSet stripes) {
        for (long entry = first; entry != NONE; entry = OF_CLIENT.next(memory, first, entry)) {
            stripes.set(memory.getInt(entry + SLOT) & (keyspace.stripes() - 1));
        }
    }

    /** Whether a key has expired since WATCH, but was not deleted yet. The locks of all watched keys are held. */
    public boolean hasExpiredKey(long nowMs) {
        for (long entry = first; entry != NONE; entry = OF_CLIENT.next(memory, first, entry)) {
            if (memory.getInt(entry + STATE) == UNCHANGED && isExpired(store(entry), entry, nowMs)) {
                return true;
            }
        }
        return false;
    }

    private boolean isExpired(SlotStore store, long entry, long nowMs) {
        Roster roster = store.clients().watchers(memory);
        return KeyState.of(store, memory.segment(), roster.nameAddress(entry), roster.nameLength(entry), nowMs) == KeyState.EXPIRED;
    }

    /**
     * Ends the watch of up to so many keys, and takes their locks. Returns true when none is left: the watcher must not be
     * used again. After a {@link HeldLongException}, the next call continues.
     */
    public boolean release(int keysMax) {
        for (int i = 0; i < keysMax && first != NONE; i++) {
            long entry = first;
            StripeLock lock = keyspace.lock(memory.getInt(entry + SLOT));
            lock.lock();
            try {
                if (memory.getInt(entry + STATE) != CHANGED) {
                    store(entry).clients().unwatch(entry);
                }
            } finally {
                lock.unlock();
            }
            first = OF_CLIENT.remove(memory, first, entry);
            memory.free(entry);
            size--;
        }
        if (first == NONE) {
            memory.free(flag);
        }
        return first == NONE;
    }

    private SlotStore store(long entry) {
        return keyspace.store(memory.getInt(entry + DATABASE), memory.getInt(entry + SLOT));
    }
}
