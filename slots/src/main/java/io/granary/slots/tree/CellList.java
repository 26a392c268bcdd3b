package io.granary.slots.tree;

import io.granary.slots.memory.Reference;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;

/** A growing list of cells, or of the addresses of references to cells. */
final class CellList {

    private long[] cells = new long[16];
    private int size;

    void add(long cell) {
        if (size == cells.length) {
            cells = Arrays.copyOf(cells, size * 2);
        }
        cells[size++] = cell;
    }

    int size() {
        return size;
    }

    long get(int index) {
        return cells[index];
    }

    void set(int index, long cell) {
        cells[index] = cell;
    }

    /** Replaces the addresses of references with the cells that they refer to, from an index on. */
    void resolve(int from, MemorySegment memory) {
        for (int i = from; i < size; i++) {
            cells[i] = Reference.read(memory, cells[i]);
        }
    }

    /** Keeps only the first cells. */
    void shortenTo(int newSize) {
        size = newSize;
    }
}
