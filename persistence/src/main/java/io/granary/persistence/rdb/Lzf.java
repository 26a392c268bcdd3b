package io.granary.persistence.rdb;

import io.granary.resp.Segments;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;

/**
 * Compresses and decompresses LZF blocks, the format of long strings in Redis. It is fast, and works well for repetitive text.
 *
 * <p>A block is a sequence of items. The upper three bits of the first byte determine the kind of an item:
 *
 * <pre>
 * 000LLLLL                    L + 1 literal bytes follow (1 to 32)
 * LLLooooo oooooooo           a copy of L + 2 bytes (3 to 8), o + 1 bytes back in what was unpacked so far
 * 111ooooo LLLLLLLL oooooooo  a copy of L + 9 bytes (9 to 264)
 * </pre>
 *
 * <p>The source of a copy may overlap its result. This is how runs of equal bytes are written. A hash table contains the last
 * position of each sequence of three bytes. If the bytes at this position are really the same, the compressor writes a copy.
 * Positions are not reset between blocks. So the compressor recognizes positions of earlier blocks, and need not clear the
 * table. The same input always gives the same block. The blocks differ from those of liblzf, which uses another hash function,
 * but each of the two can read the blocks of the other.
 *
 * <p>An instance compresses one block at a time.
 */
public final class Lzf {

    /** The maximum ratio between the length of the decompressed data and the length of a block: three bytes expand to at most 264. */
    public static final int EXPANSION_MAX = 88;

    private static final int LITERALS_MAX = 32;
    private static final int COPY_MIN = 3;
    private static final int COPY_MAX = 264;
    private static final int SHORT_COPY_MAX = 8;
    private static final int DISTANCE_MAX = 1 << 13;
    private static final int TABLE_BITS_MIN = 8;
    private static final int TABLE_BITS_MAX = 14;
    private static final int HASH_MULTIPLIER = 0x9E3779B1;

    /** The upper half of an entry has three bytes, and the lower half their position. */
    private long[] table = new long[1 << TABLE_BITS_MIN];
    private int tableBits = TABLE_BITS_MIN;
    /** The position of the first byte of the next block. All positions in the table are lower. */
    private int base = 1;

    private MemorySegment in = MemorySegment.NULL;
    private long start;
    private MemorySegment out = MemorySegment.NULL;
    private long at;
    private long end;
    private int repeatDistance;

    /** The length of the longest block for so many bytes. */
    static long bytesMax(long length) {
        return length + length / LITERALS_MAX + 1;
    }

    /**
     * Compresses {@code length} bytes into at most {@code room} bytes from {@code outOffset} on.
     *
     * @return the length of the block, or 0 if it does not fit; then the data are not worth compressing
     */
    public long pack(MemorySegment source, long offset, int length, MemorySegment target, long outOffset, long room) {
        prepare(length);
        in = source;
        start = offset;
        out = target;
        at = outOffset;
        end = outOffset + room;
        boolean fits = pack(length);
        base += length;
        in = MemorySegment.NULL;
        out = MemorySegment.NULL;
        return fits ? at - outOffset : 0;
    }

    private void prepare(int length) {
        int bits = Math.clamp(Integer.SIZE - Integer.numberOfLeadingZeros(length), TABLE_BITS_MIN, TABLE_BITS_MAX);
        if (bits > tableBits) {
            tableBits = bits;
            table = new long[1 << bits];
            base = 1;
        } else if (base > Integer.MAX_VALUE - length) {
            Arrays.fill(table, 0);
            base = 1;
        }
    }

    private boolean pack(int length) {
        int last = length - COPY_MIN + 1;
        int literals = 0;
        for (int i = findRepeat(0, last); i < last; i = findRepeat(literals, last)) {
            int copied = matching(i, Math.min(length - i, COPY_MAX));
            if (!literals(literals, i) || !copy(repeatDistance, copied)) {
                return false;
            }
            literals = i + copied;
            for (int until = Math.min(literals, last), j = Math.max(i + 1, until - 2); j < until; j++) {
                remember(j, byteAt(j) | byteAt(j + 1) << 8 | byteAt(j + 2) << 16);
            }
        }
        return literals(literals, length);
    }

