package io.granary.persistence.rdb;

import io.granary.resp.Segments;
import io.granary.slots.packed.IntegerText;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;

/**
 * Writes lengths and strings like Redis. Text of a 32-bit integer is written as an integer. A string of more than 20 bytes is
 * compressed if this saves at least four bytes. Any other string is written unchanged. Source: rdbSaveRawString in Redis's
 * rdb.c.
 *
 * <p>Tokens and encrypted values never become smaller, and the attempt takes a third of the time of a snapshot. So after a long series of
 * short strings of similar length without a gain, the encoder tries only a sample of them, until one becomes smaller again. It tries each
 * longer string.
 */
final class StringEncoder {

    /** The maximum additional memory for a string beyond its own bytes, including temporary data. */
    static final int EXTRA_BYTES_MAX = 32;

    static final int LENGTH_BYTES_MAX = 9;

    /** A string is compressed only if this saves so many bytes. */
    static final int SAVING_MIN = 4;

    private static final int INTEGER_CHARS_MAX = 11;
    /** The minimum length for compression. Redis has found that shorter strings do not become smaller. */
    private static final int PACKED_BYTES_MIN = 21;
    private static final int PACKED_HEAD_BYTES_MAX = 1 + 2 * LENGTH_BYTES_MAX;

    private static final int SHORT_BYTES_MAX = 256;
    private static final int SIMILAR_BYTES = 8;
    private static final int SERIES = 1024;
    /** A prime, so that the sample has both keys and values if they alternate. */
    private static final int SAMPLE_EVERY = 17;

    private static final ValueLayout.OfInt INT_BIG = ValueLayout.JAVA_INT_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);
    private static final ValueLayout.OfLong LONG_BIG = ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);

    /** Null if strings are not compressed. */
    private final @Nullable Lzf lzf;
    /** For each range of short lengths: the strings since the last one that became smaller. */
    private final long[] withoutGain = new long[SHORT_BYTES_MAX / SIMILAR_BYTES + 1];

    /** @param pack whether to compress long strings ({@code rdbcompression}) */
    StringEncoder(boolean pack) {
        lzf = pack ? new Lzf() : null;
    }

    /** Writes a length. Returns the offset after it. */
    static long writeLength(long length, MemorySegment out, long at) {
        if (length >>> 6 == 0) {
            Segments.setByte(out, at, (byte) length);
            return at + 1;
        }
        if (length >>> 14 == 0) {
            Segments.setByte(out, at, (byte) (RdbFormat.LENGTH_14_BITS << 6 | length >>> 8));
            Segments.setByte(out, at + 1, (byte) length);
            return at + 2;
        }
        if (length >>> Integer.SIZE == 0) {
            Segments.setByte(out, at, (byte) RdbFormat.LENGTH_32_BITS);
            out.set(INT_BIG, at + 1, (int) length);
            return at + 1 + Integer.BYTES;
        }
        Segments.setByte(out, at, (byte) RdbFormat.LENGTH_64_BITS);
        out.set(LONG_BIG, at + 1, length);
        return at + 1 + Long.BYTES;
    }

    /** Writes a string. There must be room for its length and {@link #EXTRA_BYTES_MAX} more bytes. Returns the offset after it. */
    long write(MemorySegment bytes, long offset, long length, MemorySegment out, long at) {
        if (length <= INTEGER_CHARS_MAX && IntegerText.is(bytes, offset, length)) {
            long value = IntegerText.parse(bytes, offset, length);
            if (value == (int) value) {
                return writeInteger((int) value, out, at);
            }
        }
        if (lzf != null && length >= PACKED_BYTES_MIN && length <= RdbFormat.STRING_BYTES_MAX) {
            boolean isShort = length <= SHORT_BYTES_MAX;
            long series = isShort ? withoutGain[(int) length / SIMILAR_BYTES] : 0;
            boolean tries = series < SERIES || series % SAMPLE_EVERY == 0;
            long behind = tries ? writePacked(lzf, bytes, offset, (int) length, out, at) : at;
            if (isShort) {
                withoutGain[(int) length / SIMILAR_BYTES] = behind > at ? 0 : series + 1;
            }
            if (behind > at) {
                return behind;
            }
        }
        long from = writeLength(length, out, at);
        Segments.copy(bytes, offset, out, from, length);
        return from + length;
    }

    /** Writes an integer in place of its text. Returns the offset after it. */
    static long writeInteger(int value, MemorySegment out, long at) {
        long from = at + 1;
        if (value == (byte) value) {
            special(RdbFormat.INT_8, out, at);
            Segments.setByte(out, from, (byte) value);
            return from + Byte.BYTES;
        }
        if (value == (short) value) {
            special(RdbFormat.INT_16, out, at);
            Segments.setShort(out, from, (short) value);
            return from + Short.BYTES;
        }
        special(RdbFormat.INT_32, out, at);
        Segments.setInt(out, from, value);
        return from + Integer.BYTES;
    }

    private static void special(int encoding, MemorySegment out, long at) {
        Segments.setByte(out, at, (byte) (RdbFormat.SPECIAL << 6 | encoding));
    }

    /**
     * Compresses a string. The length of its header depends on the compressed length. So this method leaves room for the
     * longest header, and then closes the gap.
     */
    private static long writePacked(Lzf lzf, MemorySegment bytes, long offset, int length, MemorySegment out, long at) {
        long block = at + PACKED_HEAD_BYTES_MAX;
        long packedLength = lzf.pack(bytes, offset, length, out, block, length - SAVING_MIN);
        if (packedLength == 0) {
            return at;
        }
        special(RdbFormat.LZF, out, at);
        long from = writeLength(length, out, writeLength(packedLength, out, at + 1));
        Segments.copy(out, block, out, from, packedLength);
        return from + packedLength;
    }
}
