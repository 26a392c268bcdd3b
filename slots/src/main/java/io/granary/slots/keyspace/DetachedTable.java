package io.granary.slots.keyspace;

import static io.granary.resp.Segments.getLong;

import io.granary.slots.compression.Dictionaries;
import io.granary.slots.memory.Heap;
import io.granary.slots.memory.Reference;
import io.granary.slots.tree.RemovedTrees;
import io.granary.slots.tree.ValueHead;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A table that no longer belongs to a store. Its records are freed in small steps.
 *
 * <p>If they may come back ({@link FlushedKeys}), the steps first only count them as free. One thread at a time uses a table.
 */
public final class DetachedTable {
    /** The time of a flush whose keys are freed at once. */
    static final long NOT_KEPT = -1;

    private final Heap heap;
    private final KeyspaceStats stats;
    private final MemoryGroups groups;
    private final int slot;
    private final RemovedTrees trees;
    private final MemorySegment memory;
    private final boolean wide;
    private final long base;
    private final int buckets;
    private final long oldBase;
    private final int oldBuckets;
    private int next;
    /** The bucket of the {@link #first} record. The records in earlier buckets were skipped. */
    private int cursor;
    /** One bit for each skipped record of this bucket. */
    private int skipped;
    /** The buckets before this one are counted as free, although their records are still there. */
    private int counted;
    private boolean tablesCounted;
    private @Nullable SlotStore store;
    private @Nullable NotedKeys notes;
    private long flushedMs = NOT_KEPT;
    private long number;
    private long keptBytes;

    /** The sum of all values that were read only to bring them into the cache. It keeps the compiler from removing these reads. */
    @SuppressWarnings("UnusedVariable")
    private long touched;

    /**
     * @param slot the slot that the records belong to
     * @param oldBase the old table, if its entries were still being moved to the new one; if there is no old table,
     *     {@code oldBuckets} is 0
     */
    DetachedTable(
            Heap heap, Database database, int slot, RemovedTrees trees, long base, int buckets, long oldBase, int oldBuckets) {
        this.heap = heap;
        this.stats = database.stats;
        this.groups = database.groups;
        this.slot = slot;
        this.trees = trees;
        this.memory = heap.memory().segment();
        this.wide = heap.memory().isLarge();
        this.base = base;
        this.buckets = buckets;
        this.oldBase = oldBase;
        this.oldBuckets = oldBuckets;
    }

    /** Takes over the notes of the keys, which are freed together with the table. */
    void own(NotedKeys ofKeys) {
        notes = ofKeys;
    }

    /** What BLESS and LIMIT had set for the keys. Reading it needs no lock. */
    public NotedKeys notes() {
        return Objects.requireNonNull(notes);
    }

    /**
     * Notes that the keys may come back, before any of them is freed.
     *
     * @param order higher than that of each table that the store had before
     */
    void keep(SlotStore from, long nowMs, long order) {
        store = from;
        flushedMs = nowMs;
        number = order;
    }

    /** The place of this table in the order of flushes. */
    long number() {
        return number;
    }

    /** Whether no later flush has removed keys from the store, even if these have come back since. */
    public boolean isOfLatestFlush() {
        return store().latestKeptTable == number;
    }

    /** Has the table freed, although its time is not over. */
    void release() {
        flushedMs = NOT_KEPT;
    }

    /** When the keys were flushed; {@link #NOT_KEPT} if they are freed at once. */
    long flushedMs() {
        return flushedMs;
    }

    /** The store in which the keys were. It is empty, or has newer keys. */
    public SlotStore store() {
        return Objects.requireNonNull(store, "the keys are not kept");
    }

    /** Counts the records of the next bucket as free. Returns whether there are more to count. */
    boolean countNext() {
        if (counted < allBuckets()) {
            long bucket = bucket(counted++);
            int taken = Bucket.taken(memory, bucket);
            touch(bucket);
            int keys = 0;
            long bytes = 0;
            for (int bits = taken; bits != 0; bits &= bits - 1) {
                long record = record(bucket, Integer.numberOfTrailingZeros(bits));
                forget(record);
                keys += counts(record) ? 1 : 0;
                bytes += bytes(record);
            }
            if (taken != 0) {
                kept(keys, bytes);
                stats.freedLater(Integer.bitCount(taken));
            }
            return true;
        }
        countTables(1);
        return false;
    }

    /** Whether a record counts as a key for operators. The markers of a cluster that has followed another one do not. */
    public boolean counts(long record) {
        long header = RecordLayout.header(memory, record);
        return !ReservedKeys.isOfFollowing(memory, RecordLayout.keyOffset(record, header), RecordLayout.keyLength(memory, record, header));
    }

    private void kept(int keys, long bytes) {
        keptBytes += bytes;
        stats.kept(keys, bytes);
    }

    /** The memory that was counted as free, but is still in use. */
    long keptBytes() {
        return keptBytes;
    }

    private void countTables(int sign) {
        kept(0, sign * (heap.capacity(base) + (oldBuckets > 0 ? heap.capacity(oldBase) : 0)));
        for (long head : notes().trees()) {
            kept(0, sign * new ValueHead(memory).at(head).bytes());
        }
        tablesCounted = sign > 0;
    }

    /** One bit for each record of a bucket that is left and was not skipped. */
    private int left(long number) {
        return Bucket.taken(memory, bucket(number)) & ~(number == cursor ? skipped : 0);
    }

    /** The number of records that are left, were not skipped, and {@linkplain #counts count}. */
    public long size() {
        long sum = 0;
        for (long i = cursor; i < allBuckets(); i++) {
            for (int bits = left(i); bits != 0; bits &= bits - 1) {
                sum += counts(record(bucket(i), Integer.numberOfTrailingZeros(bits))) ? 1 : 0;
            }
        }
        return sum;
    }

