package io.granary.slots;

import io.granary.slots.memory.Layouts;
import java.lang.foreign.MemorySegment;

/**
 * Computes the hash slot of a key.
 *
 * <p>A slot is the CRC16 of the key modulo {@link #COUNT}. A key can contain a hash tag: at least one byte between an opening
 * brace and a closing brace. If it does, only the bytes between the first opening brace and the first closing brace after it
 * count. So users can place several keys in the same slot. Source: Redis Cluster specification, "Key distribution model" and
 * "Hash tags".
 */
public final class Slot {

    /** The number of hash slots of a cluster. */
    public static final int COUNT = 16384;

    private static final long ONES = 0x0101010101010101L;
    private static final long HIGHS = 0x8080808080808080L;

    private Slot() {}

    public static boolean isValid(long slot) {
        return slot >= 0 && slot < COUNT;
    }

    /** The slot of a key that lies in native memory. */
    public static int of(MemorySegment key, long offset, int length) {
        long end = offset + length;
        long open = indexOf(key, offset, end, '{');
        if (open < end) {
            long close = indexOf(key, open + 1, end, '}');
            if (close < end && close > open + 1) {
                return Crc16.of(key, open + 1, close - open - 1) & COUNT - 1;
            }
        }
        return Crc16.of(key, offset, length) & COUNT - 1;
    }

    /** Whether a key has a hash tag, so that every key which begins with it has the same slot. */
    public static boolean hasTag(MemorySegment key, long offset, int length) {
        long end = offset + length;
        long open = indexOf(key, offset, end, '{');
        long close = open < end ? indexOf(key, open + 1, end, '}') : end;
        return close < end && close > open + 1;
    }

    public static int of(byte[] key) {
        int open = indexOf(key, 0, '{');
        if (open < key.length) {
            int close = indexOf(key, open + 1, '}');
            if (close < key.length && close > open + 1) {
                return Crc16.of(key, open + 1, close - open - 1) & COUNT - 1;
            }
        }
        return Crc16.of(key, 0, key.length) & COUNT - 1;
    }

    private static long indexOf(MemorySegment bytes, long from, long end, char wanted) {
        for (long at = from; at < end; at += Long.BYTES) {
            long differences = Layouts.word(bytes, at) ^ wanted * ONES;
            long zeros = differences - ONES & ~differences & HIGHS;
            if (zeros != 0) {
                return Math.min(end, at + Long.numberOfTrailingZeros(zeros) / Byte.SIZE);
            }
        }
        return end;
    }

    private static int indexOf(byte[] bytes, int from, char wanted) {
        int i = from;
        while (i < bytes.length && bytes[i] != wanted) {
            i++;
        }
        return i;
    }
}
