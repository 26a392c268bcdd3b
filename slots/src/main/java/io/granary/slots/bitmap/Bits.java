package io.granary.slots.bitmap;

import java.lang.foreign.MemorySegment;

/**
 * The bits of a value: of a string ({@link BitString}) or of a compressed bitmap ({@link CompressedBitmap}). They are in Redis's order:
 * bit 0 is the highest bit of the first byte. Reads beyond the end return 0.
 */
interface Bits {

    /** The answer of {@link #nextChunk} if there is none. */
    long NO_CHUNK = Long.MAX_VALUE;

    /** The number of bytes. */
    long length();

    boolean get(long bit);

    /** The 64 bits from {@code first} on. */
    long word(long first);

    /** The {@code width} bits from {@code first} on as an unsigned number; {@code width} is at most 64. */
    default long unsigned(long first, int width) {
        return word(first) >>> (Long.SIZE - width);
    }

    /** As {@link #unsigned} in two's complement. */
    default long signed(long first, int width) {
        return word(first) >> (Long.SIZE - width);
    }

    /** The number of bits from {@code first} to {@code last} that are 1. Both must lie in the value. */
    long count(long first, long last);

    /** The first bit from {@code first} to {@code last} that has the value {@code on}, or -1. Both must lie in the value. */
    long find(boolean on, long first, long last);

    /** Writes the low {@code width} bits of a number. They must lie in the value, unless {@link #extend} follows. */
    void write(long first, int width, long value);

    /** Ends the changes of a command: makes sure that the value contains a bit (-1: none). A string had to be long enough before. */
    default void extend(long bit) {}

    /** The first chunk from {@code from} on that may have a bit that is 1. A chunk has {@link Container#BYTES} bytes. */
    long nextChunk(long from);

    /**
     * The bits of a chunk. The last chunk of a value may be shorter.
     *
     * @param room memory for one chunk, which the result may use
     */
    BitString chunk(long index, MemorySegment room);
}
