package io.granary.slots.tree;

import io.granary.slots.memory.Reference;
import java.lang.foreign.MemorySegment;

/**
 * Read access to a field of a hash with its value, or to a member of a set. One instance gives access to one entry after another.
 * Its results are valid until it moves to the next entry or the value changes. Fields and values lie in {@link #memory}.
 */
public final class FieldEntry {

    /** The expiry of a field that has none. */
    public static final long NO_EXPIRY = ValueHead.NO_EXPIRY;

    private final MemorySegment memory;
    private final int form;

    /** The address of the entry, and its header. */
    long at;

    int header;

    /** The end of the entries in this leaf. */
    private long end;

    FieldEntry(MemorySegment memory, int form) {
        this.memory = memory;
        this.form = form;
    }

    /** Moves before the first entry of a leaf. */
    void enter(long leaf) {
        at = leaf + BlockTree.LEAF_HEADER_BYTES;
        end = leaf + BlockTree.used(memory, leaf);
        header = -1;
    }

    /** Moves to the next entry of the leaf; returns false after the last one. */
    boolean next() {
        if (header >= 0) {
            at += bytes();
        }
        if (at >= end) {
            return false;
        }
        header = FieldLayout.header(memory, at, form);
        return true;
    }

    /** Moves to an entry. Do not call {@link #next} afterwards. */
    void show(long entry) {
        at = entry;
        end = entry;
        header = FieldLayout.header(memory, entry, form);
    }

    /** The number of bytes that the entry takes in its leaf. */
    int bytes() {
        return FieldLayout.entryBytes(header, form);
    }

    private long fieldStart() {
        return at + FieldLayout.fieldStart(header, form);
    }

    private long valueStart() {
        return fieldStart() + FieldLayout.bytes(FieldLayout.fieldLength(header));
    }

    /** The cell of a long field; otherwise 0. */
    long fieldCell() {
        return FieldLayout.isInCell(FieldLayout.fieldLength(header)) ? cell(fieldStart()) : 0;
    }

    /** The cell of a long value; otherwise 0. */
    long valueCell() {
        return FieldLayout.isInCell(FieldLayout.valueLength(header)) ? cell(valueStart()) : 0;
    }

    private long cell(long place) {
        return Reference.read(memory, place);
    }

    // -- public access

    /** The memory that contains fields and values. */
    public MemorySegment memory() {
        return memory;
    }

    public long fieldOffset() {
        long cell = fieldCell();
        return cell == 0 ? fieldStart() : cell + FieldLayout.CELL_HEADER_BYTES;
    }

    public int fieldLength() {
        long cell = fieldCell();
        return cell == 0 ? FieldLayout.fieldLength(header) : FieldLayout.cellLength(memory, cell);
    }

    /** The address of the value. Members of a set have no value; do not call any method about values for them. */
    public long valueOffset() {
        long cell = valueCell();
        return cell == 0 ? valueStart() : cell + FieldLayout.CELL_HEADER_BYTES;
    }

    public int valueLength() {
        long cell = valueCell();
        return cell == 0 ? FieldLayout.valueLength(header) : FieldLayout.cellLength(memory, cell);
    }

    /** Unix time in milliseconds, or {@link #NO_EXPIRY}. */
    public long expiryMs() {
        return (header & FieldLayout.EXPIRES) == 0 ? NO_EXPIRY : FieldLayout.expiryMs(memory, at, form);
    }
}
