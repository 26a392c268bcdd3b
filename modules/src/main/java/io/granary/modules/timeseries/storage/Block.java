package io.granary.modules.timeseries.storage;

import org.jspecify.annotations.Nullable;

/**
 * Consecutive samples in up to 512 bytes.
 *
 * <pre>
 * first timestamp 8 | first value 8 | samples 2 | scale 1 | {@link Gorilla} stream
 * </pre>
 *
 * <p>Decimals such as 20.1 use all bits of a double, so their XOR is long. If all values of a block are short decimals, the block
 * stores them multiplied by ten to the power of its scale. Each of them must convert back bit for bit.
 *
 * @param stream has written the block
 */
record Block(Gorilla stream) {

    static final int WORDS = 64;
    static final int BITS = WORDS * Long.SIZE;
    static final int HEADER_BITS = 152;

    /** The word with the number of samples, which is in its lowest bits. */
    static final int COUNT_WORD = 2;

    private static final int SCALE_SHIFT = 16;
    private static final int SAMPLES_MAX = (BITS - HEADER_BITS) / 2 + 1;
    private static final double[] FACTORS = {1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6};

    /** Encodes the samples from one index on, until the block is full or has reached the other index. */
    static Block of(Samples samples, int from, int to) {
        int scale = scaleOf(samples, from, Math.min(to, from + SAMPLES_MAX));
        long[] words = new long[WORDS];
        words[0] = samples.timestamp(from);
        words[1] = scaled(samples.value(from), scale);
        Gorilla stream = new Gorilla(words, HEADER_BITS, words[0], words[1]);
        int next = from + 1;
        while (next < to && stream.write(samples.timestamp(next), scaled(samples.value(next), scale), BITS)) {
            next++;
        }
        words[COUNT_WORD] |= (next - from) | (scale << SCALE_SHIFT);
        return new Block(stream);
    }

    int count() {
        return count(stream.words()[COUNT_WORD]);
    }

    static int count(long countWord) {
        return (int) countWord & ((1 << SCALE_SHIFT) - 1);
    }

    static int scale(long countWord) {
        return (int) (countWord >>> SCALE_SHIFT) & 0xFF;
    }

    /** Appends the samples of a block. Returns the stream after the last one, or null if the block is corrupt. */
    static @Nullable Gorilla decode(long[] words, Samples into) {
        int count = count(words[COUNT_WORD]);
        int scale = scale(words[COUNT_WORD]);
        if (count == 0 || count > SAMPLES_MAX || scale >= FACTORS.length) {
            return null;
        }
        Gorilla stream = new Gorilla(words, HEADER_BITS, words[0], words[1]);
        do {
            into.add(stream.timestamp(), unscaled(stream.value(), scale));
        } while (--count > 0 && stream.read());
        return count == 0 && stream.position() <= BITS ? stream : null;
    }

    /** The lowest scale that makes all values integers; 0 if there is none. */
    private static int scaleOf(Samples samples, int from, int to) {
        int scale = 0;
        int next = from;
        while (next < to && scale < FACTORS.length) {
            if (isInteger(samples.value(next), scale)) {
                next++;
            } else {
                scale++;
                next = from;
            }
        }
        return scale % FACTORS.length;
    }

    /** Whether the scale makes a value an integer from which it can be restored. NaN counts as an integer. */
    static boolean isInteger(double value, int scale) {
        return Double.doubleToLongBits(Math.rint(value * FACTORS[scale]) / FACTORS[scale]) == Double.doubleToLongBits(value);
    }

    static long scaled(double value, int scale) {
        return Double.doubleToLongBits(scale == 0 ? value : Math.rint(value * FACTORS[scale]));
    }

    static double unscaled(long bits, int scale) {
        double stored = Double.longBitsToDouble(bits);
        return scale == 0 ? stored : stored / FACTORS[scale];
    }
}
