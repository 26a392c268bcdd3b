package io.granary.slots.memory;

import static io.granary.resp.Segments.getByte;
import static io.granary.resp.Segments.getInt;
import static io.granary.resp.Segments.getLong;

import java.lang.foreign.MemorySegment;

/** The hashes MurmurHash2 and MurmurHash64A of bytes in native memory. Redis stores values that depend on them. */
public final class MurmurHash {
    private static final long FACTOR = 0xC6A4A7935BD1E995L;
    private static final int SHIFT = 47;
    private static final int SHORT_FACTOR = 0x5BD1E995;
    private static final int SHORT_SHIFT = 24;
    private static final int BYTE_MASK = 0xFF;

    private MurmurHash() {}

    /** MurmurHash64A. */
    public static long of(MemorySegment bytes, long offset, long length, long seed) {
        long hash = seed ^ (length * FACTOR);
        long words = length & -Long.BYTES;
        for (long i = 0; i < words; i += Long.BYTES) {
            long word = getLong(bytes, offset + i) * FACTOR;
            hash = (hash ^ ((word ^ word >>> SHIFT) * FACTOR)) * FACTOR;
        }
        if (words < length) {
            for (long i = words; i < length; i++) {
                hash ^= (long) (getByte(bytes, offset + i) & BYTE_MASK) << (Byte.SIZE * (i - words));
            }
            hash *= FACTOR;
        }
        hash = (hash ^ hash >>> SHIFT) * FACTOR;
        return hash ^ hash >>> SHIFT;
    }

    /** MurmurHash2, which has 32 bits. */
    public static int shortOf(MemorySegment bytes, long offset, int length, int seed) {
        int hash = seed ^ length;
        int words = length & -Integer.BYTES;
        for (int i = 0; i < words; i += Integer.BYTES) {
            int word = getInt(bytes, offset + i) * SHORT_FACTOR;
            hash = (hash * SHORT_FACTOR) ^ ((word ^ word >>> SHORT_SHIFT) * SHORT_FACTOR);
        }
        if (words < length) {
            for (int i = words; i < length; i++) {
                hash ^= (getByte(bytes, offset + i) & BYTE_MASK) << (Byte.SIZE * (i - words));
            }
            hash *= SHORT_FACTOR;
        }
        hash = (hash ^ hash >>> 13) * SHORT_FACTOR;
        return hash ^ hash >>> 15;
    }
}
