package io.granary.slots.memory;

import static io.granary.resp.Segments.getLong;
import static io.granary.resp.Segments.setByte;
import static io.granary.resp.Segments.setInt;

import java.lang.foreign.MemorySegment;

/** The stored address of an allocation: five bytes that count in units of eight. Zeros refer to nothing. */
public final class Reference {
    public static final int BYTES = 5;

    /** The binary logarithm of the unit. Each allocation begins at a multiple of the unit. */
    public static final int UNIT_LOG = 3;

    private static final long MASK = (1L << (BYTES * Byte.SIZE)) - 1;

    private Reference() {}

    /** The address that is stored at a place. This reads eight bytes, so the last page of a region is never allocated. */
    public static long read(MemorySegment memory, long place) {
        return (getLong(memory, place) & MASK) << UNIT_LOG;
    }

    public static void write(MemorySegment memory, long place, long address) {
        setInt(memory, place, (int) (address >>> UNIT_LOG));
        setByte(memory, place + Integer.BYTES, (byte) (address >>> (UNIT_LOG + Integer.SIZE)));
    }
}
