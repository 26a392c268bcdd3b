package io.granary.slots.keyspace;

import static io.granary.resp.Segments.getLong;

import io.granary.slots.memory.Heap;
import java.lang.foreign.MemorySegment;
import java.util.random.RandomGenerator;

/**
 * The hash table of one store, which knows where the record of each key is. This class searches it: for one key, for all keys in turn,
 * and for the addresses that {@link RecordPrefetch} loads. {@code GrowingTable} places the entries.
 *
 * <p><b>Scanning.</b> The cursor of a scan is a position. One step visits all entries of an interval of positions. The interval
 * begins at the cursor and ends with the positions of its home bucket, or where the moved part of a table ends. To find the
 * entries, the step starts at the home bucket and ends at the first bucket with an overflow count of 0. The position of a key
 * never changes, and the intervals of a whole scan cover all positions. So a scan sees each key that exists all the time exactly
 * once, even if the table grows or shrinks meanwhile.
 */
public final class SlotTable extends GrowingTable {
    private static final long NOWHERE = -1;
    private static final int SAMPLE_BUCKETS = 4096;
    private static final int RANDOM_TRIES = 256;
    private static final int BUCKETS_TOGETHER = 8;
    /** A usual key ends within the word that begins so far from the beginning of its record. */
    private static final int KEY_REACH_BYTES = 32;

    private final long lastTouchable;

    SlotTable(Database database, int slot, Heap heap, KeyHash keyHash) {
        super(database, slot, heap, keyHash);
        this.lastTouchable = lastTouchable(memory);
    }

    // -- one entry

    /** The record of a key, or 0 if there is none. The record may have expired. */
    public long find(MemorySegment key, long offset, int length, long hash) {
        TableMove moving = move;
        if (moving != null && isInOld(moving, position(hash))) {
            return search(moving.base, moving.buckets, key, offset, length, hash);
        }
        return search(base, buckets, key, offset, length, hash);
    }

    private long search(long table, int count, MemorySegment key, long offset, int length, long hash) {
        MemorySegment m = memory;
        long pattern = Bucket.pattern(hash);
        long index = home(position(hash), count);
        for (int looked = 0; looked < count; looked++) {
            long bucket = table + (index << Bucket.LOG);
            long lastWord = getLong(m, bucket + Bucket.LAST_TAGS);
            long matches = Bucket.zeroBytes(getLong(m, bucket + Bucket.FIRST_TAGS) ^ pattern);
            for (; matches != 0; matches &= matches - 1) {
                long record = record(bucket, Long.numberOfTrailingZeros(matches) >>> 3);
                if (RecordLayout.keyEquals(m, record, key, offset, length)) {
                    return record;
                }
            }
            matches = Bucket.zeroTags(lastWord ^ pattern);
            for (; matches != 0; matches &= matches - 1) {
                long record = record(bucket, 8 + (Long.numberOfTrailingZeros(matches) >>> 3));
                if (RecordLayout.keyEquals(m, record, key, offset, length)) {
                    return record;
                }
            }
            if (Bucket.overflow(lastWord) == 0) {
                return SlotStore.NONE;
            }
            index = index + 1 == count ? 0 : index + 1;
        }
        return SlotStore.NONE;
    }

    /** The address of a record's entry. */
    long place(long record, long hash) {
        long place = placeOrNowhere(record, hash);
        if (place == NOWHERE) {
            throw new IllegalStateException("the table does not know record " + record);
        }
        return place;
    }

    private long placeOrNowhere(long record, long hash) {
        TableMove moving = move;
        return moving != null && isInOld(moving, position(hash))
                ? placeIn(moving.base, moving.buckets, record, hash)
                : placeIn(base, buckets, record, hash);
    }

