package io.granary.slots.bitmap;

import static io.granary.resp.Segments.getByte;
import static io.granary.resp.Segments.getLong;
import static io.granary.resp.Segments.setByte;

import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.memory.Layouts;
import io.granary.slots.memory.MemoryExhaustedException;
import java.lang.foreign.MemorySegment;

/** The string of a record as a row of bits. Before a write beyond the end, {@link #reach} makes the string longer. */
record BitString(MemorySegment memory, long offset, long length) implements Bits {

    private static final int BLOCK_BYTES = 8192;

    private static final int BYTE_MASK = 0xFF;

    static BitString of(SlotStore keys, long record) {
        return new BitString(keys.memory(), keys.valueOffset(record), keys.valueLength(record));
    }

    /**
     * Makes the string of the first key long enough to contain a bit. Creates the key if it is missing.
     *
     * @param record the result of a look-up of the key
     * @return the record, which may have moved
     */
    static long reach(SlotCall call, long record, long bit) {
        SlotStore keys = call.store();
        long bytes = (bit >>> 3) + 1;
        if (bytes > call.settings().stringBytesMax()) {
            throw BitOffset.INVALID;
        }
        if (record != SlotStore.NONE && keys.valueLength(record) >= bytes && keys.encoding(record) == Encoding.RAW.code) {
            keys.keepWithoutValue(record);
            return keys.open(record, call.hash(1));
        }
        call.requireMemory(bytes - (record == SlotStore.NONE ? 0 : keys.valueLength(record)));
        if (record != SlotStore.NONE) {
            return keys.resize(record, call.hash(1), Math.max(bytes, keys.valueLength(record)), Encoding.RAW.code);
        }
        long created = call.putString(
                1, SlotStore.NONE, call.request().bytes(), 0, 0, Encoding.RAW.code, SlotCall.NO_EXPIRY);
        try {
            return keys.resize(created, call.hash(1), bytes, Encoding.RAW.code);
        } catch (MemoryExhaustedException full) {
            keys.remove(created, call.hash(1));
            throw full;
        }
    }

    private int byteAt(long index) {
        return index < length ? getByte(memory, offset + index) & BYTE_MASK : 0;
    }

    @Override
    public boolean get(long bit) {
        return (byteAt(bit >>> 3) & 0x80 >>> (bit & 7)) != 0;
    }

    private void set(long bit, boolean on) {
        int mask = 0x80 >>> (bit & 7);
        int old = byteAt(bit >>> 3);
        setByte(memory, offset + (bit >>> 3), (byte) (on ? old | mask : old & ~mask));
    }

    @Override
    public long word(long first) {
        long start = first >>> 3;
        int shift = (int) first & 7;
        long word = 0;
        if (start <= length - Long.BYTES) {
            word = Long.reverseBytes(getLong(memory, offset + start));
        } else {
            for (int i = 0; i < Long.BYTES; i++) {
                word = word << Byte.SIZE | byteAt(start + i);
            }
        }
        return shift == 0 ? word : word << shift | byteAt(start + Long.BYTES) >>> (Byte.SIZE - shift);
    }

    @Override
    public void write(long first, int width, long value) {
        for (int i = 0; i < width; i++) {
            set(first + i, (value >>> (width - 1 - i) & 1) != 0);
        }
    }

    /** Sets the bits from {@code first} to {@code last} to 1. */
    void fill(long first, long last) {
        long start = first >>> 3;
        long end = last >>> 3;
        setByte(memory, offset + start, (byte) (byteAt(start) | maskOf(start, first, last)));
        if (end > start) {
            memory.asSlice(offset + start + 1, end - start - 1).fill((byte) BYTE_MASK);
            setByte(memory, offset + end, (byte) (byteAt(end) | maskOf(end, first, last)));
        }
    }

    /** Writes the first {@code count} bytes of a word from a byte on. */
    void writeBytes(long index, int count, long word) {
        for (int i = 0; i < count; i++) {
            setByte(memory, offset + index + i, (byte) (word >>> (Long.SIZE - Byte.SIZE * (i + 1))));
        }
    }

    /** The bits of byte {@code index} that lie between two bits of the string, both included. */
    private static int maskOf(long index, long first, long last) {
        int mask = BYTE_MASK;
        if (index == first >>> 3) {
            mask &= BYTE_MASK >>> (first & 7);
        }
        if (index == last >>> 3) {
            mask &= ~(BYTE_MASK >>> ((last & 7) + 1));
        }
        return mask;
    }

    @Override
    public long count(long first, long last) {
        long start = first >>> 3;
        long end = last >>> 3;
        long count = 0;
        count -= Integer.bitCount(byteAt(start) & ~maskOf(start, first, Long.MAX_VALUE));
        count -= Integer.bitCount(byteAt(end) & ~maskOf(end, -1, last));
        long i = start;
        for (; i + BLOCK_BYTES <= end + 1; i += BLOCK_BYTES) {
            count += countBlock(memory, offset + i);
        }
        for (; i + Long.BYTES <= end + 1; i += Long.BYTES) {
            count += Long.bitCount(getLong(memory, offset + i));
        }
        for (; i <= end; i++) {
            count += Integer.bitCount(byteAt(i));
        }
        return count;
    }

    /** The compiler takes the checks out of this kind of loop, and uses vector instructions. */
    private static int countBlock(MemorySegment bytes, long from) {
        MemorySegment block = bytes.asSlice(from, BLOCK_BYTES);
        int count = 0;
        for (int i = 0; i < BLOCK_BYTES / Long.BYTES; i++) {
            count += Long.bitCount(block.getAtIndex(Layouts.LONG, i));
        }
        return count;
    }

    @Override
    public long find(boolean on, long first, long last) {
        long end = last >>> 3;
        long skipped = on ? 0 : -1;
        for (long i = first >>> 3; i <= end; i++) {
            while (i + Long.BYTES <= end && getLong(memory, offset + i) == skipped) {
                i += Long.BYTES;
            }
            int wanted = (on ? byteAt(i) : ~byteAt(i)) & maskOf(i, first, last);
            if (wanted != 0) {
                return i * Byte.SIZE + Integer.numberOfLeadingZeros(wanted) - (Integer.SIZE - Byte.SIZE);
            }
        }
        return -1;
    }

    @Override
    public long nextChunk(long from) {
        return from * Container.BYTES < length ? from : NO_CHUNK;
    }

    @Override
    public BitString chunk(long index, MemorySegment room) {
        long start = Math.min(length, index * Container.BYTES);
        return new BitString(memory, offset + start, Math.min(Container.BYTES, length - start));
    }
}
