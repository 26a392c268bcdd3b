package io.granary.slots.keyspace;

import io.granary.slots.tree.RemovedTrees;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** One database: the stores of its slots, which are created on first use, and the numbers of their keys. */
final class Database {

    private static final VarHandle STORES = MethodHandles.arrayElementVarHandle(SlotStore[].class);

    final KeyspaceStats stats;
    final MemoryGroups groups;
    final SlotDictionaries dictionaries;
    /** One for each heap. The slots that share a heap share its entry. */
    private final RemovedTrees[] removedTrees;
    final KeyHash keyHash;

    /** The number of slots of the keyspace. */
    private final int slots;

    /** The first slot that can have keys. The following arrays begin with it. */
    private final int first;
    private final int used;

    /**
     * This and the following arrays are empty until the first key comes, because a cluster may have many unused databases. A
     * thread that has got a store also sees the full arrays. Another thread may still see an empty one, and then finds no keys.
     */
    private SlotStore[] stores = {};

    /** Null until the first store is made, for the same reason. */
    private volatile @Nullable DatabaseTotals totals;
    final DamagedKeys damaged = new DamagedKeys();
    final KeyTerms terms = new KeyTerms();

    /**
     * For each slot, the number of keys and the number of keys with an expiry. Written with the slot's lock held; any thread may
     * read them.
     */
    private long[] counts = {};

    /** For each slot, the number of hashes with expiring fields. Written and read as {@link #counts}. */
    private int[] expiringHashes = {};

    /** For each slot, the number of hashes whose fields have room for an expiry, although none expires any more. */
    private int[] persistedHashes = {};

    /**
     * For each slot, the number of keys that programs must not find ({@link ReservedKeys#isHidden}), and then how many of them are
     * {@linkplain ReservedKeys#isOfFollowing markers}. Empty until there is one. Written and read as {@link #counts}.
     */
    private int[] internal = {};

    /**
     * Whether a key may have an expiry, and whether a field of a hash may have one. Any thread sets them after it has changed the
     * numbers above. A thread that finds all these numbers at 0 resets them, and then reads the numbers again. So it misses no key, and
     * an idle node does not read the numbers of all slots again and again.
     */
    private boolean keysExpire;
    private boolean fieldsExpire;

    /** This database's part in the running snapshot, or null. Written with all locks held, read with any slot's lock held. */
    @Nullable SnapshotPart snapshot;

    /** Frees removed records and continues to move large tables, later. Written with all locks held. */
    Reclaimer reclaimer;

    /**
     * Publishes the events of this database's keys. Null while a {@link Shadow} fills this database. Written with all locks held.
     */
    @Nullable KeyEvents events;

    /** The locks of the slots. Null while a {@link Shadow} fills this database. Written with all locks held. */
    @Nullable StripeLocks locks;

    /** Has the views and the open values. Null and written as {@link #locks}. */
    @Nullable Compression compression;

    /** Only in a {@linkplain Shadow#workbench workbench}: has the state and the views of {@link #resultSlot}. */
    @Nullable Compression resultCompression;

    int resultSlot;

    /** The number of this database, which SWAPDB changes; -1 after another database has replaced this one. */
    volatile int index;
    final AtomicInteger flushes = new AtomicInteger();

    /** @param used the number of slots, from {@code first} on, that can have keys */
    Database(
            int index, int slots, int first, int used, RemovedTrees[] removedTrees, KeyHash keyHash, KeyspaceStats stats,
            MemoryGroups groups, Reclaimer reclaimer, SlotDictionaries dictionaries) {
        this.dictionaries = dictionaries;
        this.index = index;
        this.slots = slots;
        this.first = first;
        this.removedTrees = removedTrees;
        this.keyHash = keyHash;
        this.stats = stats;
        this.groups = groups;
        this.reclaimer = reclaimer;
        this.used = used;
    }

    /** Reports that a key has changed for which clients wait. The lock of the key's slot is held. */
    void ready(SlotStore store, ByteBuffer key) {
        if (locks != null) {
            locks.ofSlot(store.slot()).ready(new ReadyKey(store, key));
        }
    }

    int slots() {
        return slots;
    }

    /** The first slot that can have keys. */
    int first() {
        return first;
    }

    /** The slot behind the last one that may have a store. For an unused database, it is the first one. */
    int end() {
        return first + stores.length;
    }

    /** The store of a slot, or null if it was never used. */
    @Nullable SlotStore storeIfPresent(int slot) {
        SlotStore[] now = stores;
        int at = slot - first;
        return at >= 0 && at < now.length ? (SlotStore) STORES.getAcquire(now, at) : null;
    }

