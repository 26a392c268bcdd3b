package io.granary.lua;

/**
 * The numbers of {@code math.random}. The generator is lrand48 of POSIX, a linear congruential generator with 48 bits. It has
 * the same seed as in Redis.
 */
public final class RandomNumbers {

    private static final long FACTOR = 0x5DEECE66DL;
    private static final long INCREMENT = 0xB;
    private static final long MASK = (1L << 48) - 1;
    private static final long START = 0x1234ABCD330EL;
    private static final int LOW_BITS_OF_SEED = 0x330E;

    private long state = START;

    public void seed(int seed) {
        state = ((long) seed << 16 & MASK) | LOW_BITS_OF_SEED;
    }

    /** The next number, of 31 bits. */
    public int next() {
        state = (state * FACTOR + INCREMENT) & MASK;
        return (int) (state >>> 17);
    }
}
