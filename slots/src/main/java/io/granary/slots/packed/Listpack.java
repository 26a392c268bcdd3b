package io.granary.slots.packed;

import static io.granary.resp.Segments.getByte;
import static io.granary.resp.Segments.getInt;
import static io.granary.resp.Segments.getLong;
import static io.granary.resp.Segments.getShort;
import static io.granary.resp.Segments.setByte;
import static io.granary.resp.Segments.setInt;
import static io.granary.resp.Segments.setLong;
import static io.granary.resp.Segments.setShort;

import io.granary.resp.Segments;
import io.granary.slots.memory.Layouts;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/**
 * The format of a listpack: a sequence of strings and integers that can be read in both directions. Source: listpack.c of Redis.
 *
 * <pre>
 * total bytes 4 | number of elements 2 (65535: unknown) | elements | FF
 *
 * element: encoding and data | length of both, in groups of 7 bits that are read backwards
 * </pre>
 *
 * <p>The text of a 64-bit integer is always stored as an integer. The offset of an element's first byte identifies the element.
 * The methods do not check the bytes; only {@link #isValid} does.
 */
public final class Listpack {
    /** Bytes before the first element. */
    public static final int HEADER_BYTES = 6;

    /** The length of a listpack without elements. */
    public static final int EMPTY_BYTES = HEADER_BYTES + 1;

    /**
     * An upper limit for the bytes that an element takes in addition to its data: its encoding, the length of the data, and the
     * length of the whole element.
     */
    public static final int ELEMENT_EXTRA_BYTES_MAX = 10;

    private static final int END = 0xFF;
    private static final int UNKNOWN_COUNT = 0xFFFF;
    private static final int COUNT_OFFSET = 4;

    private static final int STRING_6 = 0x80;
    static final int STRING_32 = 0xF0;
    private static final int INTEGER_16 = 0xF1;
    private static final int INTEGER_24 = 0xF2;
    private static final int INTEGER_32 = 0xF3;
    private static final int INTEGER_64 = 0xF4;
    private static final int STRING_6_MAX = 63;
    private static final int STRING_12_MAX = 4095;
    private static final int INTEGER_7_MAX = 127;
    private static final int INTEGER_13_LIMIT = 1 << 12;
    private static final int INTEGER_24_LIMIT = 1 << 23;
    private static final int LENGTH_BYTES_MAX = 5;

    /** The size of a whole element by its first byte; 0 if this byte does not tell it. */
    private static final byte[] SIZES = sizes();

    private Listpack() {}

    private static byte[] sizes() {
        byte[] sizes = new byte[256];
        for (int first = 0; first < sizes.length; first++) {
            int data = dataBytes(first);
            sizes[first] = (byte) (data == 0 ? 0 : data + 1);
        }
        return sizes;
    }

    // -- the whole

    /** Writes a listpack without elements. */
    public static void writeEmpty(MemorySegment memory, long listpack) {
        writeHeader(memory, listpack, EMPTY_BYTES, 0);
        setByte(memory, listpack + HEADER_BYTES, (byte) END);
    }

    /** Writes the length of the listpack and the number of its elements. */
    public static void writeHeader(MemorySegment memory, long listpack, long bytes, long count) {
        setInt(memory, listpack, (int) bytes);
        setShort(memory, listpack + COUNT_OFFSET, (short) Math.min(count, UNKNOWN_COUNT));
    }

    /** Writes the byte after the last element. */
    public static void writeEnd(MemorySegment memory, long end) {
        setByte(memory, end, (byte) END);
    }

    public static long bytes(MemorySegment memory, long listpack) {
        return Integer.toUnsignedLong(getInt(memory, listpack));
    }

    /** The number of elements. If there are 65535 or more, this method counts them one by one. */
    public static long count(MemorySegment memory, long listpack) {
        int count = getShort(memory, listpack + COUNT_OFFSET) & 0xFFFF;
        return count == UNKNOWN_COUNT ? counted(memory, listpack) : count;
    }

    private static long counted(MemorySegment memory, long listpack) {
        long count = 0;
        for (long at = first(listpack); !isEnd(memory, at); at = next(memory, at)) {
            count++;
        }
        return count;
    }

    // -- elements

    /** The first element, or the end of an empty listpack. */
    public static long first(long listpack) {
        return listpack + HEADER_BYTES;
    }

    /** The end of a listpack: the offset after its last element. */
    public static long end(MemorySegment memory, long listpack) {
        return listpack + bytes(memory, listpack) - 1;
    }