    SlotStore store(int slot) {
        SlotStore store = storeIfPresent(slot);
        return store != null ? store : make(slot);
    }

    private SlotStore make(int slot) {
        SlotStore made = new SlotStore(this, slot, keyHash, removedTrees[slot & removedTrees.length - 1]);
        SlotStore other = (SlotStore) STORES.compareAndExchange(fullStores(), slot - first, null, made);
        return other == null ? made : other;
    }

    private synchronized SlotStore[] fullStores() {
        if (stores.length == 0) {
            totals = new DatabaseTotals();
            counts = new long[used * 2];
            expiringHashes = new int[used];
            persistedHashes = new int[used];
            stores = new SlotStore[used];
        }
        return stores;
    }

    /** The sums of a database that has a store. */
    DatabaseTotals totals() {
        return Objects.requireNonNull(totals);
    }

    /** An entry of {@link #counts}, from any thread. */
    private long count(int at) {
        long[] now = counts;
        return at >= 0 && at < now.length ? now[at] : 0;
    }

    long size(int slot) {
        return count(slot - first << 1);
    }

    void addToSize(int slot, int delta) {
        counts[slot - first << 1] += delta;
        totals().keys.add(delta);
    }

    long internal(int slot) {
        return internalAt(slot - first << 1);
    }

    long markers(int slot) {
        return internalAt((slot - first << 1) + 1);
    }

    private long internalAt(int at) {
        int[] now = internal;
        return at >= 0 && at < now.length ? now[at] : 0;
    }

    void addToInternal(int slot, int delta, boolean isMarker) {
        int[] known = internal;
        int[] now = known.length == 0 ? fullInternal() : known;
        now[slot - first << 1] += delta;
        now[(slot - first << 1) + 1] += isMarker ? delta : 0;
        totals().internal.add(delta);
    }

    private synchronized int[] fullInternal() {
        if (internal.length == 0) {
            internal = new int[2 * used];
        }
        return internal;
    }

    long expiring(int slot) {
        return count((slot - first << 1) + 1);
    }

    void addToExpiring(int slot, int delta) {
        counts[(slot - first << 1) + 1] += delta;
        totals().expiring.add(delta);
        if (delta > 0 && expiring(slot) == delta) {
            VarHandle.fullFence();
            if (!keysExpire) {
                keysExpire = true;
            }
        }
    }

    /** False if no key has an expiry. Cheaper than {@link #expires}. */
    boolean mayExpire() {
        return keysExpire;
    }

    /** Whether any key has an expiry. */
    boolean expires() {
        if (keysExpire && nextOccupied(0, true) == slots) {
            keysExpire = false;
            VarHandle.fullFence();
            if (nextOccupied(0, true) < slots) {
                keysExpire = true;
            }
        }
        return keysExpire;
    }

    long expiringHashes(int slot) {
        int[] now = expiringHashes;
        int at = slot - first;
        return at >= 0 && at < now.length ? now[at] : 0;
    }

    /**
     * Updates the number of hashes with expiring fields when a value of another kind replaces a value. Kind 0 means that there is
     * no value.
     */
    void kindChanged(int slot, int before, int after) {
        if (before == after) {
            return;
        }
        // Sixteen slots share a cache line, so other kinds of values must not write to it.
        if (fieldsPersist(after) != fieldsPersist(before)) {
            persistedHashes[slot - first] += fieldsPersist(after) - fieldsPersist(before);
        }
        if (fieldsExpire(after) != fieldsExpire(before)) {
            expiringHashes[slot - first] += fieldsExpire(after) - fieldsExpire(before);
            totals().expiringHashes.add((long) fieldsExpire(after) - fieldsExpire(before));
            VarHandle.fullFence();
            if (!fieldsExpire) {
                fieldsExpire = true;
            }
        }
    }

    private static int fieldsExpire(int kind) {
        return Encoding.ofKind(kind).expires() ? 1 : 0;
    }

    private static int fieldsPersist(int kind) {
        return Encoding.ofKind(kind) == Encoding.LISTPACK_PERSISTED ? 1 : 0;
    }

    void clearCounts(int slot) {
        int at = slot - first;
        totals().expiringHashes.add(-expiringHashes(slot));
        totals().keys.add(-size(slot));
        totals().expiring.add(-expiring(slot));
        totals().internal.add(-internal(slot));
        expiringHashes[at] = 0;
        persistedHashes[at] = 0;
        counts[at << 1] = 0;
        counts[(at << 1) + 1] = 0;
        if (internal.length > 0) {
            internal[at << 1] = 0;
            internal[(at << 1) + 1] = 0;
        }
    }

