package io.granary.slots.tree;

import static io.granary.resp.Segments.getByte;
import static io.granary.resp.Segments.setByte;

import io.granary.slots.memory.NativeMemory;
import io.granary.slots.memory.Reference;
import java.lang.foreign.MemorySegment;

/**
 * The members of a large sorted set in the order of their hash, as references to their cells. This tree lies below a
 * {@link ScoreTree}. Snapshots do not read it.
 */
final class MemberTree extends HashedTree {
    /** The most bytes of a leaf. Leaves are smaller than in other trees, because a search reads half of a leaf. */
    private static final int MEMBER_LEAF_BYTES_MAX = 384;

    private static final int ENTRY_BYTES = FieldLayout.REFERENCE + Reference.BYTES;
    private static final int TAG_MASK = 0xFE;

    /** The entry that was found or added last. */
    private long found;

    MemberTree(NativeMemory memory, FieldHash hash) {
        super(memory, TreeKind.MEMBERS, hash, FieldLayout.REFERENCE, MEMBER_LEAF_BYTES_MAX);
    }

    @Override
    long position(long entry, int header) {
        long cell = cellAt(entry);
        return position(hash.of(memory, MemberCell.offset(memory, cell), MemberCell.length(memory, cell)));
    }

    private long cellAt(long entry) {
        return Reference.read(memory, entry + FieldLayout.REFERENCE);
    }

    /** The cell of a member, or 0. */
    long find(MemorySegment member, long offset, int length, long hashed) {
        descend(position(hashed));
        MemorySegment m = memory;
        int tag = (int) hashed & TAG_MASK;
        long end = leafEnd();
        for (long entry = leaf + LEAF_HEADER_BYTES; entry < end; entry += ENTRY_BYTES) {
            if ((getByte(m, entry) & TAG_MASK) == tag && MemberCell.equal(m, cellAt(entry), member, offset, length)) {
                found = entry;
                return cellAt(entry);
            }
        }
        return 0;
    }

    /** Adds the cell of a member that the last search has not found. */
    void add(long cell, long hashed) {
        if (used(memory, leaf) + ENTRY_BYTES > leafBytesMax) {
            split(position(hashed));
        }
        long entry = splice(leafEnd(), 0, ENTRY_BYTES);
        setByte(memory, entry, (byte) (hashed & TAG_MASK));
        Reference.write(memory, entry + FieldLayout.REFERENCE, cell);
        addElements(1);
        found = entry;
    }

    /** Replaces the cell of the member that was found last. */
    void replace(long cell) {
        Reference.write(memory, found + FieldLayout.REFERENCE, cell);
    }

    /** Removes the member that was found or added last. */
    void remove() {
        splice(found, ENTRY_BYTES, 0);
        addElements(-1);
        settle();
    }

    /** Returns the cells of one leaf. The position works like the cursor of {@link FieldTree#scan}. */
    long scan(long position, CellList cells) {
        descend(position);
        boolean whole = lower == position;
        long next = upper == END ? 0 : upper;
        long end = leafEnd();
        for (long entry = leaf + LEAF_HEADER_BYTES; entry < end; entry += ENTRY_BYTES) {
            if (whole || position(entry, 0) >= position) {
                cells.add(cellAt(entry));
            }
        }
        return next;
    }
}
