package io.granary.slots.keyspace;

import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.slots.memory.Heap;
import io.granary.slots.memory.NativeMemory;
import io.granary.slots.roster.TableMemory;
import io.granary.slots.tree.RemovedTrees;
import io.granary.slots.tree.Trees;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.function.IntToLongFunction;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All data of a node: its databases, the stores of their slots, and the locks of the slots.
 *
 * <p>In cluster mode there are {@link Slot#COUNT} slots. {@link DatabaseNumbers} tells which databases there are, and in which slot a key
 * lies. The slots share a smaller number of locks, one for each stripe of slots, and their memory comes from a few sub-heaps. A
 * standalone node has one slot, one lock and one heap, so every command is atomic. A thread takes the locks of several slots in ascending
 * order of their stripes. The numbers of keys and bytes may be read at any time without a lock.
 */
public final class Keyspace implements AutoCloseable {

    /** Stands for all databases of a node without cluster mode, or for those of the cluster. See {@link #onFlush}. */
    public static final int ALL = -1;

    /** In place of the number of a standalone server: the cluster together with all its standalone servers. */
    public static final int ALL_SERVERS = -3;

    private static final int NO_COPY = -2;
    private static final int HEAPS_MAX = 16;
    private static final int STEPS_OF_A_MOVE = 64;
    private final NativeMemory memory;
    private final KeyHash keyHash;
    private final TableMemory clientTables;
    /** Which keys are a copy: see {@link #copyTo}; {@link #NO_COPY} for none. */
    private volatile int copy = NO_COPY;
    private final boolean clustered;
    private final DatabaseNumbers numbers;
    private final int slotBits;
    private final Database[] databases;
    private final StripeLocks locks;
    private final RemovedTrees[] removedTrees;
    private final KeyspaceStats stats;
    private final MemoryGroups groups;
    private final Regrouping regrouping = new Regrouping(this);
    private final Reclaimer reclaimer;
    private final AtomicReference<SnapshotWalk> snapshot = new AtomicReference<>();
    private final Flush flush;
    private final Compaction compaction;
    private final Compression compression;
    private final HiddenSlots hidden = new HiddenSlots();
    private final Deliveries deliveries = new Deliveries(this);
    private final RandomKeys randomKeys = new RandomKeys(this);
    private final KeyEvents events = new KeyEvents();
    private final DroppedRules droppedRules = new DroppedRules();
    private final HeapShare heapShare = new HeapShare(HeapLimit.SEARCHES);

    /** The number of snapshots that have begun. Only the thread that begins a snapshot changes it. */
    private long snapshots;

    /**
     * @param memory the memory for all data; the keyspace closes it
     * @param stripes the number of locks that the slots share in cluster mode; a power of two
     */
    public Keyspace(NativeMemory memory, KeyHash hash, int databases, boolean clustered, int stripes) {
        if (Integer.bitCount(stripes) != 1 || stripes > Slot.COUNT) {
            throw new IllegalArgumentException("not a power of two up to " + Slot.COUNT + ": " + stripes);
        }
        this.memory = memory;
        this.keyHash = hash;
        this.clientTables = hash.clientTables(memory);
        this.clustered = clustered;
        this.numbers = new DatabaseNumbers(databases, clustered);
        this.slotBits = clustered ? Integer.numberOfTrailingZeros(Slot.COUNT) : 0;
        this.locks = new StripeLocks(clustered ? stripes : 1);
        this.removedTrees = new RemovedTrees[Math.min(HEAPS_MAX, locks.count())];
        for (int i = 0; i < removedTrees.length; i++) {
            removedTrees[i] = new RemovedTrees(new Heap(memory, i + 1));
        }
        this.stats = new KeyspaceStats(locks);
        this.reclaimer = new Reclaimer(stats, removedTrees);
        this.flush = new Flush(this, reclaimer);
        this.compaction = new Compaction(this, reclaimer, Stream.of(removedTrees).map(RemovedTrees::heap).toList());
        this.groups = new MemoryGroups(numbers);
        this.databases = emptyDatabases(databases, keyHash::forDatabase);
        this.compression = new Compression(this, this.databases[0].dictionaries);
        for (Database database : this.databases) {
            database.events = events;
            database.locks = locks;
            database.compression = compression;
        }
    }

    private Database[] emptyDatabases(int count, IntFunction<KeyHash> hashes) {
        Database[] made = new Database[count];
        SlotDictionaries dictionaries = new SlotDictionaries(memory.dictionaries(), slots());
        for (int i = 0; i < count; i++) {
            made[i] = new Database(
                    i, slots(), numbers.homeSlot(i), numbers.areDistributed(i) ? slots() : 1, removedTrees, hashes.apply(i), stats, groups,
                    reclaimer, dictionaries);
        }
        return made;
    }

    /** The keyed hash of a key, never 0. */
    public long hash(MemorySegment key, long offset, int length) {
        return keyHash.of(key, offset, length);
    }

    /** What the cursors of a database consist of. */
    public CursorMark.Layout cursorLayout(int database) {
        return slotBits > 0 && numbers().areDistributed(database) ? CursorMark.Layout.ALL_SLOTS : CursorMark.Layout.ONE_SLOT;
    }

    /** Marks the cursors that clients get. */
    public CursorMark cursors() {
        return keyHash.cursors();
    }

    public DroppedRules droppedRules() {
        return droppedRules;
    }

    /** The part of the Java heap for the results of long commands. */
    public HeapShare heapShare() {
        return heapShare;
    }

    /** The memory of the names that clients register. It is in the region of the data, but not in {@link #usedMemory}. */
    public TableMemory clientTables() {
        return clientTables;
    }

    public int databases() {
        return databases.length;
    }

    public boolean clustered() {
        return clustered;
    }

    /** The number that each database has for clients and in files, and where its keys lie. */
    public DatabaseNumbers numbers() {
        return numbers;
    }

    /** The number of keys in all databases. See {@link #size(int)}. */
    public long size() {
        long sum = 0;
        for (int i = 0; i < databases.length; i++) {
            sum += size(i);
        }
        return sum;
    }

    /** The number of keys in all databases of the server that a database belongs to. See {@link #size(int)}. */
    public long sizeOfServer(int database) {
        return numbers.atServer(database).mapToLong(this::size).sum();
    }

    /** The first slot from {@code from} on that has keys of a database, or {@link #slots}. From any thread. */
    public int nextOccupied(int database, int from) {
        return databases[database].nextOccupied(from, false);
    }

    /** The number of keys of a slot in all databases. From any thread. */
    public long sizeOfSlot(int slot) {
        long sum = 0;
        for (int i = 0; i < databases.length; i = numbers.nextAt(slot, i)) {
            sum += databases[i].size(slot);
        }
        return sum;
    }

    /** As {@link #sizeOfSlot}, but without the {@linkplain ReservedKeys#isOfFollowing markers of following}. */
    public long sizeOfSlotWithoutMarkers(int slot) {
        long sum = 0;
        for (int i = 0; i < databases.length; i = numbers.nextAt(slot, i)) {
            sum += databases[i].size(slot) - databases[i].markers(slot);
        }
        return Math.max(0, sum);
    }

    /** The memory usage of a slot in all databases. From any thread. */
    public long bytesOfSlot(int slot) {
        return sumOfSlot(slot, SlotStore::bytes);
    }

    /** What compression saves in a slot in all databases. From any thread. */
    public long savedBytesOfSlot(int slot) {
        return sumOfSlot(slot, SlotStore::savedBytes);
    }

    private long sumOfSlot(int slot, ToLongFunction<SlotStore> bytes) {
        long sum = 0;
        for (int i = 0; i < databases.length; i = numbers.nextAt(slot, i)) {
            SlotStore store = storeIfPresent(i, slot);
            sum += store == null ? 0 : bytes.applyAsLong(store);
        }
        return sum;
    }

    /** The number of slots: {@link Slot#COUNT} in cluster mode, otherwise 1. */
    public int slots() {
        return 1 << slotBits;
    }

    /** The store of a slot. It is created on first use. */
    public SlotStore store(int database, int slot) {
        return databases[database].store(slot);
    }

    /** The store of a slot, or null if it was never used. Only one slot has a store in a database of a standalone server. */
    public @Nullable SlotStore storeIfPresent(int database, int slot) {
        return databases[database].storeIfPresent(slot);
    }

    /** The number of keys that no policy evicts. */
    public long blessedKeys() {
        long sum = 0;
        for (Database database : databases) {
            sum += database.blessed();
        }
        return sum;
    }

    /** The stores of a slot in all databases in which it was ever used. The slot's lock is held. */
    public List<SlotStore> stores(int slot) {
        List<SlotStore> stores = new ArrayList<>();
        for (int i = 0; i < databases.length; i = numbers.nextAt(slot, i)) {
            SlotStore store = databases[i].storeIfPresent(slot);
            if (store != null) {
                stores.add(store);
            }
        }
        return stores;
    }

    /** Creates trees that give access to large values. Only one thread may use them. */
    public Trees newTrees() {
        return new Trees(memory, keyHash);
    }

    /**
     * A number that is the same for all slots that share a heap with this slot. A tree can move between the slot's store and the
     * store with this number.
     */
    public int slotOfSameHeap(int slot) {
        return slot & removedTrees.length - 1;
    }

    Database database(int index) {
        return databases[index];
    }

    // -- locks

    public StripeLock lock(int slot) {
        return locks.ofSlot(slot);
    }

    public int stripes() {
        return locks.count();
    }

    public StripeLock stripe(int index) {
        return locks.stripe(index);
    }

    public LockingPermit permit() {
        return locks.permit();
    }

    public void lockAll() {
        locks.lockAll();
    }

    public void unlockAll() {
        locks.unlockAll();
    }

    /**
     * Takes the locks of some stripes. If a script holds one of them for long, this thread releases the others while it waits.
     *
     * @throws HeldLongException if a script holds one of the locks for long and this thread must not wait
     */
    public void lock(BitSet stripes) {
        locks.lock(stripes);
    }

    public void unlock(BitSet stripes) {
        locks.unlock(stripes);
    }

    /** Records that a script will hold the locks of this thread for long, until it releases them. */
    public void holdLong(LongHold holder) {
        locks.holdLong(holder);
    }

    // -- numbers

    /**
     * The exact number of bytes allocated for data. This includes records, tables, dictionaries, and removed data that is not freed
     * yet, but neither {@link #snapshotBytes} nor the keys that FLUSHALL has removed and that may come back ({@link FlushedKeys}).
     */
    public long usedMemory() {
        long sum = memory.fixedHeap().usedBytes() + memory.dictionaries().memoryBytes() - stats.snapshotBytes() - stats.keptBytes();
        for (RemovedTrees trees : removedTrees) {
            sum += trees.heap().usedBytes();
        }
        return sum;
    }

    /** Shrinks one hash table after the other to its smallest size, while this is needed. The caller holds no lock. */
    public void trimTables(BooleanSupplier needed) {
        for (int database = 0; database < databases(); database++) {
            for (int slot = 0; slot < slots(); slot++) {
                boolean more = storeIfPresent(database, slot) != null && needed.getAsBoolean();
                while (more) {
                    lock(slot).lock();
                    try {
                        more = store(database, slot).table().trim();
                    } finally {
                        lock(slot).unlock();
                    }
                }
            }
        }
    }

    /** Bytes that only the running snapshot still needs, because writers have copied or removed them. */
    public long snapshotBytes() {
        return stats.snapshotBytes();
    }

    /** What {@link #usedMemory} would be without compression. Files and streams to other nodes have about this size. */
    public long plainMemory() {
        return usedMemory() + compression().savedBytes();
    }

    /** The part of {@link #usedMemory} that a database's tables take. */
    public TableFigures tables(int database) {
        return databases[database].tables();
    }

    /** The memory region that holds the data. Its figures tell the fragmentation. */
    public NativeMemory memory() {
        return memory;
    }

    /** The number of keys of a database, with expired keys that were not removed yet, but without keys of hidden slots. */
    public long size(int database) {
        Database counted = databases[database];
        return Math.max(0, counted.size() - hidden(database, counted::size));
    }

    /**
     * Whether the keys of a database are a copy of those of a server outside. The node neither expires nor evicts them by itself. The
     * answer stays valid while the caller holds the lock of a slot.
     */
    public boolean isCopy(int database) {
        return copy != NO_COPY && (copy == ALL_SERVERS || numbers.standaloneServer(database) == copy);
    }

    /** Whether any database is such a copy. */
    public boolean hasCopy() {
        return copy != NO_COPY;
    }

    /**
     * Sets which keys are such a copy: those of a standalone server, of the cluster (-1), or of {@link #ALL_SERVERS}. All locks are held.
     */
    public void copyTo(int standaloneServer) {
        copy = standaloneServer;
    }

    /** No keys are such a copy any more. The locks of all slots are held. */
    public void noCopy() {
        copy = NO_COPY;
    }

    /** As {@link #size(int)}, but without reserved keys that programs must not find: DBSIZE. */
    public long sizeForClients(int database) {
        Database counted = databases[database];
        return Math.max(0, size(database) - counted.internal() + hidden(database, counted::internal));
    }

    /** As {@link #sizeForClients}, for all databases of the server that a database belongs to. */
    public long sizeOfServerForClients(int database) {
        return numbers.atServer(database).mapToLong(this::sizeForClients).sum();
    }

    /** The number of keys of a database that have an expiry, without keys of hidden slots. */
    public long expiring(int database) {
        Database counted = databases[database];
        return Math.max(0, counted.expiring() - hidden(database, counted::expiring));
    }

    /** The number of hashes whose fields expire. */
    public long expiringHashes(int database) {
        Database counted = databases[database];
        return Math.max(0, counted.expiringHashes() - hidden(database, counted::expiringHashes));
    }

    /** Whether OBJECT ENCODING names a hash in any slot of a database "listpackex". */
    public boolean hasHashesWithExpiries(int database) {
        return databases[database].expiringHashes() + databases[database].persistedHashes() > 0;
    }

    /** Whether any field of a database has an expiry. */
    public boolean expiresFields(int database) {
        return databases[database].expiresFields();
    }

    /** The first slot from {@code from} on with hashes whose fields expire. If there is none, {@link #slots}. */
    public int nextOfExpiringFields(int database, int from) {
        return databases[database].nextOfExpiringFields(from);
    }

    /** The slots whose keys are stored here, but invisible to clients. */
    public HiddenSlots hidden() {
        return hidden;
    }

    public Deliveries deliveries() {
        return deliveries;
    }

    /**
     * Whether the clients of a database do not see the keys of a slot. Clients of a standalone server come only when this node owns the
     * slot of the server. Then they see everything at once, although the slot stays hidden for another moment.
     */
    public boolean hides(int database, int slot) {
        return !numbers.isStandalone(database) && hides(slot);
    }

    private long hidden(int database, IntToLongFunction ofSlot) {
        return numbers.isStandalone(database) ? 0 : hidden.sum(ofSlot);
    }

    boolean hides(int slot) {
        return hidden.contains(slot);
    }

    public KeyEvents events() {
        return events;
    }

    public KeyspaceStats stats() {
        return stats;
    }

    public MemoryGroups groups() {
        return groups;
    }

    /** Whether some keys still count for the memory group that they belonged to before the groups changed. */
    public boolean isRegrouping() {
        return regrouping.pending();
    }

    // -- whole databases

    /**
     * Swaps two databases of one server, and notifies the clients that watch a key in either of them. The caller holds the locks of
     * all their slots.
     */
    public void swap(int first, int second, long nowMs) {
        Database one = databases[first];
        Database other = databases[second];
        if (one != other) {
            one.exchangeWatchers(other, nowMs);
            databases[first] = other;
            databases[second] = one;
            one.index = second;
            other.index = first;
            groups.keysHaveMoved();
        }
    }

    /**
     * Creates a second, empty set of databases. The caller fills it beside the databases that are served. Its keys have the positions
     * that they have there, also after a {@link #swap}. So a scan can go on behind {@link #replaceBy}.
     */
    public Shadow shadow() {
        return new Shadow(this, groups.version(), emptyDatabases(databases.length, i -> databases[i].keyHash));
    }

    /**
     * Replaces the databases with those of a complete shadow, and notifies clients that watch a key which existed before or
     * exists now. The caller holds all locks. {@link #reclaim} frees the old records, also those of earlier flushes.
     */
    public void replaceBy(Shadow shadow, long nowMs) {
        // keys of the old data must not come back among the new ones
        flushed().giveUp(nowMs);
        Database[] taken = shadow.takeOver(reclaimer);
        compression.replaceBy(taken[0].dictionaries);
        for (int i = 0; i < databases.length; i++) {
            Database old = databases[i];
            taken[i].events = events;
            taken[i].locks = locks;
            taken[i].compression = compression;
            old.handWatchersTo(taken[i], nowMs);
            databases[i] = taken[i];
            discard(old);
            old.index = -1;
        }
        if (shadow.groupsVersion() != groups.version()) {
            groups.keysHaveMoved();
        }
    }

    /** The {@linkplain DamagedKeys#shown names} of the keys whose values were found damaged. Needs no lock. */
    public List<String> damagedKeys(int database) {
        return databases[database].damaged.names();
    }

    /**
     * Removes all keys of a database; {@link #reclaim} frees their records. The caller holds all locks, or no other thread sees
     * the database.
     */
    void discard(Database database) {
        database.discard(reclaimer);
    }

    /**
     * Removes all keys of a database. Takes the locks itself, one after the other. Returns the number of keys removed. Some of the
     * memory may become free only with later calls of {@link #reclaim}.
     */
    public long flush(int database) {
        return flush.run(database, false, DetachedTable.NOT_KEPT);
    }

    /** As {@link #flush}, for all databases of the server that a database belongs to. */
    public long flushServer(int database) {
        return flush.run(database, true, DetachedTable.NOT_KEPT);
    }

    /** As {@link #flush} and {@link #flushServer}, for a user who may want the keys back. */
    public long flushForUser(int database, boolean all, long nowMs) {
        return flush.run(database, all, flushed().areWanted() ? nowMs : DetachedTable.NOT_KEPT);
    }

    /**
     * Whether {@link #flushed} does not have all keys of the latest flushes yet, because a snapshot reads them or because they are being
     * counted.
     */
    public boolean isFlushing() {
        return stats.toFree() > 0 || reclaimer.isCounting();
    }

    /** Whether flushed keys can come back, now or after {@link #isFlushing}. It asks in the order in which their tables are passed on. */
    public boolean canUndoFlush() {
        SnapshotWalk walk = snapshot.get();
        return (walk != null && walk.holdsBack(flushed())) || reclaimer.isCounting() || flushed().canComeBack();
    }

    /** The keys that FLUSHALL and FLUSHDB have removed and that may come back. */
    public FlushedKeys flushed() {
        return reclaimer.flushed();
    }

    /**
     * Adds a listener that is called once after each flush. It gets the index of the database. If all databases of a server were
     * flushed, it gets {@link #ALL}, or {@link StandaloneDatabases#allOfServer} for a standalone server inside the cluster. The calling
     * thread may hold some locks, all of them, or none.
     */
    public void onFlush(IntConsumer told) {
        flush.add(told);
    }

    /** Frees a part of the flushed memory. The thread that has flushed calls this method after it has released the locks. */
    public void freeSomeFlushed() {
        flush.freeSome();
    }

    /**
     * Does a bounded step of background work: frees flushed data, moves keys to their new memory groups, continues to move large
     * tables, and gives memory back to the system. Call this method now and then without any slot's lock. Returns whether there is more to
     * do.
     */
    public boolean reclaim() {
        boolean more = freeFlushed();
        more |= regrouping.step();
        SlotStore moving = reclaimer.moving();
        if (moving != null) {
            StripeLock lock = lock(moving.slot());
            if (!lock.tryLockBriefly()) {
                return true;
            }
            try {
                for (int i = 0; i < STEPS_OF_A_MOVE && moving.table().isMoving(); i++) {
                    moving.table().step();
                }
                more |= moving.table().isMoving() || !reclaimer.moved(moving);
            } finally {
                lock.unlock();
            }
        }
        // what is still to be freed joins the free pages, which the system then takes back with fewer calls
        return more || memory.trim();
    }

    public Compression compression() {
        return compression;
    }

    /** Moves the data together, so that partly used pages become free. */
    public Compaction compaction() {
        return compaction;
    }

    /** Frees a bounded part of the flushed records and of the large values that were removed. Returns whether there is more. */
    public boolean freeFlushed() {
        return reclaimer.step();
    }

    /** Whether large values were removed, and are not freed yet. */
    public boolean hasRemovedTrees() {
        return reclaimer.hasTrees();
    }

    /** Whether {@link #freeFlushed} has work. */
    boolean isFreeing() {
        return reclaimer.hasTables() || reclaimer.hasTrees();
    }

    /** The list that takes the large values of a slot when they are removed. */
    RemovedTrees removedTrees(int slot) {
        return removedTrees[slot & removedTrees.length - 1];
    }

    // -- snapshots

    /**
     * Prepares a snapshot. {@link SnapshotWalk#begin} begins it.
     *
     * @param slots the slots to include, or null for all
     */
    public SnapshotWalk snapshot(@Nullable SlotSet slots, SnapshotVisitor visitor) {
        return new SnapshotWalk(this, slots, false, visitor);
    }

    /**
     * Prepares a snapshot that includes each slot as it is when the walk reaches this slot ({@link SnapshotVisitor#reached}). It
     * is for a reader that follows the changes of each slot from then on. Writers do no extra work for the snapshot before the
     * walk reaches their slot.
     */
    public SnapshotWalk snapshotSlotBySlot(SlotSet slots, SnapshotVisitor visitor) {
        return new SnapshotWalk(this, slots, true, visitor);
    }

    /** The snapshot that is running, if any. */
    public @Nullable SnapshotWalk runningSnapshot() {
        return snapshot.get();
    }

    /** Begins a snapshot and returns its number. Only one snapshot runs at a time. */
    long snapshotBegins(SnapshotWalk walk) {
        if (!snapshot.compareAndSet(null, walk)) {
            throw new IllegalStateException("another snapshot is under way");
        }
        return ++snapshots;
    }

    void snapshotEnds(SnapshotWalk walk) {
        snapshot.compareAndSet(walk, null);
    }

    void freeLater(DetachedTable table) {
        reclaimer.add(table);
    }

    // -- walks

    /**
     * Visits at least {@code count} keys of a database from a cursor on, or all remaining keys if there are fewer ({@link Scan}).
     * Takes the locks itself, each for a short time.
     *
     * @param cursor 0 for a new scan
     * @param onlySlot the only slot to visit, or -1 for all slots
     * @return the cursor for the next call (not negative); 0 at the end
     */
    public long scan(int database, long cursor, int count, int onlySlot, StoreVisitor visitor) {
        return new Scan(this, database, false, visitor).from(cursor, count, onlySlot);
    }

    /** As {@link #scan} for all slots, also for hidden ones. */
    public long scanStored(int database, long cursor, int count, StoreVisitor visitor) {
        return new Scan(this, database, true, visitor).from(cursor, count, -1);
    }

    /** Stands for the present content of a database. Another object means that all keys were replaced at once. */
    public Object content(int database) {
        return databases[database];
    }

    /** The index of a database. As {@link #content}, it is another object after the database was swapped or replaced. */
    public KeyTerms terms(int database) {
        return databases[database].terms;
    }

    public RandomKeys randomKeys() {
        return randomKeys;
    }

    /** Frees the memory of all data. No thread may use the keyspace any more. */
    @Override
    public void close() {
        deliveries.close();
        memory.close();
    }
}
