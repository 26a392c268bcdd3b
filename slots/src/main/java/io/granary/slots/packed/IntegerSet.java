package io.granary.slots.packed;

import static io.granary.resp.Segments.getInt;
import static io.granary.resp.Segments.getLong;
import static io.granary.resp.Segments.getShort;
import static io.granary.resp.Segments.setInt;
import static io.granary.resp.Segments.setLong;
import static io.granary.resp.Segments.setShort;

import java.lang.foreign.MemorySegment;
import java.util.Arrays;

/**
 * The format of an intset: integers in ascending order. All of them have the width of the widest one. Source: intset.c of Redis.
 *
 * <pre>
 * width 4 (2, 4 or 8 bytes) | number of integers 4 | integers, little-endian
 * </pre>
 */
public final class IntegerSet {
    public static final int HEADER_BYTES = 8;

    private static final int COUNT_OFFSET = 4;

    private IntegerSet() {}

    public static void writeHeader(MemorySegment memory, long set, int width, int count) {
        setInt(memory, set, width);
        setInt(memory, set + COUNT_OFFSET, count);
    }

    /** The number of bytes of each integer. */
    public static int width(MemorySegment memory, long set) {
        return getInt(memory, set);
    }

    public static int count(MemorySegment memory, long set) {
        return getInt(memory, set + COUNT_OFFSET);
    }

    /** The number of bytes that an integer needs. */
    public static int widthOf(long value) {
        return value == (short) value ? Short.BYTES : value == (int) value ? Integer.BYTES : Long.BYTES;
    }

    /** The integer at an index below {@link #count}. */
    public static long get(MemorySegment memory, long set, int index) {
        return get(memory, set, width(memory, set), index);
    }

    private static long get(MemorySegment memory, long set, int width, int index) {
        long at = set + HEADER_BYTES + (long) index * width;
        return switch (width) {
            case Short.BYTES -> getShort(memory, at);
            case Integer.BYTES -> getInt(memory, at);
            default -> getLong(memory, at);
        };
    }

    /** Overwrites the integer at an index. The new integer must fit the width of the set. */
    public static void set(MemorySegment memory, long set, int index, long value) {
        int width = width(memory, set);
        long at = set + HEADER_BYTES + (long) index * width;
        switch (width) {
            case Short.BYTES -> setShort(memory, at, (short) value);
            case Integer.BYTES -> setInt(memory, at, (int) value);
            default -> setLong(memory, at, value);
        }
    }

    /** The index of an integer. If the set does not contain it, {@code -1 - index} of the place where it belongs. */
    public static int find(MemorySegment memory, long set, long value) {
        int width = width(memory, set);
        int low = 0;
        int high = count(memory, set) - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            long found = get(memory, set, width, middle);
            if (found == value) {
                return middle;
            }
            if (found < value) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return -1 - low;
    }

    /** Sorts different integers, and writes them as an intset. Returns the length of the intset. */
    public static long writeSorted(long[] values, MemorySegment into) {
        int count = values.length;
        Arrays.sort(values);
        int width = Math.max(widthOf(values[0]), widthOf(values[count - 1]));
        writeHeader(into, 0, width, count);
        for (int i = 0; i < count; i++) {
            set(into, 0, i, values[i]);
        }
        return HEADER_BYTES + (long) count * width;
    }

    /** Whether {@code length} bytes are exactly one intset, with its integers in order and without duplicates. */
    public static boolean isValid(MemorySegment memory, long set, long length) {
        if (length < HEADER_BYTES) {
            return false;
        }
        int width = width(memory, set);
        long count = Integer.toUnsignedLong(count(memory, set));
        if ((width != Short.BYTES && width != Integer.BYTES && width != Long.BYTES) || HEADER_BYTES + count * width != length) {
            return false;
        }
        for (int i = 1; i < count; i++) {
            if (get(memory, set, width, i - 1) >= get(memory, set, width, i)) {
                return false;
            }
        }
        return count > 0;
    }
}
