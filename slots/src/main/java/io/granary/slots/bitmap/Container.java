package io.granary.slots.bitmap;

import static io.granary.resp.Segments.getByte;
import static io.granary.resp.Segments.getShort;
import static io.granary.resp.Segments.setByte;
import static io.granary.resp.Segments.setShort;

import io.granary.resp.Segments;
import java.lang.foreign.MemorySegment;

/**
 * 65,536 neighbouring bits of a compressed bitmap, in the form that needs the least memory. One instance reads one container after
 * another. A bit is named by its number within the container.
 *
 * <pre>
 * array  1 | the numbers of the bits that are 1: 2 each, ascending
 * runs   2 | for each run of bits that are 1: its first bit 2, its length - 1 2
 * all    3 | the number of bits that are 1, - 1: 2 | all bits, as in a string: 8192
 * </pre>
 */
final class Container {
    /** The number of bits. */
    static final int BITS = 1 << 16;

    /** The bytes of a string with as many bits. */
    static final int BYTES = BITS / Byte.SIZE;

    static final int BYTES_MAX = 1 + Short.BYTES + BYTES;

    /** A container with more bits that are 1 is no array. */
    static final int ARRAY_MAX = 4096;

    static final byte ARRAY = 1;
    static final byte RUNS = 2;
    static final byte ALL = 3;

    static final int RUN_BYTES = 2 * Short.BYTES;

    private static final int NUMBER = 0xFFFF;

    private MemorySegment memory = MemorySegment.NULL;
    /** The address behind the first byte. */
    private long start;
    private byte form = ARRAY;
    /** The number of bits in an array, or of runs. */
    private int entries;

    /** Selects a container, which must be valid. Returns this object. */
    Container at(MemorySegment of, long offset, int length) {
        memory = of;
        start = offset + 1;
        form = getByte(of, offset);
        entries = (length - 1) / (form == ARRAY ? Short.BYTES : RUN_BYTES);
        return this;
    }

    /** Selects a container in which all bits are 0. Returns this object. */
    Container empty() {
        form = ARRAY;
        entries = 0;
        return this;
    }

    /** Whether the bytes of a peer are a container. */
    static boolean isValid(MemorySegment memory, long offset, int length) {
        if (length == 0) {
            return false;
        }
        Container container = new Container().at(memory, offset, length);
        return switch (container.form) {
            case ARRAY -> length == 1 + container.entries * Short.BYTES && container.entries <= ARRAY_MAX && container.isAscending();
            case RUNS -> length == 1 + container.entries * RUN_BYTES && length > 1 && length <= BYTES && container.areRunsApart();
            case ALL -> length == BYTES_MAX && container.ones() > ARRAY_MAX
                    && container.ones() == container.all().count(0, BITS - 1);
            default -> false;
        };
    }

    private boolean isAscending() {
        for (int i = 1; i < entries; i++) {
            if (number(i) <= number(i - 1)) {
                return false;
            }
        }
        return true;
    }

    private boolean areRunsApart() {
        for (int i = 0; i < entries; i++) {
            if (runEnd(i) >= BITS || (i > 0 && first(i) <= runEnd(i - 1) + 1)) {
                return false;
            }
        }
        return true;
    }

    private int number(int index) {
        return getShort(memory, start + (long) index * Short.BYTES) & NUMBER;
    }

    /** The bit of an entry of an array, or the first bit of a run. */
    private int first(int entry) {
        return number(form == ARRAY ? entry : 2 * entry);
    }

    /** The last bit of a run. */
    private int runEnd(int run) {
        return number(2 * run) + number(2 * run + 1);
    }

    /** Whether all bits are stored, so that they can be changed where they lie. */
    boolean storesAll() {
        return form == ALL;
    }

    /** Whether the container is an array, which may be empty. */
    boolean isArray() {
        return form == ARRAY;
    }

    boolean hasRuns() {
        return form == RUNS;
    }

    /** The bytes of the entries of an array, or of the runs. */
    int entryBytes() {
        return entries * (form == ARRAY ? Short.BYTES : RUN_BYTES);
    }

    /** Copies these bytes. */
    void copyEntries(MemorySegment to, long offset) {
        Segments.copy(memory, start, to, offset, entryBytes());
    }

    /** The stored bits of a container that {@link #storesAll}. */
    private BitString all() {
        return new BitString(memory, start + Short.BYTES, BYTES);
    }