    long size() {
        return totals == null ? 0 : totals().keys.sum();
    }

    long expiring() {
        return totals == null ? 0 : totals().expiring.sum();
    }

    long expiringHashes() {
        return totals == null ? 0 : totals().expiringHashes.sum();
    }

    long internal() {
        return totals == null ? 0 : totals().internal.sum();
    }

    long blessed() {
        return totals == null ? 0 : totals().blessed.sum();
    }

    long savedBytes() {
        return totals == null ? 0 : totals().savedBytes.sum();
    }

    long persistedHashes() {
        return Arrays.stream(persistedHashes).asLongStream().sum();
    }

    /** The memory that the hash tables of this database use. */
    TableFigures tables() {
        DatabaseTotals sums = totals;
        return sums == null ? TableFigures.NONE
                : new TableFigures(sums.tableBytes.sum(), sums.movingBytes.sum(), (int) sums.movingTables.sum());
    }

    /**
     * The first slot from {@code from} on with a key, or with a key that has an expiry if {@code onlyExpiring}. If there is none,
     * {@link #slots}.
     */
    int nextOccupied(int from, boolean onlyExpiring) {
        long[] now = counts;
        int i = (Math.max(0, from - first) << 1) + (onlyExpiring ? 1 : 0);
        while (i < now.length && now[i] == 0) {
            i += 2;
        }
        return i < now.length ? first + (i >> 1) : slots;
    }

    /** Whether any field has an expiry. */
    boolean expiresFields() {
        if (fieldsExpire && nextOfExpiringFields(0) == slots) {
            fieldsExpire = false;
            VarHandle.fullFence();
            if (nextOfExpiringFields(0) < slots) {
                fieldsExpire = true;
            }
        }
        return fieldsExpire;
    }

    /** The first slot from {@code from} on with hashes whose fields expire. If there is none, {@link #slots}. */
    int nextOfExpiringFields(int from) {
        int[] now = expiringHashes;
        int at = Math.max(0, from - first);
        while (at < now.length && now[at] == 0) {
            at++;
        }
        return at < now.length ? first + at : slots;
    }

    // -- the whole database: the caller holds all locks, or no other thread sees the database

    /** Removes all keys. The reclaimer frees their records later. */
    void discard(Reclaimer freeing) {
        terms.clear();
        for (int slot = first; slot < end(); slot++) {
            SlotStore store = storeIfPresent(slot);
            if (store != null) {
                store.discard(freeing);
            }
        }
    }

    /**
     * Exchanges the watchers and the waiting clients of two databases that are about to swap their numbers, and notifies the
     * watchers. A client watches a key in the database with a certain number, so the watchers stay with the number when the keys
     * move.
     */
    void exchangeWatchers(Database other, long nowMs) {
        for (int slot = first; slot < first + used; slot++) {
            exchangeWaiters(other, slot);
            WatchedKeys mine = watched(slot);
            WatchedKeys others = other.watched(slot);
            if (mine != null || others != null) {
                SlotStore store = store(slot);
                SlotStore otherStore = other.store(slot);
                passTo(otherStore, mine, store, nowMs);
                passTo(store, others, otherStore, nowMs);
            }
        }
    }

    /**
     * Hands the watchers and the waiting clients to the database that replaces this one. Otherwise as {@link #exchangeWatchers}.
     */
    void handWatchersTo(Database next, long nowMs) {
        for (int slot = first; slot < end(); slot++) {
            exchangeWaiters(next, slot);
            WatchedKeys mine = watched(slot);
            if (mine != null) {
                passTo(next.store(slot), mine, store(slot), nowMs);
                store(slot).clients().watched(null);
            }
        }
    }

    /** Exchanges the clients that wait for keys. Like watchers, they stay with the number of the database. */
    private void exchangeWaiters(Database other, int slot) {
        SlotStore mine = storeIfPresent(slot);
        SlotStore others = other.storeIfPresent(slot);
        BlockingKeys here = mine == null ? null : mine.clients().waiting();
        BlockingKeys there = others == null ? null : others.clients().waiting();
        if (here != null || there != null) {
            store(slot).clients().waiting(there);
            other.store(slot).clients().waiting(here);
        }
    }

    private static void passTo(SlotStore after, @Nullable WatchedKeys watched, SlotStore before, long nowMs) {
        if (watched != null) {
            watched.touchedAll(key -> KeyState.of(before, key, nowMs), key -> KeyState.of(after, key, nowMs));
        }
        after.clients().watched(watched);
    }

    private @Nullable WatchedKeys watched(int slot) {
        SlotStore store = storeIfPresent(slot);
        return store == null ? null : store.clients().watched();
    }
}
