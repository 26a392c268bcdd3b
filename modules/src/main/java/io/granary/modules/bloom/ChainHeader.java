package io.granary.modules.bloom;

import static io.granary.slots.memory.Layouts.BYTE;

import io.granary.modules.sketch.Header;
import io.granary.slots.packed.NativeBytes;

/**
 * The first part of a value: it describes a chain of Bloom filters. The bits of all filters follow it.
 *
 * <p><b>The chain.</b> A filter is made for a number of items and an error rate. When it is full, the chain gets another filter,
 * which has room for more items and half the error rate. So the error rates of all filters together stay below twice that of the
 * first one. This is why the first filter has half the error rate that the client has asked for. A chain that does not scale has
 * a single filter with the whole error rate.
 *
 * <pre>
 * items 8 | number of filters 4 | options 4 | expansion 4 | filters
 *
 * filter   bytes 8 | bits 8 | items 8 | error rate 8 | bits for each item 8 | hashes 4 | capacity 8 | exponent 1
 * </pre>
 *
 * <p>These are the bytes that BF.SCANDUMP returns first. Source: sb.c and bloom.c of RedisBloom.
 */
public final class ChainHeader extends Header {

    /** The option of all new chains: a filter has exactly as many bits as it needs. Without it, the number is a power of two. */
    static final int EXACT = 1;

    /** The option of all new chains: the hashes have 64 bits. */
    static final int LONG_HASHES = 4;

    /** The chain does not get a second filter. */
    static final int FIXED = 8;

    /** No chain has more filters, because each has half the error rate of the one before, and this must not become 0. */
    private static final int FILTERS_MAX = 1075;

    /** The number of hashes for the lowest error rate above 0. */
    private static final int HASHES_MAX = 1075;

    private static final int CHAIN_BYTES = 20;
    private static final int ITEMS = 0;
    private static final int FILTERS = 8;
    private static final int OPTIONS = 12;
    private static final int EXPANSION = 16;

    private static final int FILTER_BYTES = 53;
    private static final int FILTER_LENGTH = 0;
    private static final int FILTER_BITS = 8;
    private static final int FILTER_ITEMS = 16;
    private static final int FILTER_ERROR = 24;
    private static final int FILTER_ITEM_BITS = 32;
    private static final int FILTER_HASHES = 40;
    private static final int FILTER_CAPACITY = 44;
    private static final int FILTER_EXPONENT = 52;

    /** RedisBloom rounds these numbers, and filters depend on their last digits. */
    private static final double LN_2 = 0.693147180559945;
    private static final double LN_2_SQUARED = 0.480453013918201;

    /** More bits than any filter may have. */
    private static final double BITS_LIMIT = 1L << 60;

    public ChainHeader(NativeBytes bytes) {
        super(bytes);
    }

    // -- the whole

    @Override
    public long missing() {
        if (bytes.length() < CHAIN_BYTES) {
            return CHAIN_BYTES - bytes.length();
        }
        return filters() < 1 || filters() > FILTERS_MAX ? -1 : super.missing();
    }

    @Override
    public long length() {
        return CHAIN_BYTES + (long) filters() * FILTER_BYTES;
    }

    /** Each filter is a block. */
    @Override
    public int blocks() {
        return filters();
    }

    @Override
    public boolean isValid() {
        long items = 0;
        long length = length();
        for (int i = 0; i < filters(); i++) {
            if (!isValid(i)) {
                return false;
            }
            items += items(i);
            length += blockLength(i);
        }
        return (options() & ~(EXACT | LONG_HASHES | FIXED)) == 0 && items == items() && length <= BYTES_MAX;
    }

    private boolean isValid(int filter) {
        long length = blockLength(filter);
        int exponent = exponent(filter);
        int hashes = hashes(filter);
        return error(filter) > 0 && error(filter) < 1 && capacity(filter) >= 0 && items(filter) >= 0
                && length > 0 && length <= BYTES_MAX && bits(filter) == length * Byte.SIZE
                && exponent >= 0 && exponent < Long.SIZE - 1 && bits(filter) >= (exponent == 0 ? 1 : 1L << exponent)
                && hashes > 0 && hashes <= HASHES_MAX && hashes == hashesFor(bitsPerItem(filter));
    }

    private static int hashesFor(double bitsPerItem) {
        return (int) Math.ceil(LN_2 * bitsPerItem);
    }

    // -- changes

    /** Begins a chain. Its filters must follow. */
    public void begin(long items, int filters, int options, int expansion) {
        bytes.resize(CHAIN_BYTES);
        setLong(ITEMS, items);
        setInt(FILTERS, filters);
        setInt(OPTIONS, options);
        setInt(EXPANSION, expansion);
        if (filters > 0 && filters <= FILTERS_MAX) {
            bytes.resize(length());
        }
    }

