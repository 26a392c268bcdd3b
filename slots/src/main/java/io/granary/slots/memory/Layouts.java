package io.granary.slots.memory;

import static io.granary.resp.Segments.getByte;
import static io.granary.resp.Segments.getLong;
import static io.granary.resp.Segments.setByte;
import static io.granary.resp.Segments.setLong;

import io.granary.resp.Segments;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/**
 * The format of numbers in native memory (little-endian, at any address), and fast methods to copy and compare short sequences of
 * bytes.
 */
public final class Layouts {
    public static final ValueLayout.OfByte BYTE = ValueLayout.JAVA_BYTE;
    public static final ValueLayout.OfShort SHORT = ValueLayout.JAVA_SHORT_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);
    public static final ValueLayout.OfInt INT = ValueLayout.JAVA_INT_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);
    public static final ValueLayout.OfLong LONG = ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);
    public static final ValueLayout.OfFloat FLOAT = ValueLayout.JAVA_FLOAT_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);

    /** Up to this number of bytes, a loop over longs is faster than a bulk copy. */
    private static final int SHORT_COPY = 128;

    private Layouts() {}

    /** Copies an array to native memory. The garbage collector frees the copy when it is no longer used. */
    public static MemorySegment nativeCopy(byte[] bytes) {
        MemorySegment copy = Arena.ofAuto().allocate(Math.max(1, bytes.length));
        MemorySegment.copy(bytes, 0, copy, BYTE, 0, bytes.length);
        return copy;
    }

    /** Copies bytes to the Java heap. */
    public static byte[] toArray(MemorySegment bytes, long offset, int length) {
        byte[] copy = new byte[length];
        MemorySegment.copy(bytes, BYTE, offset, copy, 0, length);
        return copy;
    }

    /** Bytes as text with one character for each byte. */
    public static String text(MemorySegment bytes, long offset, int length) {
        return new String(toArray(bytes, offset, length), StandardCharsets.ISO_8859_1);
    }

    /** The eight bytes at an offset. Zeros stand for those after the end of the segment. */
    public static long word(MemorySegment bytes, long offset) {
        return bytes.byteSize() - offset >= Long.BYTES ? getLong(bytes, offset) : lastWord(bytes, offset);
    }

    private static long lastWord(MemorySegment bytes, long offset) {
        long word = 0;
        for (long at = bytes.byteSize() - 1; at >= offset; at--) {
            word = word << Byte.SIZE | (getByte(bytes, at) & 0xFF);
        }
        return word;
    }

    public static boolean equal(MemorySegment one, long oneOffset, MemorySegment other, long otherOffset, int length) {
        if (length < 8) {
            return ((word(one, oneOffset) ^ word(other, otherOffset)) & ~(-1L << (Byte.SIZE * length))) == 0;
        }
        int last = length - 8;
        for (int i = 0; i < last; i += 8) {
            if (getLong(one, oneOffset + i) != getLong(other, otherOffset + i)) {
                return false;
            }
        }
        return getLong(one, oneOffset + last) == getLong(other, otherOffset + last);
    }

    /** Compares bytes as memcmp does, and then the lengths. The result is negative if the first bytes are lower. */
    public static int compare(
            MemorySegment one, long oneOffset, int oneLength, MemorySegment other, long otherOffset, int otherLength) {
        int common = Math.min(oneLength, otherLength);
        int i = 0;
        for (; i <= common - 8; i += 8) {
            long a = getLong(one, oneOffset + i);
            long b = getLong(other, otherOffset + i);
            if (a != b) {
                return Long.compareUnsigned(Long.reverseBytes(a), Long.reverseBytes(b));
            }
        }
        long rest = ~(-1L << (Byte.SIZE * (common - i)));
        long a = word(one, oneOffset + i) & rest;
        long b = word(other, otherOffset + i) & rest;
        return a != b ? Long.compareUnsigned(Long.reverseBytes(a), Long.reverseBytes(b)) : Integer.compare(oneLength, otherLength);
    }

    /** Copies bytes. The source and the target must not overlap. */
    public static void copy(MemorySegment from, long fromOffset, MemorySegment to, long toOffset, long length) {
        if (length > SHORT_COPY) {
            Segments.copy(from, fromOffset, to, toOffset, length);
        } else if (length >= 8) {
            int last = (int) length - 8;
            for (int i = 0; i < last; i += 8) {
                setLong(to, toOffset + i, getLong(from, fromOffset + i));
            }
            setLong(to, toOffset + last, getLong(from, fromOffset + last));
        } else {
            for (int i = 0; i < length; i++) {
                setByte(to, toOffset + i, getByte(from, fromOffset + i));
            }
        }
    }
}