    private long placeIn(long table, int count, long record, long hash) {
        long index = home(position(hash), count);
        for (int looked = 0; looked < count; looked++) {
            long bucket = table + (index << Bucket.LOG);
            for (int bits = withTag(bucket, hash); bits != 0; bits &= bits - 1) {
                int entry = Integer.numberOfTrailingZeros(bits);
                if (record(bucket, entry) == record) {
                    return bucket | entry;
                }
            }
            if (Bucket.overflow(memory, bucket) == 0) {
                return NOWHERE;
            }
            index = index + 1 == count ? 0 : index + 1;
        }
        return NOWHERE;
    }

    /** The record whose key has a hash, or {@link SlotStore#NONE}. Two keys practically never have the same one. */
    long find(long hash) {
        TableMove moving = move;
        return moving != null && isInOld(moving, position(hash)) ? findIn(moving.base, moving.buckets, hash) : findIn(base, buckets, hash);
    }

    private long findIn(long table, int count, long hash) {
        long index = home(position(hash), count);
        for (int looked = 0; looked < count; looked++) {
            long bucket = table + (index << Bucket.LOG);
            for (int bits = withTag(bucket, hash); bits != 0; bits &= bits - 1) {
                long record = record(bucket, Integer.numberOfTrailingZeros(bits));
                if (hash(record) == hash) {
                    return record;
                }
            }
            if (Bucket.overflow(memory, bucket) == 0) {
                break;
            }
            index = index + 1 == count ? 0 : index + 1;
        }
        return SlotStore.NONE;
    }

    /** A bit for each entry of a bucket that has the tag of a hash. */
    private int withTag(long bucket, long hash) {
        long pattern = Bucket.pattern(hash);
        return Bucket.bits(Bucket.zeroBytes(getLong(memory, bucket + Bucket.FIRST_TAGS) ^ pattern),
                Bucket.zeroTags(getLong(memory, bucket + Bucket.LAST_TAGS) ^ pattern));
    }

    /** Makes an entry refer to the new address of its record. */
    void repoint(long place, long record) {
        Bucket.record(memory, bucketOf(place), entryOf(place), wide, record);
    }

    /** Notes whether the record of an entry has an expiry. */
    void expiring(long place, boolean expires) {
        Bucket.expiring(memory, bucketOf(place), entryOf(place), expires);
    }

    // -- walks

    /** Visits each record once. This is faster than a {@link #scan}, because it hashes no key. The table must not change meanwhile. */
    public void forEach(RecordVisitor visitor) {
        long count = allBuckets();
        for (long first = 0; first < count; first += BUCKETS_TOGETHER) {
            long end = Math.min(count, first + BUCKETS_TOGETHER);
            touchRecords(first, end);
            for (long number = first; number < end; number++) {
                visitBucket(bucketNumber(number), visitor);
            }
        }
    }

    /** Loads the keys of some buckets into the cache. These reads do not wait for each other. */
    private void touchRecords(long first, long end) {
        long sum = 0;
        for (long number = first; number < end; number++) {
            long bucket = bucketNumber(number);
            for (int bits = Bucket.taken(memory, bucket); bits != 0; bits &= bits - 1) {
                long record = Math.min(record(bucket, Integer.numberOfTrailingZeros(bits)), lastTouchable);
                sum += getLong(memory, record) + getLong(memory, record + KEY_REACH_BYTES);
            }
        }
        touched = sum;
    }

    private void visitBucket(long bucket, RecordVisitor visitor) {
        for (int bits = Bucket.taken(memory, bucket); bits != 0; bits &= bits - 1) {
            visitor.visit(record(bucket, Integer.numberOfTrailingZeros(bits)));
        }
    }

    /** As {@link #visitInterval(long, long, RecordVisitor)}, up to the end of the home bucket. */
    long visitInterval(long position, RecordVisitor visitor) {
        return visitInterval(position, END, visitor);
    }

