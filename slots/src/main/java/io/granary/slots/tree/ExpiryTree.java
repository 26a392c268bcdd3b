package io.granary.slots.tree;

import io.granary.slots.memory.NativeMemory;

/**
 * The members of a large sorted set that expire, in the order of their expiries. This tree lies below a {@link MemberTree}, and refers
 * to the same cells. It exists from the first expiry on. Snapshots do not read it.
 */
final class ExpiryTree extends ScoreOrder {

    private final MemberTree above;

    ExpiryTree(NativeMemory memory, MemberTree above) {
        super(memory, TreeKind.EXPIRIES);
        this.above = above;
    }

    /** Selects the tree of the set that {@link #above} shows. */
    void open() {
        open(above.below, above.head.below());
    }

    /** Adds the cell of a member that expires. */
    void add(long cell) {
        if (head.offset() == 0) {
            above.head.below(create(above.below));
        }
        insert(cell, (double) MemberCell.expiryMs(memory, cell));
    }

    /** Removes the cell of a member that expires. This cannot fail. */
    void remove(long cell) {
        removeEntry(cell, (double) MemberCell.expiryMs(memory, cell));
    }

    /** The address of the entry that refers to the cell of a member that expires. */
    long entryOf(long cell) {
        seekEntry(cell, (double) MemberCell.expiryMs(memory, cell));
        return entryAt(index);
    }

    /** The number of members that expire before a time. */
    long countBefore(long nowMs) {
        if (head.offset() == 0) {
            return 0;
        }
        seekScore((double) nowMs, false);
        return elementsBefore() + index;
    }

    /** The cell of the member with this number in the order of expiries. */
    long at(long rank) {
        index = (int) seek(rank);
        return ScoreEntry.cell(memory, entryAt(index));
    }
}