    public static boolean isEnd(MemorySegment memory, long at) {
        return getByte(memory, at) == (byte) END;
    }

    /** The next element, or the end of the listpack. */
    public static long next(MemorySegment memory, long element) {
        int first = getByte(memory, element) & 0xFF;
        // A walk waits for the size of each element in turn. The most common one is computed sooner than it is read from the table.
        if (isShortString(first)) {
            return element + first - STRING_6 + 2;
        }
        int size = SIZES[first];
        return size != 0 ? element + size : afterLongString(memory, element);
    }

    private static boolean isShortString(int first) {
        return (first & ~STRING_6_MAX) == STRING_6;
    }

    private static long afterLongString(MemorySegment memory, long element) {
        long bytes = dataBytes(memory, element);
        return element + bytes + lengthBytes(bytes);
    }

    /** The previous element. {@code at} may be the end of the listpack, but not its first element. */
    public static long previous(MemorySegment memory, long at) {
        long bytes = 0;
        int shift = 0;
        long from = at - 1;
        int group;
        do {
            group = getByte(memory, from--);
            bytes |= (long) (group & 0x7F) << shift;
            shift += 7;
        } while (group < 0);
        return from + 1 - bytes;
    }

    /** The length of an element's encoding and data. */
    static long dataBytes(MemorySegment memory, long element) {
        int first = getByte(memory, element) & 0xFF;
        if (first >= 0xE0 && first <= STRING_32) {
            return first == STRING_32
                    ? 5 + Integer.toUnsignedLong(getInt(memory, element + 1)) : 2L + stringLength(memory, element);
        }
        if (first > INTEGER_64) {
            throw new IllegalStateException("no element of a listpack begins with " + first);
        }
        return dataBytes(first);
    }

    /** The length of an element's encoding and data, if its first byte tells it; otherwise 0. */
    private static int dataBytes(int first) {
        return switch (first) {
            case INTEGER_16 -> 3;
            case INTEGER_24 -> 4;
            case INTEGER_32 -> 5;
            case INTEGER_64 -> 9;
            default -> first < 0x80 ? 1 : first < 0xC0 ? 1 + (first & STRING_6_MAX) : first < 0xE0 ? 2 : 0;
        };
    }

    /** See {@link ListpackDialect} for the three lengths at the borders. */
    static int lengthBytes(long dataBytes) {
        if (dataBytes <= 127) {
            return 1;
        }
        if (dataBytes < 16383) {
            return 2;
        }
        if (dataBytes < 2097151) {
            return 3;
        }
        return dataBytes < 268435455 ? 4 : LENGTH_BYTES_MAX;
    }

    // -- reading one element

    public static boolean isInteger(MemorySegment memory, long element) {
        int first = getByte(memory, element) & 0xFF;
        return first < 0x80 || (first >= 0xC0 && first < 0xE0) || first > STRING_32;
    }

    /** The value of an element that is an integer. */
    public static long integer(MemorySegment memory, long element) {
        int first = getByte(memory, element) & 0xFF;
        if (first < 0x80) {
            return first;
        }
        if (first < 0xE0) {
            int value = (first & 0x1F) << 8 | (getByte(memory, element + 1) & 0xFF);
            return value < INTEGER_13_LIMIT ? value : value - 2 * INTEGER_13_LIMIT;
        }
        return switch (first) {
            case INTEGER_16 -> getShort(memory, element + 1);
            case INTEGER_24 -> (getShort(memory, element + 1) & 0xFFFF) | getByte(memory, element + 3) << 16;
            case INTEGER_32 -> getInt(memory, element + 1);
            default -> getLong(memory, element + 1);
        };
    }

    public static long stringOffset(MemorySegment memory, long element) {
        int first = getByte(memory, element) & 0xFF;
        if (first < 0xC0) {
            return element + 1;
        }
        return element + (first == STRING_32 ? 5 : 2);
    }

    public static int stringLength(MemorySegment memory, long element) {
        int first = getByte(memory, element) & 0xFF;
        if (first < 0xC0) {
            return first & STRING_6_MAX;
        }
        return first == STRING_32
                ? getInt(memory, element + 1)
                : (first & 0xF) << 8 | (getByte(memory, element + 1) & 0xFF);
    }

    /** The length of the longest element, with integers as text. */
    public static int longest(MemorySegment memory, long listpack) {
        int longest = 0;
        for (long at = first(listpack); !isEnd(memory, at); at = next(memory, at)) {
            int length = isInteger(memory, at) ? Long.toString(integer(memory, at)).length() : stringLength(memory, at);
            longest = Math.max(longest, length);
        }
        return longest;
    }

