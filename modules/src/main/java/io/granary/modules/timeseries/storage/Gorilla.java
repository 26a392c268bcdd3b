package io.granary.modules.timeseries.storage;

import java.util.Arrays;

/**
 * A bit stream of samples with the compression of Gorilla (Pelkonen et al., 2015), in the variant that RDB files contain. An instance
 * either writes or reads. The first sample is not part of the stream, and each word is filled from its lowest bit.
 *
 * <pre>
 * timestamp  0                    the same delta as before
 *            1..10 and a number   one to five ones: the delta changes by a signed number of 5, 8, 11, 15 or 32 bits
 *            111111 and a number  64 bits
 * value      0                    the same value as before
 *            10 and bits          the XOR with the previous value, in the previous window
 *            11 and a window      leading zeros (5 bits), length minus one (6 bits), and the bits of the XOR
 * </pre>
 */
public final class Gorilla {

    /** The longest code of a sample. */
    public static final int SAMPLE_BITS_MAX = 147;

    private static final int[] DELTA_BITS = {0, 5, 8, 11, 15, 32, 64};
    private static final int ONES_MAX = DELTA_BITS.length - 1;
    private static final int LEADING_BITS = 5;
    private static final int LENGTH_BITS = 6;
    private static final int WINDOW_BITS = LEADING_BITS + LENGTH_BITS;
    private static final int LEADING_MAX = (1 << LEADING_BITS) - 1;

    /** The leading and the trailing zeros before the first window. No XOR fits. */
    private static final int NO_WINDOW = 32;

    private long[] words;
    private long position;
    private long timestamp;
    private long delta;
    private long value;
    private int leading = NO_WINDOW;
    private int trailing = NO_WINDOW;

    /**
     * Begins after the first sample.
     *
     * @param words for a writer, zero from the position on
     * @param position in bits
     * @param value the bits of a double
     */
    public Gorilla(long[] words, long position, long timestamp, long value) {
        this.words = words;
        this.position = position;
        this.timestamp = timestamp;
        this.value = value;
    }

    /** Continues a stream that had this state. */
    void resume(long lastDelta, int leadingZeros, int trailingZeros) {
        delta = lastDelta;
        leading = leadingZeros;
        trailing = trailingZeros;
    }

    /** The number of words that so many bits need. */
    public static int wordsOf(long bits) {
        return Math.toIntExact((bits + Long.SIZE - 1) >>> 6);
    }

    public long[] words() {
        return words;
    }

    public long position() {
        return position;
    }

    public long timestamp() {
        return timestamp;
    }

    public long delta() {
        return delta;
    }

    public long value() {
        return value;
    }

    public int leading() {
        return leading;
    }

    public int trailing() {
        return trailing;
    }

    // -- writing

    public void write(long nextTimestamp, long nextValue) {
        write(nextTimestamp, nextValue, Long.MAX_VALUE);
    }

    /** Writes a sample. Returns false, and changes nothing, if the position would exceed a limit. */
    boolean write(long nextTimestamp, long nextValue, long positionMax) {
        long change = nextTimestamp - timestamp - delta;
        int ones = onesOf(change);
        long xor = nextValue ^ value;
        int newLeading = Math.min(Long.numberOfLeadingZeros(xor), LEADING_MAX);
        int newTrailing = Long.numberOfTrailingZeros(xor);
        int newBits = WINDOW_BITS + Long.SIZE - newLeading - newTrailing;
        int oldBits = Long.SIZE - leading - trailing;
        boolean keepsWindow = newLeading >= leading && newTrailing >= trailing && oldBits < newBits;
        int prefixBits = Math.min(ones + 1, ONES_MAX);
        long end = position + prefixBits + DELTA_BITS[ones] + (xor == 0 ? 1 : 2 + (keepsWindow ? oldBits : newBits));
        if (end > positionMax) {
            return false;
        }
        if (wordsOf(end) > words.length) {
            words = Arrays.copyOf(words, 2 * wordsOf(end));
        }
        if (ones == 0) {
            position++;
        } else {
            put((1L << ones) - 1, prefixBits);
            put(change, DELTA_BITS[ones]);
        }
        if (xor == 0) {
            position++;
        } else {
            if (keepsWindow) {
                put(1, 2);
            } else {
                leading = newLeading;
                trailing = newTrailing;
                long window = leading | ((Long.SIZE - 1L - leading - trailing) << LEADING_BITS);
                put(3 | (window << 2), 2 + WINDOW_BITS);
            }
            put(xor >>> trailing, Long.SIZE - leading - trailing);
        }
        delta += change;
        timestamp = nextTimestamp;
        value = nextValue;
        return true;
    }

    private static int onesOf(long change) {
        int bits = change == 0 ? 0 : Long.SIZE + 1 - Long.numberOfLeadingZeros(change < 0 ? ~change : change);
        int ones = 0;
        while (DELTA_BITS[ones] < bits) {
            ones++;
        }
        return ones;
    }

    private void put(long number, int bits) {
        if (bits > 0) {
            long low = number & (-1L >>> -bits);
            int index = (int) (position >>> 6);
            int shift = (int) position & (Long.SIZE - 1);
            words[index] |= low << shift;
            if (shift + bits > Long.SIZE) {
                words[index + 1] |= low >>> -shift;
            }
            position += bits;
        }
    }

    // -- reading

    /** Reads the next sample. Returns false if its window is corrupt. Bits after the last word are zero. */
    public boolean read() {
        long next = peek();
        int ones = Math.min(Long.numberOfTrailingZeros(~next), ONES_MAX);
        position += Math.min(ones + 1, ONES_MAX);
        if (ones == 0) {
            next >>>= 1;
        } else {
            int unused = Long.SIZE - DELTA_BITS[ones];
            delta += (take(DELTA_BITS[ones]) << unused) >> unused;
            next = peek();
        }
        timestamp += delta;
        if ((next & 1) == 0) {
            position++;
            return true;
        }
        position += 2;
        if ((next & 2) != 0) {
            leading = (int) (next >>> 2) & LEADING_MAX;
            trailing = Long.SIZE - 1 - leading - ((int) (next >>> (2 + LEADING_BITS)) & (Long.SIZE - 1));
            position += WINDOW_BITS;
        }
        if (trailing < 0 || leading == NO_WINDOW) {
            return false;
        }
        value ^= take(Long.SIZE - leading - trailing) << trailing;
        return true;
    }

    /** Removes the bits before a position, such as the header of a block. The rest moves to the beginning of the stream. */
    void removeBefore(long first) {
        long end = position;
        long[] moved = new long[wordsOf(end - first)];
        for (int i = 0; i < moved.length; i++) {
            position = first + (long) i * Long.SIZE;
            moved[i] = peek();
        }
        words = moved;
        position = end - first;
    }

    private long take(int bits) {
        long number = peek() & (-1L >>> -bits);
        position += bits;
        return number;
    }

    private long peek() {
        int index = (int) (position >>> 6);
        int shift = (int) position & (Long.SIZE - 1);
        return (word(index) >>> shift) | ((word(index + 1) << 1) << (Long.SIZE - 1 - shift));
    }

    private long word(int index) {
        return index < words.length ? words[index] : 0;
    }
}
