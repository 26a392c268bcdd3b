package io.granary.slots.keyspace;

import io.granary.slots.memory.Heap;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.tree.RemovedTrees;
import java.lang.foreign.MemorySegment;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The buckets of one store's hash table: where entries are placed, and how the table grows and shrinks.
 *
 * <p><b>Placement.</b> 32 bits of a key's hash are its <i>position</i> ({@link KeyHash}). Its home bucket is
 * {@code position * buckets >>> 32}. So a table can have any number of buckets, and a higher position never has a lower home
 * bucket. An entry lies in the first bucket with room, starting with its home bucket. The first bucket of the table follows the
 * last one. Each full bucket that an entry has passed adds the entry to its overflow count. So a search ends at a bucket with an
 * overflow count of 0. A table is at most 7/8 full and grows by a third, so it takes about 7 bytes for each entry,
 * and a fifth more with wide buckets.
 *
 * <p><b>Moving.</b> A small table is rebuilt at once. The entries of a large table move to the new table in the order of
 * positions, a few buckets with each write. Entries whose home is an old bucket below {@link TableMove#next} are in the new
 * table. All others are in the old table. So every operation looks at one table only. During the move, the memory of the old
 * table is given back step by step.
 *
 * <p><b>Keys that are removed in the order of positions.</b> Programs delete what SCAN returns, MIGRATE and expiry do the same, and all of
 * them begin with the first positions. The remaining keys then belong in the last buckets. In a smaller table they would fill these, and
 * pass thousands of full buckets to find room. So a large table shrinks only if its keys are spread evenly ({@link Spread}).
 *
 * <p><b>Keys that are added in the order of positions</b> come from an undo, or from a backup of the same process. They all belong in a few
 * buckets of a small table. So a table is <i>crowded</i> if many keys have passed the same bucket. It then grows early, and each new entry
 * moves many buckets. At the usual pace, the time to add the keys would grow with the square of their number. The price: the first
 * keys make the table about as large as it was, even if the others never follow.
 *
 * <p><b>The empty table</b> is a cache line of zeros at the beginning of the region. It makes special cases for empty stores
 * unnecessary.
 */
abstract sealed class GrowingTable permits SlotTable {

    /** The end of all positions: the last position plus 1. */
    static final long END = 1L << Integer.SIZE;

    private static final long EMPTY_BASE = 0;
    private static final int AT_ONCE = 1024;
    private static final int MOVED_PER_WRITE = 2;

    /** The work that a new entry does for an urgent move: buckets that are read, and keys that are hashed. */
    private static final int URGENT_WORK = 1024;

    private static final int RELEASE_BUCKETS = (2 << 20) / Bucket.BYTES;

    /** With so few entries, no search is long. */
    private static final int FEW = 256;

    /** If so many entries have passed a bucket, the table is crowded. With keys that are spread evenly, this does not happen. */
    private static final int CROWDED = 160;

    /** After this fraction of a table's buckets, in removals, the table looks again whether it can shrink. */
    private static final int LOOKS_PER_TABLE = 16;

    private final Database database;
    private final int slot;
    final MemorySegment memory;
    final Heap heap;
    final KeyHash keyHash;
    final boolean wide;
    private final long order;

    /** The address and the number of buckets of the table that new entries go to. */
    long base = EMPTY_BASE;

    int buckets = 1;

    /** The old table while its entries are being moved; otherwise null. */
    @Nullable TableMove move;

    /** Whether searches in the new table pass many full buckets. */
    private boolean crowded;

    /** How many entries are removed before the table looks again whether it can shrink. */
    private int removalsToLook;

    /** The sum of the values that were last read only to bring them into the cache. */
    long touched;

    GrowingTable(Database database, int slot, Heap heap, KeyHash keyHash) {
        this.database = database;
        this.slot = slot;
        this.heap = heap;
        this.keyHash = keyHash;
        this.order = keyHash.order();
        this.memory = heap.memory().segment();
        this.wide = heap.memory().isLarge();
    }

    /** The number of entries. */
    final long size() {
        return database.size(slot);
    }

    // -- places

    static long home(long position, int count) {
        return position * count >>> Integer.SIZE;
    }

    /** The lowest position whose home is this bucket or a later one. */
    static long lowestPosition(long bucket, int count) {
        return ((bucket << Integer.SIZE) + count - 1) / count;
    }

    final long position(long hash) {
        return hash * order >>> Integer.SIZE;
    }

    final long record(long bucket, int entry) {
        return Bucket.record(memory, bucket, entry, wide);
    }

    final int entriesOfBucket() {
        return Bucket.entries(wide);
    }

    static boolean isInOld(TableMove move, long position) {
        return home(position, move.buckets) >= move.next;
    }

    /** The keyed hash of a record's key. */
    final long hash(long record) {
        long header = RecordLayout.header(memory, record);
        return keyHash.of(
                memory, RecordLayout.keyOffset(record, header), RecordLayout.keyLength(memory, record, header));
    }

    static long bucketOf(long place) {
        return place & -Bucket.BYTES;
    }

    static int entryOf(long place) {
        return (int) place & Bucket.BYTES - 1;
    }

    // -- change

    /**
     * Makes sure that one more entry can be added. It is called before the record is created, so that a failure changes nothing.
     */
    final void prepareToAdd() {
        if (move != null) {
            step(move, move.urgent ? URGENT_WORK : 0);
        }
        if (base == EMPTY_BASE || size() >= limit(buckets)) {
            finishMove();
            rebuild(grown(base == EMPTY_BASE ? 0 : buckets));
        } else if (crowded && move == null && size() > FEW) {
            rebuild(grown(buckets));
        }
    }

    /** Makes room for this many entries in an empty table, so that they are not moved again and again while the table fills. */
    public final void expect(long entries) {
        if (base == EMPTY_BASE && entries > entriesOfBucket()) {
            rebuild(wholeBuckets(entries * 8 / 7 / entriesOfBucket() + 1));
        }
    }

    /** The most entries that a table of this size takes. A table with a single bucket may be full. */
    private long limit(int count) {
        long room = (long) count * entriesOfBucket();
        return count == 1 ? room : room - (room >>> 3);
    }

    /** The number of buckets of the next larger table. The table uses all memory that the allocator provides for its size. */
    private int grown(int count) {
        return wholeBuckets(Math.max(count + 1L, count + count / 3L));
    }

    private int wholeBuckets(long count) {
        return (int) Math.min(heap.rounded(count << Bucket.LOG) >>> Bucket.LOG, Integer.MAX_VALUE);
    }

    final void add(long record, long hash, boolean expiring) {
        TableMove moving = move;
        if (moving != null && isInOld(moving, position(hash))) {
            addTo(moving.base, moving.buckets, record, hash, expiring);
        } else {
            addTo(base, buckets, record, hash, expiring);
        }
    }

    private void addTo(long table, int count, long record, long hash, boolean expiring) {
        long index = home(position(hash), count);
        for (int looked = 0; looked < count; looked++) {
            long bucket = table + (index << Bucket.LOG);
            int entry = Bucket.empty(memory, bucket, wide);
            if (entry >= 0) {
                Bucket.put(memory, bucket, entry, wide, record, Bucket.tag(hash), expiring);
                return;
            }
            if (Bucket.passed(memory, bucket) >= CROWDED) {
                noteCrowded(table);
            }
            index = index + 1 == count ? 0 : index + 1;
        }
        throw new IllegalStateException("a full table: " + count + " buckets, " + size() + " entries");
    }

    private void noteCrowded(long table) {
        crowded |= table == base;
        if (move != null) {
            move.urgent = true;
        }
    }

    /** Removes the entry at a place. */
    final void drop(long place, long hash) {
        TableMove moving = move;
        if (moving != null && isInOld(moving, position(hash))) {
            dropFrom(moving.base, moving.buckets, place, home(position(hash), moving.buckets));
        } else {
            dropFrom(base, buckets, place, home(position(hash), buckets));
        }
    }

    private void dropFrom(long table, int count, long place, long home) {
        long bucket = bucketOf(place);
        Bucket.clear(memory, bucket, entryOf(place), wide);
        long index = home;
        for (long passed = table + (index << Bucket.LOG); passed != bucket; passed = table + (index << Bucket.LOG)) {
            Bucket.passedNoMore(memory, passed);
            index = index + 1 == count ? 0 : index + 1;
        }
    }

    /** Moves a table that has become much too large to a smaller one. Called after entries were removed. */
    final void settleAfterRemoval() {
        long size = size();
        if (size == 0) {
            freeTables();
        } else if (move != null) {
            step();
        } else if (buckets > 1 && size * 3 < (long) buckets * entriesOfBucket() && (--removalsToLook <= 0 || size == FEW)) {
            int smaller = wholeBuckets(Math.max(1, (size * 10 / 7 + entriesOfBucket() - 1) / entriesOfBucket()));
            if (smaller < buckets && (size <= FEW || Spread.isEven(memory, base, buckets, size))) {
                shrinkTo(smaller);
            } else {
                removalsToLook = buckets / LOOKS_PER_TABLE;
            }
        }
    }

    /** Takes a step towards the smallest table that holds the entries. Returns whether more steps are needed. */
    final boolean trim() {
        step();
        if (move == null) {
            int least = wholeBuckets(Math.max(1, size() * 8 / 7 / entriesOfBucket()));
            while (limit(least) < size()) {
                least = wholeBuckets(least + 1L);
            }
            if (least < buckets) {
                shrinkTo(least);
            }
        }
        return move != null;
    }

    private void shrinkTo(int smaller) {
        try {
            rebuild(smaller);
        } catch (MemoryExhaustedException _) {
            // The entries are already removed, and this must not fail. The table stays too large for the moment.
        }
    }

    /** Takes the table out of the sums of its database before its size changes (-1), or adds it again (1). */
    private void count(int sign) {
        DatabaseTotals totals = database.totals();
        totals.tableBytes.add(sign * bytes());
        if (move != null) {
            totals.movingBytes.add(sign * movingBytes());
            totals.movingTables.add(sign);
        }
    }

    private void freeTables() {
        count(-1);
        if (base != EMPTY_BASE) {
            heap.free(base);
            base = EMPTY_BASE;
            buckets = 1;
        }
        if (move != null) {
            heap.free(move.base);
            move = null;
        }
    }

    // -- growth

    private void rebuild(int newBuckets) {
        long newBase = heap.allocateZeroed((long) newBuckets << Bucket.LOG);
        long oldBase = base;
        int oldBuckets = buckets;
        boolean urgent = crowded;
        count(-1);
        base = newBase;
        buckets = newBuckets;
        crowded = false;
        removalsToLook = 0;
        move = oldBase == EMPTY_BASE ? null : new TableMove(oldBase, oldBuckets, urgent);
        count(1);
        if (move == null) {
            return;
        }
        if (size() <= AT_ONCE && oldBuckets <= AT_ONCE) {
            finishMove();
        } else {
            // The move also has to end if there are no further writes.
            database.reclaimer.moveStarted(database.store(slot));
        }
    }

    final boolean isMoving() {
        return move != null;
    }

    /** Moves some more buckets if a move is in progress. */
    final void step() {
        if (move != null) {
            step(move, 0);
        }
    }

    private void step(TableMove moving, int workMin) {
        touchNext(moving);
        long work = 0;
        for (int i = 0; (i < MOVED_PER_WRITE || work < workMin) && moving.next < moving.buckets; i++) {
            work += moveBucket(moving);
        }
        releaseMoved(moving);
    }

    /**
     * Reads a cache line of every record that is about to be moved. The reads do not depend on each other, so their cache misses
     * overlap.
     */
    private void touchNext(TableMove moving) {
        long sum = 0;
        long end = moving.base + (Math.min((long) moving.next + MOVED_PER_WRITE, moving.buckets) << Bucket.LOG);
        for (long bucket = moving.base + ((long) moving.next << Bucket.LOG); bucket < end; bucket += Bucket.BYTES) {
            for (int entry = 0; entry < entriesOfBucket(); entry++) {
                sum += RecordLayout.header(memory, record(bucket, entry));
            }
        }
        touched = sum;
    }

    /** What {@link #touchNext} has read. As long as it can be asked for, the compiler must not remove these reads. */
    final long touched() {
        return touched;
    }

    private void finishMove() {
        while (move != null) {
            step();
        }
    }

    /**
     * Moves all entries whose home is the next old bucket, including those that were placed in later buckets. Returns the number of
     * buckets and entries that it has read.
     */
    private long moveBucket(TableMove moving) {
        long work = 0;
        int home = moving.next;
        // From here on entries at home in this bucket belong to the new table.
        moving.next = home + 1;
        long index = home;
        for (int looked = 0; looked < moving.buckets; looked++) {
            long bucket = moving.base + (index << Bucket.LOG);
            boolean last = Bucket.overflow(memory, bucket) == 0;
            int expiring = Bucket.expiring(memory, bucket);
            int taken = Bucket.taken(memory, bucket);
            work += 1 + Integer.bitCount(taken);
            for (int bits = taken; bits != 0; bits &= bits - 1) {
                int entry = Integer.numberOfTrailingZeros(bits);
                long record = record(bucket, entry);
                long hash = hash(record);
                if (home(position(hash), moving.buckets) == home) {
                    dropFrom(moving.base, moving.buckets, bucket | entry, home);
                    addTo(base, buckets, record, hash, (expiring & 1 << entry) != 0);
                }
            }
            if (last) {
                break;
            }
            index = index + 1 == moving.buckets ? 0 : index + 1;
        }
        return work;
    }

    /**
     * Frees the memory of the old table: in pieces during the move, and the rest at the end. A piece can be freed early only if
     * all its entries were moved. It then reads as zeros, which mean empty buckets. The first buckets may contain entries that
     * wrapped around from the end of the table, so they stay until the end.
     */
    private void releaseMoved(TableMove moving) {
        if (moving.next == moving.buckets) {
            count(-1);
            move = null;
            count(1);
            heap.free(moving.base);
        } else if (moving.next - moving.released >= 2 * RELEASE_BUCKETS) {
            int from = moving.released == 0 ? RELEASE_BUCKETS : moving.released;
            if (endsBefore(moving, from)) {
                heap.memory().decommit(moving.base + ((long) from << Bucket.LOG), (long) RELEASE_BUCKETS << Bucket.LOG);
            }
            moving.released = from + RELEASE_BUCKETS;
        }
    }

    /** Whether the entries that wrapped around from the end of the old table end before this bucket. */
    private boolean endsBefore(TableMove moving, int limit) {
        for (long index = 0; index < limit; index++) {
            if (Bucket.overflow(memory, moving.base + (index << Bucket.LOG)) == 0) {
                return true;
            }
        }
        return false;
    }

    // -- the whole table

    /** The number of buckets, including those of an old table. */
    final long allBuckets() {
        return move == null ? buckets : (long) buckets + move.buckets;
    }

    /** The address of the bucket with a number below {@link #allBuckets}. */
    final long bucketNumber(long number) {
        if (number < buckets) {
            return base + (number << Bucket.LOG);
        }
        // only an old table has these buckets
        return Objects.requireNonNull(move).base + (number - buckets << Bucket.LOG);
    }

    /** The size of the table in bytes. While the table is moved, this includes the old and the new table. */
    public final long bytes() {
        return (base == EMPTY_BASE ? 0 : (long) buckets << Bucket.LOG) + movingBytes();
    }

    /** The size of the old table in bytes while its entries are being moved; otherwise 0. */
    final long movingBytes() {
        TableMove old = move;
        return old == null ? 0 : (long) old.buckets << Bucket.LOG;
    }

    /**
     * Replaces the table with an empty one. Returns the old tables, so that their entries can be freed later, or null if there
     * were no entries.
     */
    final @Nullable DetachedTable detach(RemovedTrees trees) {
        if (base == EMPTY_BASE) {
            return null;
        }
        TableMove old = move;
        DetachedTable detached = new DetachedTable(
                heap, database, slot, trees, base, buckets, old == null ? 0 : old.base, old == null ? 0 : old.buckets);
        count(-1);
        base = EMPTY_BASE;
        buckets = 1;
        move = null;
        return detached;
    }
}