    // -- searching

    /**
     * The first element that equals a string; -1 if there is none.
     *
     * @param from the element where the search begins, or the end
     * @param step the number of elements in one entry; the search compares only the first element of each entry
     */
    public static long find(MemorySegment memory, long from, int step, MemorySegment bytes, long offset, int length) {
        return IntegerText.is(bytes, offset, length)
                ? findInteger(memory, from, step, IntegerText.parse(bytes, offset, length))
                : findString(memory, from, step, bytes, offset, length);
    }

    private static long findInteger(MemorySegment memory, long from, int step, long value) {
        for (long at = from; !isEnd(memory, at); at = skip(memory, at, step)) {
            if (isInteger(memory, at) && integer(memory, at) == value) {
                return at;
            }
        }
        return -1;
    }

    private static long findString(MemorySegment memory, long from, int step, MemorySegment bytes, long offset, int length) {
        // The names in a collection often have the same length and beginning. So their last four bytes are compared first.
        int tail = length < Integer.BYTES ? 0 : getInt(bytes, offset + length - Integer.BYTES);
        long at = from;
        for (int first; (first = getByte(memory, at) & 0xFF) != END; at = skip(memory, at, step)) {
            boolean possible = isShortString(first)
                    ? first - STRING_6 == length && (length < Integer.BYTES || getInt(memory, at + 1 + length - Integer.BYTES) == tail)
                    : !isInteger(memory, at);
            if (possible && isEqualString(memory, at, bytes, offset, length)) {
                return at;
            }
        }
        return -1;
    }

    private static boolean isEqualString(MemorySegment memory, long element, MemorySegment bytes, long offset, int length) {
        return stringLength(memory, element) == length
                && Layouts.equal(memory, stringOffset(memory, element), bytes, offset, length);
    }

    /** Whether an element is equal to a string. */
    public static boolean isEqual(MemorySegment memory, long element, MemorySegment bytes, long offset, int length) {
        return isInteger(memory, element)
                ? IntegerText.is(bytes, offset, length) && IntegerText.parse(bytes, offset, length) == integer(memory, element)
                : isEqualString(memory, element, bytes, offset, length);
    }

    /** The element {@code count} places after another one. The listpack must have this element; the end counts as an element. */
    public static long skip(MemorySegment memory, long element, int count) {
        if (count == 2) {
            // An entry of a hash or a sorted set. A loop costs more than its two rounds.
            return next(memory, next(memory, element));
        }
        long at = element;
        for (int i = 0; i < count; i++) {
            at = next(memory, at);
        }
        return at;
    }

    /**
     * The offsets of the entries of a listpack, as numbers that a caller can sort. The listpack begins at offset 0.
     *
     * @param step the number of elements of each entry
     */
    public static MemorySegment places(MemorySegment listpack, long entries, int step, Arena arena) {
        MemorySegment places = arena.allocate(ValueLayout.JAVA_LONG, Math.max(1, entries));
        long at = first(0);
        for (long i = 0; i < entries; i++) {
            places.setAtIndex(ValueLayout.JAVA_LONG, i, at);
            at = skip(listpack, at, step);
        }
        return places;
    }

    // -- writing one element

    /** The number of bytes that a string takes as an element. The string may be the text of an integer. */
    public static long elementBytes(MemorySegment bytes, long offset, int length) {
        if (IntegerText.is(bytes, offset, length)) {
            return elementBytes(IntegerText.parse(bytes, offset, length));
        }
        return stringBytes(length);
    }

    /** The number of bytes that an element takes if it is stored as a string of this length. */
    static long stringBytes(long length) {
        long data = length + (length <= STRING_6_MAX ? 1L : length <= STRING_12_MAX ? 2 : 5);
        return data + lengthBytes(data);
    }

    /** The number of bytes that an integer takes as an element. */
    public static long elementBytes(long value) {
        if (value >= 0 && value <= INTEGER_7_MAX) {
            return 2;
        }
        if (value >= -INTEGER_13_LIMIT && value < INTEGER_13_LIMIT) {
            return 3;
        }
        if (value == (short) value) {
            return 4;
        }
        if (value >= -INTEGER_24_LIMIT && value < INTEGER_24_LIMIT) {
            return 5;
        }
        return value == (int) value ? 6 : 10;
    }