    /**
     * Visits all entries of the interval of positions that begins at {@code position} and ends with its home bucket, or at {@code most}.
     *
     * @return where the interval ends
     */
    private long visitInterval(long position, long most, RecordVisitor visitor) {
        TableMove moving = move;
        if (moving != null && isInOld(moving, position)) {
            return visitInterval(moving.base, moving.buckets, position, most, visitor);
        }
        long limit = moving == null ? most : Math.min(most, lowestPosition(moving.next, moving.buckets));
        return visitInterval(base, buckets, position, limit, visitor);
    }

    private long visitInterval(long table, int count, long position, long limit, RecordVisitor visitor) {
        long index = home(position, count);
        long end = Math.min(lowestPosition(index + 1, count), limit);
        for (int looked = 0; looked < count; looked++) {
            long bucket = table + (index << Bucket.LOG);
            for (int bits = Bucket.taken(memory, bucket); bits != 0; bits &= bits - 1) {
                long record = record(bucket, Integer.numberOfTrailingZeros(bits));
                long at = position(hash(record));
                if (at >= position && at < end) {
                    visitor.visit(record);
                }
            }
            if (Bucket.overflow(memory, bucket) == 0) {
                break;
            }
            index = index + 1 == count ? 0 : index + 1;
        }
        return end;
    }

    /**
     * Visits all entries of the interval of positions that begins at {@code position} and ends with its home bucket. It also
     * visits some entries of other intervals. This is cheaper than {@link #visitInterval}, because it hashes no key.
     *
     * @return where the interval ends: at most {@link #END}
     */
    long coverInterval(long position, RecordVisitor visitor) {
        TableMove moving = move;
        if (moving != null && isInOld(moving, position)) {
            return coverInterval(moving.base, moving.buckets, position, visitor);
        }
        long end = coverInterval(base, buckets, position, visitor);
        return moving == null ? end : Math.min(end, lowestPosition(moving.next, moving.buckets));
    }

    private long coverInterval(long table, int count, long position, RecordVisitor visitor) {
        long home = home(position, count);
        long index = home;
        for (int looked = 0; looked < count; looked++) {
            long bucket = table + (index << Bucket.LOG);
            visitBucket(bucket, visitor);
            if (Bucket.overflow(memory, bucket) == 0) {
                break;
            }
            index = index + 1 == count ? 0 : index + 1;
        }
        return lowestPosition(home + 1, count);
    }

    /** The home bucket of a position. */
    long bucketAt(long position) {
        TableMove moving = move;
        return moving != null && isInOld(moving, position)
                ? moving.base + (home(position, moving.buckets) << Bucket.LOG)
                : base + (home(position, buckets) << Bucket.LOG);
    }

    /** The lowest position whose home is the next bucket; at most {@link #END}. */
    long nextBucketFrom(long position) {
        TableMove moving = move;
        int count = moving != null && isInOld(moving, position) ? moving.buckets : buckets;
        return lowestPosition(home(position, count) + 1, count);
    }

    /**
     * Visits at least {@code count} records from {@code cursor} on, or all remaining records if there are fewer. A cursor of 0
     * begins a scan. Returns the next cursor, or 0 at the end.
     */
    public long scan(long cursor, int count, RecordVisitor visitor) {
        return scan(cursor, count, 1, visitor);
    }

    /** As the other one, but the next cursor is a multiple of {@code step}, a power of two. */
    long scan(long cursor, int count, long step, RecordVisitor visitor) {
        int[] visited = new int[1];
        RecordVisitor counting = record -> {
            visited[0]++;
            visitor.visit(record);
        };
        long position = cursor & END - 1;
        // As in Redis, a call in a sparse table ends after some time even if it found few records.
        for (long steps = 10L * count; steps > 0 && visited[0] < count && position < END; steps--) {
            position = visitInterval(position, END, counting);
        }
        long end = position + step - 1 & -step;
        while (position < end) {
            position = visitInterval(position, end, counting);
        }
        return position < END ? position : 0;
    }

