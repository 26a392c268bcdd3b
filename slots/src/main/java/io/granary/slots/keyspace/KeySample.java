package io.granary.slots.keyspace;

import io.granary.slots.memory.Reference;
import io.granary.slots.tree.ValueHead;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The keys of some buckets, among which eviction and expiry look for keys to remove. Only one thread may use an instance.
 *
 * <p>A sample takes no lock and writes to no shared memory. So threads do not meet here, and none waits for a long command. It reads in
 * passes, as {@link RecordPrefetch} does, so that its cache misses overlap. The tables may change meanwhile, and the memory may already
 * belong to other data. So all that a sample says is a hint: {@link #storeOf} confirms a record while the lock of its slot is held.
 *
 * <p>The <i>place</i> of a record consists of the number of its store ({@link StoreDraw#next}), and a position of its bucket.
 */
final class KeySample {

    /** A sample has about this many keys, unless the stores are nearly empty. */
    static final int KEYS = 80;

    private static final int BUCKETS_MAX = 20;
    private static final int RECORDS_MAX = BUCKETS_MAX * Bucket.ENTRIES;

    /** How many empty buckets a sample passes to find one with keys. */
    private static final int GAP_MAX = 64;

    /** After this time, the keys may be spread over the slots in another way. A thread with many samples counts them sooner. */
    private static final long DRAW_MS = 500;

    private final Keyspace keyspace;
    private final MemorySegment memory;
    private final ValueHead tree;
    private final long lastTouchable;
    private final int slotBits;
    private final boolean onlyExpiring;
    private final StoreDraw draw;
    private long drawnMs;

    private final long[] bucketPlaces = new long[BUCKETS_MAX];
    private final @Nullable SlotTable[] tables = new SlotTable[BUCKETS_MAX];
    private final long[] addresses = new long[BUCKETS_MAX];
    private final int[] entries = new int[BUCKETS_MAX];
    private int buckets;

    private final long[] places = new long[RECORDS_MAX];
    private final long[] records = new long[RECORDS_MAX];
    private final long[] headers = new long[RECORDS_MAX];
    private int size;
    private int passed;

    /** Where {@link #takeNext} continues. */
    private int database;
    private int slot;
    private long position;

    /** @param onlyExpiring whether the samples contain only keys with an expiry */
    KeySample(Keyspace keyspace, boolean onlyExpiring) {
        this.keyspace = keyspace;
        this.onlyExpiring = onlyExpiring;
        memory = keyspace.memory().segment();
        tree = new ValueHead(memory);
        lastTouchable = SlotTable.lastTouchable(memory);
        slotBits = Integer.numberOfTrailingZeros(keyspace.slots());
        draw = new StoreDraw(keyspace, onlyExpiring);
    }

    /** Lets the next random samples come from where the memory is now, instead of where the keys are. */
    void favourLargeKeys(long nowMs, RandomGenerator random) {
        drawnMs = nowMs;
        draw.renew(random, true);
    }

    /** The number of keys from which the random samples come, at the last count. */
    long population() {
        return draw.keys();
    }

    /** Takes the keys of random buckets. Takes no further bucket when it expects {@code wanted} keys. */
    void takeRandom(int wanted, long nowMs, RandomGenerator random) {
        if (!draw.hasNext() || Math.abs(nowMs - drawnMs) >= DRAW_MS) {
            drawnMs = nowMs;
            draw.renew(random, false);
        }
        long expected = (long) buckets * StoreDraw.KEYS_PER_BUCKET;
        while (buckets < BUCKETS_MAX && expected < Math.min(wanted, KEYS) && draw.hasNext()) {
            long place = randomPlace(draw.next(random), random);
            long keys = draw.keys(keyspace.database(database(place)), slot(place));
            if (keys > 0 && !keyspace.hides(slot(place))) {
                bucketPlaces[buckets++] = place;
                expected += Math.min(keys, StoreDraw.KEYS_PER_BUCKET);
            }
        }
        read(GAP_MAX);
    }

    /** Lets the next random sample have a further bucket of the store of a place. Such buckets fill at most half of a sample. */
    void revisit(long place, RandomGenerator random) {
        if (buckets < KEYS / StoreDraw.KEYS_PER_BUCKET / 2) {
            bucketPlaces[buckets++] = randomPlace(place >>> Integer.SIZE, random);
        }
    }

    private static long randomPlace(long store, RandomGenerator random) {
        return store << Integer.SIZE | Integer.toUnsignedLong(random.nextInt());
    }

    /** Takes the next keys on a way through all tables. Returns false at its end; the next call begins again. */
    boolean takeNext() {
        while (buckets < BUCKETS_MAX && database < keyspace.databases()) {
            Database current = keyspace.database(database);
            slot = position > 0 ? slot : current.nextOccupied(slot, onlyExpiring);
            SlotStore store = current.storeIfPresent(slot);
            if (slot == keyspace.slots() || keyspace.isCopy(database)) {
                database++;
                slot = 0;
                position = 0;
            } else if (store == null || keyspace.hides(slot) || position >= SlotTable.END) {
                slot++;
                position = 0;
            } else {
                bucketPlaces[buckets++] = ((long) database << slotBits | slot) << Integer.SIZE | position;
                position = store.table().nextBucketFrom(position);
            }
        }
        read(0);
        boolean goesOn = database < keyspace.databases();
        database = goesOn ? database : 0;
        return goesOn;
    }

    private void read(int gapMax) {
        int count = 0;
        for (int i = 0; i < buckets; i++) {
            SlotStore store = keyspace.storeIfPresent(database(bucketPlaces[i]), slot(bucketPlaces[i]));
            if (store != null) {
                bucketPlaces[count] = bucketPlaces[i];
                tables[count++] = store.table();
            }
        }
        for (int i = 0; i < count; i++) {
            addresses[i] = readable(table(i).bucketAt(position(bucketPlaces[i])));
        }
        for (int i = 0; i < count; i++) {
            entries[i] = entries(addresses[i]);
        }
        size = 0;
        passed = 0;
        for (int i = 0; i < count; i++) {
            skipGap(i, gapMax);
            addRecords(i);
        }
        for (int i = 0; i < size; i++) {
            headers[i] = RecordLayout.header(memory, records[i]);
        }
        // a table would keep a database on the heap that a full sync has replaced
        Arrays.fill(tables, null);
        buckets = 0;
    }

    private void skipGap(int bucket, int gapMax) {
        SlotTable table = table(bucket);
        for (int i = 0; entries[bucket] == 0 && i < Math.min(gapMax, table.buckets); i++) {
            long next = position(table.nextBucketFrom(position(bucketPlaces[bucket])));
            bucketPlaces[bucket] = (bucketPlaces[bucket] & -SlotTable.END) | next;
            addresses[bucket] = readable(table.bucketAt(next));
            entries[bucket] = entries(addresses[bucket]);
            passed++;
        }
    }

    private void addRecords(int bucket) {
        SlotTable table = table(bucket);
        for (int bits = entries[bucket] & ((1 << table.entriesOfBucket()) - 1); bits != 0; bits &= bits - 1) {
            places[size] = bucketPlaces[bucket];
            records[size++] = readable(table.record(addresses[bucket], Integer.numberOfTrailingZeros(bits)));
        }
    }

    private SlotTable table(int bucket) {
        return Objects.requireNonNull(tables[bucket]);
    }

    private int entries(long bucket) {
        return onlyExpiring ? Bucket.expiring(memory, bucket) : Bucket.taken(memory, bucket);
    }

    /** An address, or the zeros at the beginning of the region if stale data have led outside it. */
    private long readable(long address) {
        return address >= 0 && address <= lastTouchable ? address : 0;
    }

    // -- the result

    int size() {
        return size;
    }

    /** How many records and empty buckets the sample has read; at least 1. */
    int cost() {
        return Math.max(1, size + passed);
    }

    long place(int index) {
        return places[index];
    }

    long record(int index) {
        return records[index];
    }

    long header(int index) {
        return headers[index];
    }

    /** About the bytes of a sampled record and its tree; at least 1. Without the lock of its slot, this is a hint, too. */
    int bytes(long record, long header) {
        long value = RecordLayout.valueOffset(memory, record, header);
        long valueBytes = RecordLayout.isLarge(header) ? tree.at(readable(Reference.read(memory, readable(value)))).bytes()
                : RecordLayout.valueLength(memory, record, header);
        return Math.clamp(value - record + valueBytes, 1, Integer.MAX_VALUE);
    }

    int slot(long place) {
        return (int) (place >>> Integer.SIZE) & ((1 << slotBits) - 1);
    }

    private int database(long place) {
        return (int) (place >>> (Integer.SIZE + slotBits));
    }

    private static long position(long place) {
        return place & (SlotTable.END - 1);
    }

    /**
     * The store of a sampled record; null if the record is no longer at its place, or if the node removes no keys of this store by
     * itself. The record may belong to another key by now. The lock of its slot is held.
     */
    @Nullable SlotStore storeOf(long place, long record) {
        SlotStore store = keyspace.storeIfPresent(database(place), slot(place));
        if (store == null || keyspace.hides(slot(place)) || keyspace.isCopy(database(place))) {
            return null;
        }
        long bucket = store.table().bucketAt(position(place));
        for (int bits = entries(bucket); bits != 0; bits &= bits - 1) {
            if (store.table().record(bucket, Integer.numberOfTrailingZeros(bits)) == record) {
                return store;
            }
        }
        return null;
    }
}
