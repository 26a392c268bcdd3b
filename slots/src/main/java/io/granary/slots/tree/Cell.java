package io.granary.slots.tree;

import static io.granary.resp.Segments.getByte;
import static io.granary.resp.Segments.setByte;

import java.lang.foreign.MemorySegment;

/**
 * The first byte of every cell below a head. It tells snapshots and writers whether the cell belongs to a snapshot or to the
 * value.
 *
 * <p>If the mark of a cell differs from the mark of the head, the cell belongs to the running snapshot, which has not read it
 * yet. Writers must not change or free such a cell. If the value no longer uses it, {@link #LEFT} is set, and the snapshot frees
 * the cell.
 */
final class Cell {
    static final int MARK = 1;
    static final int LEFT = 2;

    private Cell() {}

    static int flags(MemorySegment memory, long cell) {
        return getByte(memory, cell);
    }

    static void flags(MemorySegment memory, long cell, int flags) {
        setByte(memory, cell, (byte) flags);
    }
}