    /** The number of bits that are 1. */
    int ones() {
        return switch (form) {
            case ARRAY -> entries;
            case RUNS -> {
                int sum = 0;
                for (int i = 0; i < entries; i++) {
                    sum += number(2 * i + 1) + 1;
                }
                yield sum;
            }
            default -> number(0) + 1;
        };
    }

    /** The number of bits from {@code first} to {@code last} that are 1. */
    int ones(int first, int last) {
        if (first == 0 && last == BITS - 1) {
            return ones();
        }
        return switch (form) {
            case ARRAY -> entryFrom(last + 1) - entryFrom(first);
            case RUNS -> {
                int sum = 0;
                for (int i = entryFrom(first); i < entries && first(i) <= last; i++) {
                    sum += Math.min(last, runEnd(i)) - Math.max(first, first(i)) + 1;
                }
                yield sum;
            }
            default -> (int) all().count(first, last);
        };
    }

    /** The first entry of an array that is {@code bit} or more, or the first run that ends there or behind it. */
    private int entryFrom(int bit) {
        int low = 0;
        int high = entries;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if ((form == ARRAY ? number(middle) : runEnd(middle)) < bit) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** The last bit that is 1. There must be one. */
    int last() {
        if (form != ALL) {
            return form == ARRAY ? number(entries - 1) : runEnd(entries - 1);
        }
        int last = BITS - 1;
        while (!all().get(last)) {
            last--;
        }
        return last;
    }

    boolean get(int bit) {
        if (form == ALL) {
            return all().get(bit);
        }
        int entry = entryFrom(bit);
        return entry < entries && first(entry) <= bit;
    }

    /** The first bit from {@code first} on that has the value {@code on}, or -1. */
    int find(boolean on, int first) {
        if (form == ALL) {
            return (int) all().find(on, first, BITS - 1);
        }
        int entry = entryFrom(first);
        if (on) {
            return entry == entries ? -1 : Math.max(first, first(entry));
        }
        int clear = first;
        if (form == RUNS) {
            clear = entry < entries && first(entry) <= first ? runEnd(entry) + 1 : first;
        } else {
            while (entry < entries && number(entry) == clear) {
                entry++;
                clear++;
            }
        }
        return clear < BITS ? clear : -1;
    }

    /** The 64 bits from {@code first} on. Bits behind the container are 0. */
    long word(int first) {
        if (form == ALL) {
            return all().word(first);
        }
        long word = 0;
        for (int i = entryFrom(first); i < entries; i++) {
            int from = Math.max(first, first(i)) - first;
            if (from >= Long.SIZE) {
                break;
            }
            int to = form == ARRAY ? from : Math.min(Long.SIZE - 1, runEnd(i) - first);
            word |= -1L >>> from & -1L << (Long.SIZE - 1 - to);
        }
        return word;
    }

    /** The bits as those of a string. {@code room} has {@link #BYTES} bytes, which the result may use. */
    BitString expanded(MemorySegment room) {
        if (form == ALL) {
            return all();
        }
        BitString bits = new BitString(room, 0, BYTES);
        room.asSlice(0, BYTES).fill((byte) 0);
        for (int i = 0; i < entries; i++) {
            bits.fill(first(i), form == ARRAY ? first(i) : runEnd(i));
        }
        return bits;
    }

    /** Writes some bits of a container that {@link #storesAll}. {@code ones} is the number of bits that are 1 afterwards. */
    void overwrite(int first, int width, long value, int ones) {
        all().write(first, width, value);
        setShort(memory, start, (short) (ones - 1));
    }

    /** Copies an array, but with the other value for one bit. Returns the number of bytes. */
    int copyArray(int changed, MemorySegment to, long offset) {
        int entry = entryFrom(changed);
        boolean removed = entry < entries && number(entry) == changed;
        long before = (long) entry * Short.BYTES;
        long behind = (long) (entries - entry - (removed ? 1 : 0)) * Short.BYTES;
        setByte(to, offset, ARRAY);
        Segments.copy(memory, start, to, offset + 1, before);
        long at = offset + 1 + before;
        if (!removed) {
            setShort(to, at, (short) changed);
            at += Short.BYTES;
        }
        Segments.copy(memory, start + before + (removed ? Short.BYTES : 0), to, at, behind);
        return (int) (at + behind - offset);
    }
}
