package io.granary.modules.search.storage;

import static io.granary.slots.memory.Layouts.BYTE;
import static io.granary.slots.memory.Layouts.INT;
import static io.granary.slots.memory.Layouts.LONG;

import io.granary.slots.memory.Layouts;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;

/**
 * Names outside the heap, such as words or tags. They have the numbers 0, 1, 2 and so on. The number of a removed name is used again.
 * Beside each name is room for data of the caller, which begins with zeros.
 *
 * <pre>
 * entry of a number   address of the cell 8, or for a free one: next free number * 2 + 1, or -1 for the last one
 * cell of a name      data of the caller | hash 4 | length 4 | bytes
 * </pre>
 */
public final class Dictionary {

    private static final int FIRST_PLACES = 16;

    /** A table with so many places is divided instead of growing further. */
    private static final int PLACES_OF_ONE_TABLE = 1 << 13;
    private static final int TABLES = 256;
    private static final int PLACES_OF_A_PART = 64;

    private static final int NONE = -1;

    private final IndexMemory memory;
    private final MemorySegment segment;
    private final int dataBytes;
    private final Column cells;
    private int end;
    private int size;
    private int firstFree = NONE;
    /** One table, or {@link #TABLES} by the highest bits of the hash. So the growth of a large dictionary is spread over many additions. */
    private Table[] tables;

    public Dictionary(IndexMemory memory, int dataBytes) {
        this.memory = memory;
        this.dataBytes = dataBytes;
        segment = memory.segment();
        cells = new Column(memory, Long.BYTES);
        tables = new Table[] {new Table(FIRST_PLACES)};
    }

    /** The number of names. */
    public int size() {
        return size;
    }

    /** The number after the highest one. */
    public int end() {
        return end;
    }

    /** Whether a number before {@link #end} has a name. */
    public boolean has(int number) {
        return (segment.get(LONG, cells.at(number)) & 1) == 0;
    }

    public MemorySegment segment() {
        return segment;
    }

    /** The number of a name, or -1 if it is unknown. */
    public int find(String name) {
        byte[] bytes = name.getBytes(StandardCharsets.ISO_8859_1);
        int hash = hash(bytes);
        return segment.get(INT, table(hash).place(bytes, hash)) - 1;
    }

    /**
     * Loads what {@link #find} needs for some names into the processor's cache: see {@link io.granary.slots.keyspace.RecordPrefetch}.
     *
     * @param data gets the probable address of the caller's data of each name, or 0
     */
    public void touch(String[] names, int count, long[] data) {
        for (int i = 0; i < count; i++) {
            int hash = hash(names[i].getBytes(StandardCharsets.ISO_8859_1));
            data[i] = table(hash).firstPlace(hash);
        }
        for (int i = 0; i < count; i++) {
            data[i] = segment.get(INT, data[i]) - 1L;
        }
        for (int i = 0; i < count; i++) {
            data[i] = data[i] < 0 ? 0 : data((int) data[i]);
        }
    }

    /** The number of a name, which is added if it is unknown. */
    public int findOrAdd(String name) {
        byte[] bytes = name.getBytes(StandardCharsets.ISO_8859_1);
        int hash = hash(bytes);
        long place = table(hash).place(bytes, hash);
        int found = segment.get(INT, place);
        if (found != 0) {
            return found - 1;
        }
        if (table(hash).isFull()) {
            makeRoom(table(hash));
            place = table(hash).place(bytes, hash);
        }
        int number = firstFree == NONE ? end : firstFree;
        long entry = cells.make(number);
        long cell = memory.allocate(cellBytes(bytes.length));
        if (number == end) {
            end++;
        } else {
            firstFree = (int) (segment.get(LONG, entry) >> 1);
        }
        segment.set(INT, cell + dataBytes, hash);
        segment.set(INT, cell + dataBytes + Integer.BYTES, bytes.length);
        MemorySegment.copy(bytes, 0, segment, BYTE, cell + dataBytes + 2L * Integer.BYTES, bytes.length);
        segment.set(LONG, entry, cell);
        segment.set(INT, place, number + 1);
        table(hash).used++;
        size++;
        return number;
    }

    private long cellBytes(int length) {
        return dataBytes + 2L * Integer.BYTES + length;
    }

    /** Removes a name, and frees the data of the caller. */
    public void remove(int number) {
        long cell = data(number);
        table(hash(number)).remove(number);
        memory.free(cell, cellBytes(length(number)));
        segment.set(LONG, cells.at(number), firstFree * 2L + 1);
        firstFree = number;
        size--;
    }

    /** The address of the caller's data of a name. It does not change. */
    public long data(int number) {
        return segment.get(LONG, cells.at(number));
    }

    public int length(int number) {
        return segment.get(INT, data(number) + dataBytes + Integer.BYTES);
    }

    /** The address of the first byte of a name. */
    public long offset(int number) {
        return data(number) + dataBytes + 2L * Integer.BYTES;
    }

    public String name(int number) {
        return Layouts.text(segment, offset(number), length(number));
    }

