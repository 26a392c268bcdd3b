package io.granary.tools.surplus;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT_UNALIGNED;
import static java.lang.foreign.ValueLayout.JAVA_LONG_UNALIGNED;

import io.granary.persistence.rdb.Crc64;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import java.lang.foreign.MemorySegment;

/**
 * The names of keys with their databases, each of which can be marked. They are outside the heap, because a backlog can name more keys than
 * the heap of the tool holds. For one thread.
 */
final class KeySet implements AutoCloseable {

    // An entry: the database, the length of the name, the mark, the name.
    private static final int LENGTH_AT = Integer.BYTES;
    private static final int MARK_AT = 2 * Integer.BYTES;
    private static final int NAME_AT = MARK_AT + 1;
    private static final long FIRST_CELLS = 64;
    private static final long FREE = -1;

    interface Visitor {
        void visit(int database, byte[] name, boolean marked) throws IOException;
    }

    private final NativeBytes entries = new NativeBytes();
    /** A hash table with linear probing and the offsets of entries. At most half of its cells are used. */
    private final NativeBytes table = new NativeBytes();
    private long cells;
    private long size;

    KeySet() {
        rebuild(FIRST_CELLS);
    }

    void add(int database, MemorySegment name) {
        long cell = cell(database, name);
        if (entryIn(cell) == FREE) {
            long entry = entries.length();
            MemorySegment all = entries.resize(entry + NAME_AT);
            all.set(JAVA_INT_UNALIGNED, entry, database);
            all.set(JAVA_INT_UNALIGNED, entry + LENGTH_AT, (int) name.byteSize());
            all.set(JAVA_BYTE, entry + MARK_AT, (byte) 0);
            entries.append(name, 0, name.byteSize());
            table.segment().setAtIndex(JAVA_LONG_UNALIGNED, cell, entry);
            if (2 * ++size > cells) {
                rebuild(2 * cells);
            }
        }
    }

    /** Marks a key. Returns false if it is not in the set. */
    boolean mark(int database, MemorySegment name) {
        long entry = entryIn(cell(database, name));
        if (entry != FREE) {
            entries.segment().set(JAVA_BYTE, entry + MARK_AT, (byte) 1);
        }
        return entry != FREE;
    }

    /** Visits the keys in the order in which they were added. */
    void forEach(Visitor visitor) throws IOException {
        for (long entry = 0; entry < entries.length(); entry = next(entry)) {
            visitor.visit(database(entry), name(entry).toArray(JAVA_BYTE), entries.segment().get(JAVA_BYTE, entry + MARK_AT) != 0);
        }
    }

    /** The cell with a key, or the free one for it. */
    private long cell(int database, MemorySegment name) {
        long cell = Crc64.update(database, name, 0, name.byteSize()) & (cells - 1);
        for (long entry = entryIn(cell); entry != FREE && (database(entry) != database || name(entry).mismatch(name) >= 0);
                entry = entryIn(cell)) {
            cell = (cell + 1) & (cells - 1);
        }
        return cell;
    }

    private void rebuild(long newCells) {
        cells = newCells;
        table.resize(cells * Long.BYTES).fill((byte) FREE);
        for (long entry = 0; entry < entries.length(); entry = next(entry)) {
            table.segment().setAtIndex(JAVA_LONG_UNALIGNED, cell(database(entry), name(entry)), entry);
        }
    }

    private long entryIn(long cell) {
        return table.segment().getAtIndex(JAVA_LONG_UNALIGNED, cell);
    }

    private int database(long entry) {
        return entries.segment().get(JAVA_INT_UNALIGNED, entry);
    }

    private MemorySegment name(long entry) {
        return entries.segment().asSlice(entry + NAME_AT, entries.segment().get(JAVA_INT_UNALIGNED, entry + LENGTH_AT));
    }

    private long next(long entry) {
        return entry + NAME_AT + name(entry).byteSize();
    }

    @Override
    public void close() {
        entries.close();
        table.close();
    }
}
