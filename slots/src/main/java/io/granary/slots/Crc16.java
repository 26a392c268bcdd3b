package io.granary.slots;

import static io.granary.resp.Segments.getLong;

import io.granary.slots.memory.Layouts;
import java.lang.foreign.MemorySegment;

/**
 * The checksum that maps keys to slots: CRC16 in its XMODEM form (polynomial 0x1021, initial value 0, no reflection).
 *
 * <p>The loop processes eight bytes at a time ("slicing by 8", Kounavis and Berry 2005). Table {@code k} contains the
 * contribution of a byte that {@code k} more bytes follow. A CRC is linear. So the contributions of the eight bytes can be looked
 * up independently and combined by exclusive or.
 */
public final class Crc16 {
    private static final int SLICES = 8;
    private static final int ENTRIES = 256;

    /** Table {@code k} begins at {@code k * ENTRIES}. */
    private static final char[] TABLE = table();

    private Crc16() {}

    private static char[] table() {
        char[] table = new char[SLICES * ENTRIES];
        for (int i = 0; i < ENTRIES; i++) {
            int crc = i << 8;
            for (int bit = 0; bit < Byte.SIZE; bit++) {
                crc = (crc & 0x8000) != 0 ? crc << 1 ^ 0x1021 : crc << 1;
            }
            table[i] = (char) crc;
        }
        for (int i = ENTRIES; i < table.length; i++) {
            int before = table[i - ENTRIES];
            table[i] = (char) (before << 8 ^ table[before >>> 8]);
        }
        return table;
    }

    public static int of(MemorySegment bytes, long offset, long length) {
        // Zeros before the first byte do not change the checksum, so they fill up the first word.
        int first = (int) length & Long.BYTES - 1;
        int crc = first == 0 ? 0 : step8(0, Long.reverseBytes(Layouts.word(bytes, offset) << -Byte.SIZE * first));
        for (long i = offset + first, end = offset + length; i != end; i += Long.BYTES) {
            crc = step8(crc, Long.reverseBytes(getLong(bytes, i)));
        }
        return crc;
    }

    public static int of(byte[] bytes, int offset, int length) {
        int crc = 0;
        for (int i = offset, end = offset + length; i < end; i++) {
            crc = step(crc, bytes[i]);
        }
        return crc;
    }

    private static int step(int crc, byte b) {
        return crc << 8 & 0xFFFF ^ TABLE[(crc >>> 8 ^ b) & 0xFF];
    }

    /** Processes eight bytes. The first one is the highest byte of {@code word}. */
    private static int step8(int crc, long word) {
        long w = word ^ (long) crc << 48;
        return TABLE[7 * ENTRIES + (int) (w >>> 56)]
                ^ TABLE[6 * ENTRIES + ((int) (w >>> 48) & 0xFF)]
                ^ TABLE[5 * ENTRIES + ((int) (w >>> 40) & 0xFF)]
                ^ TABLE[4 * ENTRIES + ((int) (w >>> 32) & 0xFF)]
                ^ TABLE[3 * ENTRIES + ((int) (w >>> 24) & 0xFF)]
                ^ TABLE[2 * ENTRIES + ((int) (w >>> 16) & 0xFF)]
                ^ TABLE[ENTRIES + ((int) (w >>> 8) & 0xFF)]
                ^ TABLE[(int) w & 0xFF];
    }
}
