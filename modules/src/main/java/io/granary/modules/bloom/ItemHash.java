package io.granary.modules.bloom;

import io.granary.slots.memory.MurmurHash;
import java.lang.foreign.MemorySegment;

/**
 * The two hashes of an item. They determine which bits the item sets in each filter. One instance is used for one item after
 * another. Source: bloom.c of RedisBloom.
 */
final class ItemHash {

    private static final long SEED = 0xC6A4A7935BD1E995L;
    private static final int SHORT_SEED = 0x9747B28C;

    private long first;
    private long second;

    /** @param options of the chain */
    void read(MemorySegment bytes, long offset, int length, int options) {
        if ((options & ChainHeader.LONG_HASHES) != 0) {
            first = MurmurHash.of(bytes, offset, length, SEED);
            second = MurmurHash.of(bytes, offset, length, first);
        } else {
            int hash = MurmurHash.shortOf(bytes, offset, length, SHORT_SEED);
            first = Integer.toUnsignedLong(hash);
            second = Integer.toUnsignedLong(MurmurHash.shortOf(bytes, offset, length, hash));
        }
    }

    /** The position of one of the item's bits in a filter with this number of bits. */
    long position(int index, long bits) {
        return Long.remainderUnsigned(first + index * second, bits);
    }
}
