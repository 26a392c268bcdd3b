package io.granary.slots.keyspace;

import static io.granary.resp.Segments.getByte;
import static io.granary.resp.Segments.getInt;
import static io.granary.resp.Segments.getLong;
import static io.granary.resp.Segments.getShort;
import static io.granary.resp.Segments.setByte;
import static io.granary.resp.Segments.setInt;
import static io.granary.resp.Segments.setLong;
import static io.granary.resp.Segments.setShort;

import io.granary.slots.memory.Reference;
import java.lang.foreign.MemorySegment;

/**
 * One cache line of a table: room for 12 entries.
 *
 * <pre>
 * 0   12 references to records (4 each)
 * 48  12 tags (1 each): 8 bits of the hash, 0 for an empty place
 * 60  overflow: how many entries were placed in later buckets although this one was on their way; 255 stays 255
 * 62  12 bits: which entries have an expiry
 * </pre>
 *
 * <p>A reference counts in units of 8 bytes, so its 32 bits reach 32 GiB. In a larger region, buckets are <i>wide</i>: they have only 10
 * entries, and the 8 bytes at 40 hold 6 further bits of each reference. The last two tags stay 0, so these places look empty to a reader.
 *
 * <p>Eight tags are compared at a time, as the bytes of a long. The overflow count replaces tombstones (as in F14): a search ends
 * at the first bucket that no entry has passed. The place of an entry is the offset of its bucket plus its index in the bucket.
 * The two parts do not overlap, because buckets lie at multiples of 64.
 */
final class Bucket {
    static final int BYTES = 64;
    static final int LOG = 6;
    static final int ENTRIES = 12;

    static final long FIRST_TAGS = 48;
    static final long LAST_TAGS = 56;

    private static final int WIDE_ENTRIES = 10;
    private static final long HIGH_PARTS = 40;
    private static final int HIGH_BITS = 6;
    private static final long HIGH_MASK = (1 << HIGH_BITS) - 1;

    private static final long OVERFLOW = 60;
    private static final long EXPIRING = 62;
    private static final int SATURATED = 255;

    private static final long ONES = 0x0101010101010101L;
    private static final long LOWS = 0x7F7F7F7F7F7F7F7FL;
    private static final long LAST_TAGS_MASK = 0x80808080L;
    private static final int TAG_MASK = 0xFF;

    private Bucket() {}

    static int entries(boolean wide) {
        return wide ? WIDE_ENTRIES : ENTRIES;
    }

    static int tag(long hash) {
        int tag = (int) hash & TAG_MASK;
        return tag == 0 ? 1 : tag;
    }

    /** A long with the tag of this hash in each byte. */
    static long pattern(long hash) {
        return tag(hash) * ONES;
    }

    /** The highest bit of each byte of {@code word} that is zero. The result is exact: no carry changes a neighbouring byte. */
    static long zeroBytes(long word) {
        return ~((word & LOWS) + LOWS | word | LOWS);
    }

    /** As {@link #zeroBytes}, for the word at {@link #LAST_TAGS}. Only half of this word consists of tags. */
    static long zeroTags(long lastWord) {
        return zeroBytes(lastWord) & LAST_TAGS_MASK;
    }

    /** The overflow count in the word at {@link #LAST_TAGS}. */
    static int overflow(long lastWord) {
        return (int) (lastWord >>> 32) & 0xFF;
    }

    /** A number with one bit for each entry, from the matches in the two words of tags. */
    static int bits(long firstMatches, long lastMatches) {
        return gather(firstMatches) | gather(lastMatches) << 8;
    }

    /** Collects the highest bits of eight bytes in one byte. The multiplication moves bit 8i + 7 to bit 56 + i. */
    private static int gather(long highs) {
        return (int) ((highs >>> 7) * 0x0102040810204080L >>> 56);
    }

    /** A number with one bit for each entry that is in use. */
    static int taken(MemorySegment memory, long bucket) {
        return ~bits(zeroBytes(getLong(memory, bucket + FIRST_TAGS)), zeroTags(getLong(memory, bucket + LAST_TAGS)))
                & (1 << ENTRIES) - 1;
    }

    /** The index of an empty place, or -1. */
    static int empty(MemorySegment memory, long bucket, boolean wide) {
        long empty = zeroBytes(getLong(memory, bucket + FIRST_TAGS));
        if (empty != 0) {
            return Long.numberOfTrailingZeros(empty) >>> 3;
        }
        int index = 8 + (Long.numberOfTrailingZeros(zeroTags(getLong(memory, bucket + LAST_TAGS))) >>> 3);
        return index < entries(wide) ? index : -1;
    }

    /** The address of an entry's record; 0 for an empty place. */
    static long record(MemorySegment memory, long bucket, int index, boolean wide) {
        long units = getInt(memory, bucket + 4L * index) & 0xFFFFFFFFL;
        if (wide) {
            units |= (getLong(memory, bucket + HIGH_PARTS) >>> HIGH_BITS * index & HIGH_MASK) << Integer.SIZE;
        }
        return units << Reference.UNIT_LOG;
    }

    static void record(MemorySegment memory, long bucket, int index, boolean wide, long record) {
        long units = record >>> Reference.UNIT_LOG;
        setInt(memory, bucket + 4L * index, (int) units);
        if (wide) {
            long others = getLong(memory, bucket + HIGH_PARTS) & ~(HIGH_MASK << HIGH_BITS * index);
            setLong(memory, bucket + HIGH_PARTS, others | units >>> Integer.SIZE << HIGH_BITS * index);
        }
    }

    static void put(MemorySegment memory, long bucket, int index, boolean wide, long record, int tag, boolean expiring) {
        record(memory, bucket, index, wide, record);
        setByte(memory, bucket + FIRST_TAGS + index, (byte) tag);
        if (expiring) {
            expiring(memory, bucket, index, true);
        }
    }

    static void clear(MemorySegment memory, long bucket, int index, boolean wide) {
        record(memory, bucket, index, wide, 0);
        setByte(memory, bucket + FIRST_TAGS + index, (byte) 0);
        expiring(memory, bucket, index, false);
    }

    static int expiring(MemorySegment memory, long bucket) {
        return getShort(memory, bucket + EXPIRING);
    }

    static void expiring(MemorySegment memory, long bucket, int index, boolean expiring) {
        int bits = expiring(memory, bucket);
        int bit = 1 << index;
        setShort(memory, bucket + EXPIRING, (short) (expiring ? bits | bit : bits & ~bit));
    }

    static int overflow(MemorySegment memory, long bucket) {
        return getByte(memory, bucket + OVERFLOW) & 0xFF;
    }

    /** Counts an entry that is placed in a later bucket. Returns how many there were before. */
    static int passed(MemorySegment memory, long bucket) {
        int count = overflow(memory, bucket);
        if (count < SATURATED) {
            setByte(memory, bucket + OVERFLOW, (byte) (count + 1));
        }
        return count;
    }

    static void passedNoMore(MemorySegment memory, long bucket) {
        int count = overflow(memory, bucket);
        if (count < SATURATED) {
            setByte(memory, bucket + OVERFLOW, (byte) (count - 1));
        }
    }
}