    /** Describes a filter. */
    public void filter(int filter, long capacity, double error, int hashes, double bitsPerItem, long bits, int exponent) {
        long at = at(filter);
        setLong(at + FILTER_LENGTH, bits / Byte.SIZE);
        setLong(at + FILTER_BITS, bits);
        setLong(at + FILTER_ITEMS, 0);
        setDouble(at + FILTER_ERROR, error);
        setDouble(at + FILTER_ITEM_BITS, bitsPerItem);
        setInt(at + FILTER_HASHES, hashes);
        setLong(at + FILTER_CAPACITY, capacity);
        bytes.segment().set(BYTE, at + FILTER_EXPONENT, (byte) exponent);
    }

    /** Adds an empty filter. Returns false if there is no such filter, because its error rate or its capacity is 0. */
    boolean add(long capacity, double error) {
        if (capacity < 1 || error <= 0 || filters() == FILTERS_MAX) {
            return false;
        }
        double bitsPerItem = -Logarithm.of(error) / LN_2_SQUARED;
        double needed = Math.min(BITS_LIMIT, capacity * bitsPerItem);
        long bits = Math.max(1, (long) needed);
        long room = capacity;
        int exponent = 0;
        if ((options() & EXACT) == 0) {
            exponent = Math.max(0, Math.getExponent(needed) + 1);
            bits = 1L << exponent;
            room += (long) ((long) (bits - needed) / bitsPerItem);
        }
        int filter = filters();
        setInt(FILTERS, filter + 1);
        bytes.resize(length());
        long words = (bits + Long.SIZE - 1) / Long.SIZE;
        filter(filter, room, error, hashesFor(bitsPerItem), bitsPerItem, words * Long.SIZE, exponent);
        return true;
    }

    /** Adds the filter that follows the newest one when this is full. Otherwise as {@link #add}. */
    boolean grow() {
        long capacity = capacity(newest());
        long expansion = Integer.toUnsignedLong(expansion());
        boolean possible = expansion > 0 && capacity <= Long.MAX_VALUE / expansion;
        return possible && add(capacity * expansion, error(newest()) / 2);
    }

    /** Removes the newest filter. */
    void shrink() {
        setInt(FILTERS, filters() - 1);
        bytes.resize(length());
    }

    /** Sets the number of items in a filter. */
    public void items(int filter, long items) {
        setLong(at(filter) + FILTER_ITEMS, items);
    }

    /** Counts a new item in the newest filter. */
    void count() {
        setLong(ITEMS, items() + 1);
        items(newest(), items(newest()) + 1);
    }

    // -- the chain

    /** The number of items in all filters. An item that seemed to be there already does not count. */
    public long items() {
        return getLong(ITEMS);
    }

    public int filters() {
        return getInt(FILTERS);
    }

    public int options() {
        return getInt(OPTIONS);
    }

    /** How many times as many items as the filter before it a new filter has room for. */
    public int expansion() {
        return getInt(EXPANSION);
    }

    boolean isFixed() {
        return (options() & FIXED) != 0;
    }

    int newest() {
        return filters() - 1;
    }

    // -- one filter; the oldest is number 0

    private static long at(int filter) {
        return CHAIN_BYTES + (long) filter * FILTER_BYTES;
    }

    @Override
    public long blockLength(int filter) {
        return getLong(at(filter) + FILTER_LENGTH);
    }

    public long bits(int filter) {
        return getLong(at(filter) + FILTER_BITS);
    }

    /** The number of bits that items can set. */
    long usedBits(int filter) {
        int exponent = exponent(filter);
        return exponent == 0 ? bits(filter) : 1L << exponent;
    }

    public long items(int filter) {
        return getLong(at(filter) + FILTER_ITEMS);
    }

    public double error(int filter) {
        return getDouble(at(filter) + FILTER_ERROR);
    }

    public double bitsPerItem(int filter) {
        return getDouble(at(filter) + FILTER_ITEM_BITS);
    }

    /** The number of bits that each item sets. */
    public int hashes(int filter) {
        return getInt(at(filter) + FILTER_HASHES);
    }

    public long capacity(int filter) {
        return getLong(at(filter) + FILTER_CAPACITY);
    }

    /** The binary logarithm of {@link #usedBits}; 0 if this number is no power of two. */
    public int exponent(int filter) {
        return bytes.segment().get(BYTE, at(filter) + FILTER_EXPONENT);
    }
}
