package io.granary.slots.roster;

import static io.granary.slots.roster.TableMemory.NONE;

import io.granary.slots.memory.Layouts;
import java.util.function.LongConsumer;

/** A map from names to cells. A cell has a header, the caller's fields, and the name, padded to a multiple of 8 bytes. */
public final class NameTable {

    private static final int LENGTH = CellTable.HEADER_BYTES;

    /** The position of the caller's fields in a cell. */
    public static final int FIELDS = LENGTH + Integer.BYTES;

    private final TableMemory memory;
    private final CellTable cells;
    private final int fieldsEnd;

    /** @param fieldsEnd the position after the caller's fields; a multiple of 8 */
    public NameTable(TableMemory memory, int fieldsEnd) {
        this.memory = memory;
        this.fieldsEnd = fieldsEnd;
        cells = new CellTable(memory);
    }

    public int size() {
        return cells.size();
    }

    /** The cell of a name, or {@link TableMemory#NONE}. */
    public long find(Name name) {
        long cell = cells.first(name.hashCode());
        while (cell != NONE && !hasName(cell, name.bytes())) {
            cell = cells.next(cell);
        }
        return cell;
    }

    private boolean hasName(long cell, byte[] bytes) {
        boolean equal = nameLength(cell) == bytes.length;
        for (int at = 0; equal && at < bytes.length; at += Long.BYTES) {
            equal = memory.getLong(nameAddress(cell) + at) == Name.word(bytes, at);
        }
        return equal;
    }

    /** The cell of a name. The fields of a new cell are zero. If there is no memory, it throws and changes nothing. */
    public long findOrAdd(Name name) {
        long known = find(name);
        if (known != NONE) {
            return known;
        }
        byte[] bytes = name.bytes();
        long cell = memory.allocate(fieldsEnd + (long) Long.BYTES * Math.ceilDiv(bytes.length, Long.BYTES));
        memory.setInt(cell + LENGTH, bytes.length);
        for (int at = FIELDS; at < fieldsEnd; at += Long.BYTES) {
            memory.setLong(cell + at, 0);
        }
        for (int at = 0; at < bytes.length; at += Long.BYTES) {
            memory.setLong(nameAddress(cell) + at, Name.word(bytes, at));
        }
        cells.add(cell, name.hashCode());
        return cell;
    }

    /** Removes and frees a cell. */
    public void remove(long cell) {
        cells.remove(cell);
        memory.free(cell);
    }

    long nameAddress(long cell) {
        return cell + fieldsEnd;
    }

    int nameLength(long cell) {
        return memory.getInt(cell + LENGTH);
    }

    /** A copy of a cell's name. */
    public Name name(long cell) {
        return new Name(Layouts.toArray(memory.segment(), nameAddress(cell), nameLength(cell)), cells.hash(cell));
    }

    /** See {@link CellTable#scan}. */
    public int scan(int cursor, LongConsumer visitor) {
        return cells.scan(cursor, visitor);
    }
}