    /** The first record that is left and was not skipped, or {@link SlotStore#NONE}. */
    public long first() {
        for (; cursor < allBuckets(); cursor++) {
            int bits = left(cursor);
            if (bits != 0) {
                return record(bucket(cursor), Integer.numberOfTrailingZeros(bits));
            }
            skipped = 0;
        }
        return SlotStore.NONE;
    }

    /** The {@link #first} record and some that follow it. */
    public List<Long> first(int most) {
        List<Long> records = new ArrayList<>();
        for (long i = cursor; i < allBuckets() && records.size() < most; i++) {
            for (int bits = left(i); bits != 0 && records.size() < most; bits &= bits - 1) {
                records.add(record(bucket(i), Integer.numberOfTrailingZeros(bits)));
            }
        }
        return records;
    }

    /** Leaves the {@link #first} record in the table, and moves on to the next one. */
    public void skipFirst() {
        if (first() != SlotStore.NONE) {
            skipped |= Integer.lowestOneBit(left(cursor));
        }
    }

    /** Returns to the skipped records. */
    public void rewind() {
        cursor = 0;
        skipped = 0;
    }

    /** Frees the {@link #first} record, or one that follows it closely. It was counted. */
    public void remove(long record) {
        for (long i = cursor; i < allBuckets(); i++) {
            for (int bits = left(i); bits != 0; bits &= bits - 1) {
                int entry = Integer.numberOfTrailingZeros(bits);
                if (record(bucket(i), entry) == record) {
                    Bucket.clear(memory, bucket(i), entry, wide);
                    freeCounted(record);
                    return;
                }
            }
        }
        throw new IllegalArgumentException("the table does not have the record");
    }

    private void freeCounted(long record) {
        kept(counts(record) ? -1 : 0, -bytes(record));
        free(record);
    }

    private void free(long record) {
        long header = RecordLayout.header(memory, record);
        if (RecordLayout.isLarge(header)) {
            stats.leftToSnapshot(trees.add(head(record)));
        } else if (RecordLayout.isCompressed(header)) {
            Dictionaries dictionaries = heap.memory().dictionaries();
            dictionaries.release(dictionaries.numberOf(RecordLayout.valueOffset(memory, record, header)));
        }
        heap.free(record);
    }

    /** Frees the records of the next bucket. After the last bucket it frees the tables. Returns whether there is more to free. */
    boolean freeNext() {
        if (next < allBuckets()) {
            freeRecords(bucket(next), next < counted);
            next++;
            return true;
        }
        if (tablesCounted) {
            countTables(-1);
        }
        for (long head : notes().trees()) {
            stats.leftToSnapshot(trees.add(head));
        }
        heap.free(base);
        if (oldBuckets > 0) {
            heap.free(oldBase);
        }
        return false;
    }

    /** Bytes of all pages in use, including pages that do not belong to this table. */
    long pageBytes() {
        return heap.memory().pageBytes();
    }

    /** The number of buckets, including those of an old table. */
    long allBuckets() {
        return (long) buckets + oldBuckets;
    }

    /**
     * Visits the records of a bucket. Its number is below {@link #allBuckets}. Call this method only before the first
     * {@link #freeNext}.
     */
    void visit(long number, RecordVisitor visitor) {
        long bucket = bucket(number);
        for (int bits = Bucket.taken(memory, bucket); bits != 0; bits &= bits - 1) {
            visitor.visit(record(bucket, Integer.numberOfTrailingZeros(bits)));
        }
    }

    private long bucket(long number) {
        return number < buckets ? base + (number << Bucket.LOG) : oldBase + (number - buckets << Bucket.LOG);
    }

    private long record(long bucket, int entry) {
        return Bucket.record(memory, bucket, entry, wide);
    }

    private long head(long record) {
        return Reference.read(memory, RecordLayout.valueOffset(memory, record, RecordLayout.header(memory, record)));
    }

    /** The memory that a record takes with its large value. */
    private long bytes(long record) {
        boolean large = RecordLayout.isLarge(RecordLayout.header(memory, record));
        return heap.capacity(record) + (large ? new ValueHead(memory).at(head(record)).bytes() : 0);
    }

    /**
     * Reads the headers of all records in a bucket, so that the processor loads them at the same time. The heap's lock would make it
     * load one after the other. The reference of an empty place leads to the beginning of the region.
     */
    private void touch(long bucket) {
        long sum = 0;
        for (int entry = 0; entry < Bucket.entries(wide); entry++) {
            sum += getLong(memory, record(bucket, entry));
        }
        touched += sum;
    }

    private void freeRecords(long bucket, boolean areCounted) {
        int taken = Bucket.taken(memory, bucket);
        touch(bucket);
        for (int bits = taken; bits != 0; bits &= bits - 1) {
            long record = record(bucket, Integer.numberOfTrailingZeros(bits));
            if (areCounted) {
                freeCounted(record);
                continue;
            }
            forget(record);
            free(record);
        }
        stats.freedLater(areCounted ? 0 : Integer.bitCount(taken));
    }

    /** Takes a record out of the figures of its memory group. */
    private void forget(long record) {
        long header = RecordLayout.header(memory, record);
        int group = RecordLayout.group(header);
        if (group == MemoryGroups.NONE) {
            return;
        }
        groups.removed(slot, group, heap.capacity(record), RecordLayout.expiry(memory, record, header) != RecordLayout.NO_EXPIRY);
        if (RecordLayout.isLarge(header)) {
            groups.addBytes(slot, group, -new ValueHead(memory).at(head(record)).bytes());
        }
    }
}