    /** Sorts numbers by the bytes of their names, which stay outside the heap. */
    public void sort(int[] numbers) {
        mergeSort(numbers.clone(), numbers, 0, numbers.length);
    }

    /** Sorts a range of the target. The source begins with the same numbers in this range. */
    private void mergeSort(int[] source, int[] target, int from, int end) {
        if (end - from < 2) {
            return;
        }
        int middle = (from + end) >>> 1;
        mergeSort(/* source= */ target, /* target= */ source, from, middle);
        mergeSort(/* source= */ target, /* target= */ source, middle, end);
        int one = from;
        int other = middle;
        for (int at = from; at < end; at++) {
            target[at] = other == end || (one < middle && isBefore(source[one], source[other])) ? source[one++] : source[other++];
        }
    }

    private boolean isBefore(int one, int other) {
        return Layouts.compare(segment, offset(one), length(one), segment, offset(other), length(other)) < 0;
    }

    private static int hash(byte[] bytes) {
        int hash = 0x811C9DC5;
        for (byte each : bytes) {
            hash = (hash ^ each) * 0x01000193;
        }
        return hash ^ hash >>> 15;
    }

    /** The hash of the name with this number. */
    private int hash(int number) {
        return segment.get(INT, data(number) + dataBytes);
    }

    private Table table(int hash) {
        return tables.length == 1 ? tables[0] : tables[hash >>> (Integer.SIZE - Byte.SIZE)];
    }

    private boolean equal(int number, byte[] bytes, int hash) {
        long header = data(number) + dataBytes;
        if (segment.get(INT, header) != hash || segment.get(INT, header + Integer.BYTES) != bytes.length) {
            return false;
        }
        return Layouts.equal(segment, header + 2L * Integer.BYTES, MemorySegment.ofArray(bytes), 0, bytes.length);
    }

    private void makeRoom(Table full) {
        if (tables.length > 1 || full.count < PLACES_OF_ONE_TABLE) {
            full.grow();
            return;
        }
        Table[] parts = new Table[TABLES];
        for (int i = 0; i < parts.length; i++) {
            parts[i] = new Table(PLACES_OF_A_PART);
        }
        for (int number = 0; number < end; number++) {
            if (!has(number)) {
                continue;
            }
            int hash = hash(number);
            Table part = parts[hash >>> (Integer.SIZE - Byte.SIZE)];
            if (part.isFull()) {
                part.grow();
            }
            part.add(number, hash);
        }
        full.free();
        tables = parts;
    }

    /** Numbers + 1 by hash; 0 is a free place. At most two thirds of the places are used. */
    private final class Table {

        private long places;
        private int count;
        private int used;

        Table(int count) {
            this.count = count;
            places = memory.allocate((long) count * Integer.BYTES);
        }

        boolean isFull() {
            return used >= count / 3 * 2;
        }

        long firstPlace(int hash) {
            return places + (long) (hash & (count - 1)) * Integer.BYTES;
        }

        /** The place of a name, or the free one where it belongs. */
        long place(byte[] bytes, int hash) {
            int at = hash & (count - 1);
            while (true) {
                long place = places + (long) at * Integer.BYTES;
                int number = segment.get(INT, place) - 1;
                if (number < 0 || equal(number, bytes, hash)) {
                    return place;
                }
                at = (at + 1) & (count - 1);
            }
        }

        /** Adds a number that the table does not have. */
        void add(int number, int hash) {
            int at = hash & (count - 1);
            while (segment.get(INT, places + (long) at * Integer.BYTES) != 0) {
                at = (at + 1) & (count - 1);
            }
            segment.set(INT, places + (long) at * Integer.BYTES, number + 1);
            used++;
        }

        /** Removes a number. The ones after it move up, so that no search ends at a gap before its name. */
        void remove(int number) {
            int gap = hash(number) & (count - 1);
            while (at(gap) != number) {
                gap = (gap + 1) & (count - 1);
            }
            for (int next = (gap + 1) & (count - 1); at(next) >= 0; next = (next + 1) & (count - 1)) {
                int first = hash(at(next)) & (count - 1);
                if (((next - first) & (count - 1)) >= ((next - gap) & (count - 1))) {
                    segment.set(INT, places + (long) gap * Integer.BYTES, at(next) + 1);
                    gap = next;
                }
            }
            segment.set(INT, places + (long) gap * Integer.BYTES, 0);
            used--;
        }

        /** The number at a place, or -1. */
        private int at(int place) {
            return segment.get(INT, places + (long) place * Integer.BYTES) - 1;
        }

        void grow() {
            Table grown = new Table(count * 2);
            for (int at = 0; at < count; at++) {
                int number = segment.get(INT, places + (long) at * Integer.BYTES) - 1;
                if (number >= 0) {
                    grown.add(number, hash(number));
                }
            }
            free();
            places = grown.places;
            count = grown.count;
        }

        void free() {
            memory.free(places, (long) count * Integer.BYTES);
        }
    }
}
