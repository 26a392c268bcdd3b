package io.granary.slots.command;

import static io.granary.resp.Segments.getByte;
import static io.granary.resp.Segments.getLong;

import io.granary.resp.Request;
import io.granary.slots.memory.Layouts;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Finds the command for a name in a request. The case of the name does not matter, and no String is created.
 *
 * <p>A name is converted to upper case eight bytes at a time. Its first eight and its last eight bytes make the hash. They
 * overlap if the name has fewer than sixteen bytes; a name with at most eight bytes has no second part. Together with the length
 * they are enough to compare nearly all names. Only longer names need a comparison of the bytes between them. At most a quarter
 * of the table is in use, so nearly every look-up needs one probe.
 */
final class NameIndex<C> {
    private static final long ONES = 0x0101010101010101L;
    private static final long HIGH_BITS = 0x80 * ONES;

    private final int shift;
    private final Entry<C>[] entries;

    /** One object, so that a look-up reads few cache lines. */
    private record Entry<C>(long head, long tail, int length, String name, Command<C> command) {}

    NameIndex(List<String> words, List<Command<C>> rows) {
        int capacity = Integer.highestOneBit(Math.max(2, words.size() * 4 - 1)) * 2;
        shift = Long.SIZE - Integer.numberOfTrailingZeros(capacity);
        entries = table(capacity);
        for (int i = 0; i < rows.size(); i++) {
            add(words.get(i).getBytes(StandardCharsets.ISO_8859_1), rows.get(i));
        }
    }

    @SuppressWarnings("unchecked")
    private static <C> Entry<C>[] table(int capacity) {
        return (Entry<C>[]) new Entry<?>[capacity];
    }

    private void add(byte[] name, Command<C> command) {
        byte[] folded = new byte[name.length];
        for (int i = 0; i < name.length; i++) {
            folded[i] = (byte) fold(name[i] & 0xff);
        }
        MemorySegment segment = MemorySegment.ofArray(folded);
        long head = head(segment, 0, folded.length);
        long tail = tail(segment, 0, folded.length);
        int at = slot(head, tail);
        while (entries[at] != null) {
            at = (at + 1) & (entries.length - 1);
        }
        entries[at] = new Entry<>(head, tail, folded.length, new String(folded, StandardCharsets.ISO_8859_1), command);
    }

    /** The command that argument {@code i} names; null if there is none. */
    Command<C> find(Request request, int i) {
        int length = request.length(i);
        MemorySegment bytes = request.bytes();
        long offset = request.offset(i);
        long head = head(bytes, offset, length);
        long tail = tail(bytes, offset, length);
        int at = slot(head, tail);
        while (entries[at] != null) {
            Entry<C> entry = entries[at];
            if (entry.head() == head && entry.tail() == tail && entry.length() == length && same(entry.name(), bytes, offset, length)) {
                return entry.command();
            }
            at = (at + 1) & (entries.length - 1);
        }
        return null;
    }

    /** The command of this name; null if there is none. */
    Command<C> find(String name) {
        byte[] bytes = name.getBytes(StandardCharsets.ISO_8859_1);
        Request request = new Request();
        request.begin(MemorySegment.ofArray(bytes));
        request.add(0, bytes.length);
        return find(request, 0);
    }

    private int slot(long head, long tail) {
        return (int) ((head ^ Long.rotateLeft(tail, 29)) * 0x9E3779B97F4A7C15L >>> shift);
    }

    /** Whether two names of this length have the same bytes between the first eight and the last eight. */
    private static boolean same(String name, MemorySegment bytes, long offset, int length) {
        for (int i = Long.BYTES; i < length - Long.BYTES; i++) {
            if (name.charAt(i) != fold(getByte(bytes, offset + i) & 0xff)) {
                return false;
            }
        }
        return true;
    }

    private static long head(MemorySegment bytes, long offset, int length) {
        return fold(Layouts.word(bytes, offset) & (length < Long.BYTES ? ~(-1L << Byte.SIZE * length) : -1L));
    }

    private static long tail(MemorySegment bytes, long offset, int length) {
        return length <= Long.BYTES ? 0 : fold(getLong(bytes, offset + length - Long.BYTES));
    }

    /**
     * Converts eight bytes to upper case. A constant is added to the low seven bits of each byte. The sum sets the eighth bit if
     * the byte is at least {@code 'a'}, and with another constant if it is more than {@code 'z'}. If only the first is true and
     * the byte is ASCII, 0x20 is subtracted.
     */
    private static long fold(long word) {
        long low = word & ~HIGH_BITS;
        long fromA = low + (0x80 - 'a') * ONES;
        long aboveZ = low + (0x80 - 'z' - 1) * ONES;
        long lowerCase = fromA & ~aboveZ & ~word & HIGH_BITS;
        return word ^ lowerCase >>> 2;
    }

    private static int fold(int b) {
        return b >= 'a' && b <= 'z' ? b - ('a' - 'A') : b;
    }
}
