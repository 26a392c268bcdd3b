package io.granary.slots.hyperloglog;

import io.granary.slots.memory.MurmurHash;
import java.lang.foreign.MemorySegment;

/** The hash of an element in a HyperLogLog: MurmurHash64A with the seed of Redis. */
final class ElementHash {

    private static final long SEED = 0xADC83B19L;

    private ElementHash() {}

    static long of(MemorySegment bytes, long offset, long length) {
        return MurmurHash.of(bytes, offset, length, SEED);
    }

    /** The register that an element belongs to. */
    static int register(long hash) {
        return (int) hash & (Registers.COUNT - 1);
    }

    /**
     * The value that the element gives its register, unless the register is larger: the number of zeros at the end of the other
     * bits, plus 1.
     */
    static int value(long hash) {
        return 1 + Long.numberOfTrailingZeros(hash >>> Registers.INDEX_BITS | 1L << Registers.HASH_BITS);
    }
}
