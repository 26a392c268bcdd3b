package io.granary.slots.keyspace;

import static io.granary.resp.Segments.getByte;
import static io.granary.resp.Segments.getLong;

import java.lang.foreign.MemorySegment;
import java.util.Arrays;

/**
 * Loads the data of the next commands into the processor's cache. For each key it reads the store, the bucket of its table, the
 * beginning of the record, then the end of a short record. (A longer value is copied with reads that do not wait for each other.)
 *
 * <p><b>Why.</b> A command that runs alone waits for memory twice, because only the bucket tells where the record is. A processor
 * can wait for a dozen cache lines at the same time, but it looks only some hundred instructions ahead. So this class works in
 * passes over all keys. The passes that wait for memory only read, with a few instructions for each key. So the reads of many
 * keys run at the same time. The passes between them compute the next addresses from data that is in the cache by then.
 *
 * <p>This class takes no lock. So a table may change meanwhile, and the memory may already belong to other data. The class only
 * reads the memory to load it, and never uses the contents as data. All addresses lie within the region. Only one thread may use
 * an instance.
 */
public final class RecordPrefetch {
    /** An entry may lie behind its home bucket. The search ends after this many buckets. */
    private static final int BUCKETS_MAX = 3;

    /** The most bytes of a record that are read. */
    private static final long REACH_MAX = 2 * Bucket.BYTES;

    private final MemorySegment memory;
    private final boolean wide;
    private final long lastTouchable;
    private final SlotStore[] stores;
    private final long[] hashes;
    /** For each key, first the address of its bucket, then that of its record. */
    private final long[] places;
    private int count;
    private long touched;
    @SuppressWarnings("unused") // it keeps the compiler from removing the reads
    private long touchedOfStores;

    /** @param keysMax the most keys between two calls of {@link #run} */
    public RecordPrefetch(Keyspace keyspace, int keysMax) {
        memory = keyspace.memory().segment();
        wide = keyspace.memory().isLarge();
        lastTouchable = SlotTable.lastTouchable(memory);
        stores = new SlotStore[keysMax];
        hashes = new long[keysMax];
        places = new long[keysMax];
    }

    public void add(SlotStore store, long hash) {
        hashes[count] = hash;
        stores[count++] = store;
    }

    /** Loads the data of the keys that were added, and removes them from the list. */
    public void run() {
        touchStores();
        findBuckets();
        touchBuckets();
        findRecords();
        touchRecords();
        touchEnds();
        count = 0;
    }

    /** A cluster has too many stores for the nearest caches. Each of them consists of several objects. */
    private void touchStores() {
        long sum = 0;
        for (int i = 0; i < count; i++) {
            SlotStore store = stores[i];
            sum += store.table.position(1) + store.marks.current() + (store.follower() == null ? 0 : 1);
        }
        touchedOfStores = sum;
    }

    private void findBuckets() {
        for (int i = 0; i < count; i++) {
            places[i] = stores[i].table.bucketToTouch(hashes[i]);
        }
        // a store would keep a replaced database alive
        Arrays.fill(stores, 0, count, null);
    }

    private void touchBuckets() {
        long sum = 0;
        for (int i = 0; i < count; i++) {
            sum += getLong(memory, places[i]);
        }
        touched += sum;
    }

    private void findRecords() {
        for (int i = 0; i < count; i++) {
            long record = probableRecord(places[i], Bucket.pattern(hashes[i]));
            places[i] = record <= lastTouchable ? record : 0;
        }
    }

    private void touchRecords() {
        long sum = 0;
        for (int i = 0; i < count; i++) {
            sum += getLong(memory, places[i]) + getLong(memory, places[i] + Bucket.BYTES);
        }
        touched += sum;
    }

    /**
     * Loads the end of each record. A record of 88 bytes (a short key and a value of 64 bytes) takes three cache lines in a
     * quarter of all cases.
     */
    private void touchEnds() {
        long sum = 0;
        for (int i = 0; i < count; i++) {
            sum += getByte(memory, places[i] + Math.min(RecordLayout.narrowBytes(getLong(memory, places[i])), REACH_MAX) - 1);
        }
        touched += sum;
    }

    /**
     * The first record with the tag of the hash, or the beginning of the region if there is none. In a few percent of all cases
     * the record belongs to another key.
     */
    private long probableRecord(long home, long pattern) {
        long bucket = home;
        for (int looked = 0; looked < BUCKETS_MAX && bucket <= lastTouchable; looked++) {
            long lastWord = getLong(memory, bucket + Bucket.LAST_TAGS);
            int bits = Bucket.bits(
                    Bucket.zeroBytes(getLong(memory, bucket + Bucket.FIRST_TAGS) ^ pattern),
                    Bucket.zeroTags(lastWord ^ pattern));
            if (bits != 0) {
                return Bucket.record(memory, bucket, Integer.numberOfTrailingZeros(bits), wide);
            }
            if (Bucket.overflow(lastWord) == 0) {
                return 0;
            }
            bucket += Bucket.BYTES;
        }
        return 0;
    }

    /** The sum of all values that were read. It keeps the compiler from removing the reads. */
    public long touched() {
        return touched;
    }
}