    /** The first position whose three bytes have occurred {@link #repeatDistance} bytes before; {@code to} if there is none. */
    private int findRepeat(int from, int to) {
        if (from >= to) {
            return to;
        }
        int three = byteAt(from) << 8 | byteAt(from + 1) << 16;
        for (int i = from; i < to; i++) {
            three = three >>> 8 | byteAt(i + 2) << 16;
            long distance = remember(i, three);
            // One comparison that is nearly always false: the processor cannot predict the sign of a distance to other bytes.
            if (Long.compareUnsigned(distance, DISTANCE_MAX) <= 0 && distance <= i) {
                repeatDistance = (int) distance;
                return i;
            }
        }
        return to;
    }

    /** Records three bytes at a position. Returns the distance to the entry that they replace, which is huge if that has other bytes. */
    private long remember(int i, int three) {
        int slot = three * HASH_MULTIPLIER >>> Integer.SIZE - tableBits;
        long entry = (long) three << Integer.SIZE | base + i;
        long distance = entry - table[slot];
        table[slot] = entry;
        return distance;
    }

    private int byteAt(int i) {
        return Segments.getByte(in, start + i) & 0xFF;
    }

    /** How many bytes from a position on are the same as those {@link #repeatDistance} bytes before. */
    private int matching(int i, int max) {
        long from = start + i;
        long different = MemorySegment.mismatch(in, from - repeatDistance, from - repeatDistance + max, in, from, from + max);
        return different < 0 ? max : (int) different;
    }

    private boolean literals(int from, int to) {
        for (int i = from; i < to; ) {
            int count = Math.min(to - i, LITERALS_MAX);
            if (end - at < count + 1) {
                return false;
            }
            Segments.setByte(out, at++, (byte) (count - 1));
            Segments.copy(in, start + i, out, at, count);
            at += count;
            i += count;
        }
        return true;
    }

    private boolean copy(int distance, int length) {
        boolean isShort = length <= SHORT_COPY_MAX;
        if (end - at < (isShort ? 2 : 3)) {
            return false;
        }
        int back = distance - 1;
        if (isShort) {
            Segments.setByte(out, at++, (byte) (length - 2 << 5 | back >>> 8));
        } else {
            Segments.setByte(out, at++, (byte) (7 << 5 | back >>> 8));
            Segments.setByte(out, at++, (byte) (length - SHORT_COPY_MAX - 1));
        }
        Segments.setByte(out, at++, (byte) back);
        return true;
    }

    /**
     * Decompresses a block that must expand to exactly {@code outLength} bytes. Returns false if the block is invalid or has
     * another length.
     */
    public static boolean unpack(
            MemorySegment source, long offset, long length, MemorySegment target, long outOffset, long outLength) {
        long from = offset;
        long fromEnd = offset + length;
        long to = outOffset;
        long toEnd = outOffset + outLength;
        while (from < fromEnd) {
            int control = Segments.getByte(source, from++) & 0xFF;
            if (control < LITERALS_MAX) {
                int count = control + 1;
                if (fromEnd - from < count || toEnd - to < count) {
                    return false;
                }
                Segments.copy(source, from, target, to, count);
                from += count;
                to += count;
                continue;
            }
            int count = (control >>> 5) + 2;
            boolean isLong = count == SHORT_COPY_MAX + 1;
            if (fromEnd - from < (isLong ? 2 : 1)) {
                return false;
            }
            if (isLong) {
                count += Segments.getByte(source, from++) & 0xFF;
            }
            int distance = ((control & 0x1F) << 8 | Segments.getByte(source, from++) & 0xFF) + 1;
            if (toEnd - to < count || distance > to - outOffset) {
                return false;
            }
            repeat(target, to, distance, count);
            to += count;
        }
        return to == toEnd;
    }

    /** Copies bytes from {@code distance} bytes before the target. The source may include bytes that this copy has written. */
    private static void repeat(MemorySegment target, long to, int distance, int count) {
        for (int done = 0; done < count; done += done + distance) {
            Segments.copy(target, to - distance, target, to + done, Math.min(done + distance, count - done));
        }
    }
}