    /**
     * Writes a string as an element. If it is the text of an integer, it is stored as an integer. Returns the offset after the
     * element.
     */
    public static long write(MemorySegment bytes, long offset, int length, MemorySegment memory, long element) {
        if (IntegerText.is(bytes, offset, length)) {
            return write(IntegerText.parse(bytes, offset, length), memory, element);
        }
        long data = beginString(length, memory, element);
        Segments.copy(bytes, offset, memory, data, length);
        return endString(memory, element, data + length);
    }

    /** Writes the bytes before the data of a string element. Returns where the data begins. */
    static long beginString(int length, MemorySegment memory, long element) {
        if (length <= STRING_6_MAX) {
            setByte(memory, element, (byte) (STRING_6 | length));
            return element + 1;
        }
        if (length <= STRING_12_MAX) {
            setByte(memory, element, (byte) (0xE0 | length >>> 8));
            setByte(memory, element + 1, (byte) length);
            return element + 2;
        }
        setByte(memory, element, (byte) STRING_32);
        setInt(memory, element + 1, length);
        return element + 5;
    }

    /** Writes the bytes after the data of a string element, which ends at {@code end}. Returns the offset after the element. */
    static long endString(MemorySegment memory, long element, long end) {
        return writeLength(end - element, memory, end);
    }

    /** Writes an integer as an element. Returns the offset after the element. */
    public static long write(long value, MemorySegment memory, long element) {
        int data = (int) elementBytes(value) - 1;
        switch (data) {
            case 1 -> setByte(memory, element, (byte) value);
            case 2 -> {
                setByte(memory, element, (byte) (0xC0 | (value >> 8 & 0x1F)));
                setByte(memory, element + 1, (byte) value);
            }
            case 3 -> {
                setByte(memory, element, (byte) INTEGER_16);
                setShort(memory, element + 1, (short) value);
            }
            case 4 -> {
                setByte(memory, element, (byte) INTEGER_24);
                setShort(memory, element + 1, (short) value);
                setByte(memory, element + 3, (byte) (value >> 16));
            }
            case 5 -> {
                setByte(memory, element, (byte) INTEGER_32);
                setInt(memory, element + 1, (int) value);
            }
            default -> {
                setByte(memory, element, (byte) INTEGER_64);
                setLong(memory, element + 1, value);
            }
        }
        return writeLength(data, memory, element + data);
    }

    private static long writeLength(long dataBytes, MemorySegment memory, long at) {
        int groups = lengthBytes(dataBytes);
        for (int i = 0; i < groups; i++) {
            int group = (int) (dataBytes >>> (7 * (groups - 1 - i))) & 0x7F;
            setByte(memory, at + i, (byte) (i == 0 ? group : group | 0x80));
        }
        return at + groups;
    }

    // -- checking

    /** Whether {@code length} bytes are a listpack without elements. */
    public static boolean isEmpty(MemorySegment memory, long listpack, long length) {
        return length == EMPTY_BYTES && bytes(memory, listpack) == EMPTY_BYTES;
    }

    /**
     * Whether {@code length} bytes are exactly one valid listpack. Every element must lie inside, the lengths must agree in both
     * directions, and the number of elements must be right.
     */
    public static boolean isValid(MemorySegment memory, long listpack, long length) {
        if (length < EMPTY_BYTES || bytes(memory, listpack) != length) {
            return false;
        }
        long end = listpack + length - 1;
        long count = 0;
        long at = first(listpack);
        while (at < end) {
            long next = checkedNext(memory, at, end);
            if (next < 0) {
                return false;
            }
            at = next;
            count++;
        }
        int told = getShort(memory, listpack + COUNT_OFFSET) & 0xFFFF;
        return isEnd(memory, end) && (told == UNKNOWN_COUNT || told == count);
    }

    /** The offset after an element if the whole element lies before {@code end}; otherwise -1. */
    static long checkedNext(MemorySegment memory, long element, long end) {
        int first = getByte(memory, element) & 0xFF;
        int size = SIZES[first];
        if (size != 0) {
            return end - element >= size && getByte(memory, element + size - 1) == size - 1 ? element + size : -1;
        }
        int encoding = first == STRING_32 ? 5 : 2;
        if (first > INTEGER_64 || end - element < encoding) {
            return -1;
        }
        long bytes = dataBytes(memory, element);
        int groups = lengthBytes(bytes);
        if (end - element < bytes + groups) {
            return -1;
        }
        long told = 0;
        for (int i = 0; i < groups; i++) {
            int group = getByte(memory, element + bytes + i);
            if (group < 0 != i > 0) {
                return -1;
            }
            told = told << 7 | (group & 0x7F);
        }
        return told == bytes ? element + bytes + groups : -1;
    }
}
