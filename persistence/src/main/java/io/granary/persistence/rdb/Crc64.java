package io.granary.persistence.rdb;

import io.granary.resp.Segments;
import java.lang.foreign.MemorySegment;

/**
 * The checksum of RDB files and DUMP payloads: CRC-64 with the polynomial of Jones, reflected, begun with 0 and not inverted at
 * the end. The digits {@code 123456789} give {@code e9c6d914c4b8d9ca}.
 *
 * <p>This class processes eight bytes at a time (slicing by 8, Kounavis and Berry 2005). Table {@code k} contains the
 * contribution of a byte that {@code k} more bytes follow. So the processor can do the eight look-ups in parallel.
 */
public final class Crc64 {

    private static final long POLYNOMIAL_REFLECTED = 0x95AC9329AC4BC9B5L;
    private static final int SLICES = 8;
    private static final int ENTRIES = 256;
    /** All tables in one array, whose length the compiler knows. So a look-up needs no check of its index. */
    private static final long[] TABLES = tables();

    private Crc64() {}

    private static long[] tables() {
        long[] tables = new long[SLICES * ENTRIES];
        for (int b = 0; b < ENTRIES; b++) {
            long crc = b;
            for (int bit = 0; bit < Byte.SIZE; bit++) {
                crc = (crc & 1) != 0 ? crc >>> 1 ^ POLYNOMIAL_REFLECTED : crc >>> 1;
            }
            tables[b] = crc;
        }
        for (int i = ENTRIES; i < tables.length; i++) {
            long shorter = tables[i - ENTRIES];
            tables[i] = tables[(int) shorter & 0xFF] ^ shorter >>> Byte.SIZE;
        }
        return tables;
    }

    /** Extends a checksum by these bytes. {@code crc} is the checksum of all bytes before them, and 0 if there are none. */
    public static long update(long crc, MemorySegment bytes, long offset, long length) {
        long value = crc;
        long at = offset;
        long end = offset + length;
        for (; at + Long.BYTES <= end; at += Long.BYTES) {
            value = step(value ^ Segments.getLong(bytes, at));
        }
        for (; at < end; at++) {
            value = TABLES[(int) (value ^ Segments.getByte(bytes, at)) & 0xFF] ^ value >>> Byte.SIZE;
        }
        return value;
    }

    /** The parentheses let the processor combine the look-ups in three rounds instead of seven. */
    private static long step(long word) {
        return ((part(word, 0) ^ part(word, 1)) ^ (part(word, 2) ^ part(word, 3)))
                ^ ((part(word, 4) ^ part(word, 5)) ^ (part(word, 6) ^ part(word, 7)));
    }

    /** The contribution of one byte of a word. */
    private static long part(long word, int index) {
        return TABLES[(SLICES - 1 - index) * ENTRIES + ((int) (word >>> index * Byte.SIZE) & 0xFF)];
    }
}
