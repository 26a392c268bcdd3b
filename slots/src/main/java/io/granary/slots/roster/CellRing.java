package io.granary.slots.roster;

import static io.granary.slots.roster.TableMemory.NONE;

/**
 * The operations of intrusive, circular, doubly linked lists of cells. The caller stores the first cell of each list,
 * which is {@link TableMemory#NONE} for an empty one.
 *
 * @param offset the position of the two links in each cell
 */
public record CellRing(int offset) {

    /** The size of the links. */
    public static final int BYTES = 2 * Long.BYTES;

    /** Appends a cell. Returns the first cell. */
    public long add(TableMemory memory, long first, long cell) {
        if (first == NONE) {
            link(memory, cell, cell);
            return cell;
        }
        link(memory, previous(memory, first), cell);
        link(memory, cell, first);
        return first;
    }

    /** Removes a cell. Returns the first remaining cell. */
    public long remove(TableMemory memory, long first, long cell) {
        long next = memory.getLong(cell + offset);
        if (next == cell) {
            return NONE;
        }
        link(memory, previous(memory, cell), next);
        return cell == first ? next : first;
    }

    /** The cell after this one, or {@link TableMemory#NONE} after the last. */
    public long next(TableMemory memory, long first, long cell) {
        long next = memory.getLong(cell + offset);
        return next == first ? NONE : next;
    }

    private long previous(TableMemory memory, long cell) {
        return memory.getLong(cell + offset + Long.BYTES);
    }

    private void link(TableMemory memory, long cell, long next) {
        memory.setLong(cell + offset, next);
        memory.setLong(next + offset + Long.BYTES, cell);
    }
}
