package io.granary.slots.tree;

import static io.granary.resp.Segments.getByte;
import static io.granary.resp.Segments.getInt;
import static io.granary.resp.Segments.getLong;
import static io.granary.resp.Segments.getShort;
import static io.granary.resp.Segments.setByte;
import static io.granary.resp.Segments.setShort;

import java.lang.foreign.MemorySegment;

/**
 * The format of an entry of a {@link KeyedTree} in its leaf. Each number takes only as many bytes as it needs, because every
 * pending entry of a consumer group is such an entry.
 *
 * <pre>
 * sizes 2 | first 0 to 4 | second 0 to 4 | ms 0 to 8 | sequence 0 to 8 | length 0, 1 or 4 | bytes
 *
 * sizes: bytes of first (bits 0 to 2), second (3 to 5), ms (6 to 9), sequence (10 to 13); which length (14 and 15)
 * </pre>
 *
 * <p>Reading a number also reads some bytes after it. So a leaf has {@link #SLACK_BYTES} spare bytes after its last entry.
 */
final class KeyedEntry {
    static final int SLACK_BYTES = Long.BYTES;

    private static final int SIZES_BYTES = 2;
    private static final int SECOND_SHIFT = 3;
    private static final int MS_SHIFT = 6;
    private static final int SEQUENCE_SHIFT = 10;
    private static final int LENGTH_SHIFT = 14;
    private static final int SHORT_LENGTH_MAX = 255;

    private KeyedEntry() {}

    // -- lengths from the field {@code sizes}

    static int sizes(MemorySegment memory, long entry) {
        return getShort(memory, entry) & 0xFFFF;
    }

    static int sizesOf(int first, int second, long ms, long sequence, int length) {
        int lengthForm = length == 0 ? 0 : length <= SHORT_LENGTH_MAX ? 1 : 2;
        return bytesOf(first & 0xFFFFFFFFL) | bytesOf(second & 0xFFFFFFFFL) << SECOND_SHIFT | bytesOf(ms) << MS_SHIFT
                | bytesOf(sequence) << SEQUENCE_SHIFT | lengthForm << LENGTH_SHIFT;
    }

    /** The number of bytes that an unsigned number needs. */
    private static int bytesOf(long number) {
        return Long.BYTES - (Long.numberOfLeadingZeros(number) >>> 3);
    }

    private static int firstBytes(int sizes) {
        return sizes & 7;
    }

    private static int secondBytes(int sizes) {
        return sizes >>> SECOND_SHIFT & 7;
    }

    private static int msBytes(int sizes) {
        return sizes >>> MS_SHIFT & 15;
    }

    private static int sequenceBytes(int sizes) {
        return sizes >>> SEQUENCE_SHIFT & 15;
    }

    private static int secondAt(int sizes) {
        return SIZES_BYTES + firstBytes(sizes);
    }

    private static int msAt(int sizes) {
        return secondAt(sizes) + secondBytes(sizes);
    }

    private static int sequenceAt(int sizes) {
        return msAt(sizes) + msBytes(sizes);
    }

    private static int lengthAt(int sizes) {
        return sequenceAt(sizes) + sequenceBytes(sizes);
    }

    /** Where the entry's bytes begin, counted from the beginning of the entry. */
    static int bytesAt(int sizes) {
        int form = sizes >>> LENGTH_SHIFT;
        return lengthAt(sizes) + (form == 2 ? Integer.BYTES : form);
    }

    // -- numbers

    private static long number(MemorySegment memory, long at, int bytes) {
        return bytes == 0 ? 0 : getLong(memory, at) & -1L >>> (Long.SIZE - bytes * Byte.SIZE);
    }

    static int first(MemorySegment memory, long entry, int sizes) {
        return (int) number(memory, entry + SIZES_BYTES, firstBytes(sizes));
    }

    static int second(MemorySegment memory, long entry, int sizes) {
        return (int) number(memory, entry + secondAt(sizes), secondBytes(sizes));
    }

    static long ms(MemorySegment memory, long entry, int sizes) {
        return number(memory, entry + msAt(sizes), msBytes(sizes));
    }

    static long sequence(MemorySegment memory, long entry, int sizes) {
        return number(memory, entry + sequenceAt(sizes), sequenceBytes(sizes));
    }

    static int length(MemorySegment memory, long entry, int sizes) {
        return switch (sizes >>> LENGTH_SHIFT) {
            case 0 -> 0;
            case 1 -> getByte(memory, entry + lengthAt(sizes)) & 0xFF;
            default -> getInt(memory, entry + lengthAt(sizes));
        };
    }

    /** The size of the whole entry. */
    static int size(MemorySegment memory, long entry) {
        int sizes = sizes(memory, entry);
        return bytesAt(sizes) + length(memory, entry, sizes);
    }

    /** Writes an entry without its bytes, and leaves room for them. */
    static void write(
            MemorySegment memory, long entry, int sizes, int first, int second, long ms, long sequence, int length) {
        setShort(memory, entry, (short) sizes);
        long at = write(memory, entry + SIZES_BYTES, first, firstBytes(sizes));
        at = write(memory, at, second, secondBytes(sizes));
        at = write(memory, at, ms, msBytes(sizes));
        at = write(memory, at, sequence, sequenceBytes(sizes));
        write(memory, at, length, bytesAt(sizes) - lengthAt(sizes));
    }

    private static long write(MemorySegment memory, long at, long number, int bytes) {
        for (int i = 0; i < bytes; i++) {
            setByte(memory, at + i, (byte) (number >>> (i * Byte.SIZE)));
        }
        return at + bytes;
    }
}