    /** A random record, or {@link SlotStore#NONE}. Each record has the same probability. */
    public long random(RandomGenerator random) {
        if (size() == 0) {
            return SlotStore.NONE;
        }
        long places = allBuckets() * entriesOfBucket();
        for (int i = 0; i < RANDOM_TRIES; i++) {
            long place = random.nextLong(places);
            long bucket = bucketNumber(place / entriesOfBucket());
            int entry = (int) (place % entriesOfBucket());
            if ((Bucket.taken(memory, bucket) & 1 << entry) != 0) {
                return record(bucket, entry);
            }
        }
        // The table is nearly empty for the moment. The next record after a random place is random enough.
        return nextFrom(random.nextLong(allBuckets()));
    }

    private long nextFrom(long start) {
        long count = allBuckets();
        for (long i = 0; i < count; i++) {
            long bucket = bucketNumber((start + i) % count);
            int taken = Bucket.taken(memory, bucket);
            if (taken != 0) {
                return record(bucket, Integer.numberOfTrailingZeros(taken));
            }
        }
        return SlotStore.NONE;
    }

    /**
     * Visits up to {@code max} neighbouring records from a random place on. With {@code onlyExpiring} it visits only records with
     * an expiry. Returns the number of records visited.
     */
    public int sample(RandomGenerator random, int max, boolean onlyExpiring, RecordVisitor visitor) {
        long count = allBuckets();
        long place = random.nextLong(count * entriesOfBucket());
        long number = place / entriesOfBucket();
        // The sample may begin inside a bucket. Otherwise it would seldom reach the last entries of a full one.
        int from = -1 << (int) (place % entriesOfBucket());
        int left = max;
        for (long looked = 0; looked <= Math.min(count, SAMPLE_BUCKETS) && left > 0; looked++) {
            long bucket = bucketNumber(number);
            int places = looked == 0 ? from : looked == count ? ~from : -1;
            int bits = (onlyExpiring ? Bucket.expiring(memory, bucket) : Bucket.taken(memory, bucket)) & places;
            for (; bits != 0 && left > 0; bits &= bits - 1, left--) {
                visitor.visit(record(bucket, Integer.numberOfTrailingZeros(bits)));
            }
            number = number + 1 == count ? 0 : number + 1;
        }
        return max - left;
    }

    // -- reading ahead, without the lock: the data may be stale, but all addresses lie within the region

    /**
     * Reads the home bucket of a hash, so that it is in the cache when a command needs it. The result has no meaning, but the
     * caller must use it. Otherwise the compiler would remove the read.
     */
    public long touchTable(long hash) {
        long bucket = bucketToTouch(hash);
        return getLong(memory, bucket + Bucket.LAST_TAGS) + getLong(memory, bucket + Bucket.BYTES + Bucket.LAST_TAGS);
    }

    /** The home bucket of a hash, or the beginning of the region if the table has just moved. */
    long bucketToTouch(long hash) {
        long bucket = bucketAt(position(hash));
        return bucket <= lastTouchable ? bucket : 0;
    }

    /** The last address that may be read together with the cache line behind it. */
    static long lastTouchable(MemorySegment memory) {
        return memory.byteSize() - 2 * Bucket.BYTES;
    }

    /**
     * Reads the first two cache lines of all records in up to {@code count} buckets, from the home bucket of a position on. The
     * caller must use the result, see {@link #touchTable}.
     */
    long touchFrom(long position, int count) {
        MemorySegment m = memory;
        TableMove moving = move;
        TableMove old = moving != null && isInOld(moving, position) ? moving : null;
        long size = old != null ? old.buckets : buckets;
        long home = home(position, (int) size);
        long first = (old != null ? old.base : base) + (home << Bucket.LOG);
        long sum = 0;
        for (long i = 0; i < Math.min(count, size - home); i++) {
            long line = first + (i << Bucket.LOG);
            for (int entry = 0; entry < entriesOfBucket() && line <= lastTouchable; entry++) {
                long record = record(line, entry);
                sum += record <= lastTouchable ? getLong(m, record) + getLong(m, record + Bucket.BYTES) : 0;
            }
        }
        return sum;
    }
}
