package io.granary.modules.cuckoo;

import static io.granary.slots.command.FilterSettings.BUCKET_SIZE_MAX;
import static io.granary.slots.memory.Layouts.SHORT;

import io.granary.modules.sketch.Header;
import io.granary.slots.packed.NativeBytes;

/**
 * The first part of a Cuckoo filter. The filter consists of tables, which are the blocks; Redis's replies call them filters, too. A table
 * consists of buckets, and a bucket of cells of one byte. Each table has {@link #expansion} times as many buckets as the one before.
 *
 * <pre>
 * items 8 | buckets of the first table 8 | deletions 8 | tables 8 | cells of a bucket 2 | most moves 2 | expansion 2
 * </pre>
 *
 * <p>These are the bytes that CF.SCANDUMP returns first.
 */
public final class CuckooHeader extends Header {

    private static final int TABLES_MAX = 65_535;

    private static final int ITEMS = 0;
    private static final int BUCKETS = 8;
    private static final int DELETIONS = 16;
    private static final int TABLES = 24;
    private static final int BUCKET_SIZE = 32;
    private static final int MOVES = 34;
    private static final int EXPANSION = 36;
    private static final int BYTES = 38;

    public CuckooHeader(NativeBytes bytes) {
        super(bytes);
    }

    /** Describes an empty filter with one table. The last three numbers have 16 bits. */
    public CuckooHeader begin(long buckets, int bucketSize, int movesMax, int expansion) {
        clear();
        setLong(BUCKETS, buckets);
        tables(1);
        bytes.segment().set(SHORT, BUCKET_SIZE, (short) bucketSize);
        bytes.segment().set(SHORT, MOVES, (short) movesMax);
        bytes.segment().set(SHORT, EXPANSION, (short) expansion);
        return this;
    }

    @Override
    public long length() {
        return BYTES;
    }

    @Override
    public int blocks() {
        return (int) getLong(TABLES);
    }

    @Override
    public long blockLength(int table) {
        return buckets(table) * bucketSize();
    }

    /** The number of buckets is a power of two in all tables. Otherwise a fingerprint could not find the way back to its first bucket. */
    @Override
    public boolean isValid() {
        long tables = getLong(TABLES);
        return tables >= 1 && tables <= (expansion() == 0 ? 1 : TABLES_MAX)
                && bucketSize() >= 1 && bucketSize() <= BUCKET_SIZE_MAX && movesMax() >= 1
                && Long.bitCount(buckets(0)) == 1 && Integer.bitCount(expansion()) <= 1
                && Long.numberOfTrailingZeros(buckets(0)) + shift(blocks() - 1) < Integer.SIZE && valueLength() <= BYTES_MAX;
    }

    public void tables(long tables) {
        setLong(TABLES, tables);
    }

    /** The binary logarithm of how many times as large as the first table another one is. */
    private int shift(int table) {
        return table * Integer.numberOfTrailingZeros(expansion());
    }

    public long buckets(int table) {
        return getLong(BUCKETS) << shift(table);
    }

    /** The position of a table in the value. */
    long start(int table) {
        long before = table == 0 || expansion() == 1 ? table : ((1L << shift(table)) - 1) / (expansion() - 1);
        return BYTES + before * blockLength(0);
    }

    public long items() {
        return getLong(ITEMS);
    }

    /** The number of items that were deleted since the last compaction. */
    public long deletions() {
        return getLong(DELETIONS);
    }

    public void counts(long items, long deletions) {
        setLong(ITEMS, items);
        setLong(DELETIONS, deletions);
    }

    public int bucketSize() {
        return Short.toUnsignedInt(bytes.segment().get(SHORT, BUCKET_SIZE));
    }

    /** How many fingerprints may move to make room for a new one. */
    public int movesMax() {
        return Short.toUnsignedInt(bytes.segment().get(SHORT, MOVES));
    }

    /** 0 if the filter never gets a second table. */
    public int expansion() {
        return Short.toUnsignedInt(bytes.segment().get(SHORT, EXPANSION));
    }
}
