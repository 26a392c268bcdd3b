package io.granary.slots.tree;

import static io.granary.resp.Segments.getInt;
import static io.granary.resp.Segments.setInt;

import io.granary.resp.Segments;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.memory.NativeMemory;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;

/**
 * A tree that orders its entries by the upper 32 bits of a keyed hash, their <i>position</i>. The entries of a leaf have no
 * order. {@link FieldLayout} describes their format.
 */
abstract class HashedTree extends BlockTree {
    /** One past the last position. */
    static final long END = 1L << Integer.SIZE;

    private static final int POSITION_SHIFT = 24;

    final FieldHash hash;

    /** The form of the entries, see {@link FieldLayout}. */
    final int form;

    /** The range of positions that belong to the current leaf: from {@code lower} (included) to {@code upper} (excluded). */
    long lower;

    long upper;

    /** The entries of a leaf that is being split. The upper bits of each number are the position, the lower bits the size. */
    private long[] entries = new long[16];

    HashedTree(NativeMemory memory, TreeKind kind, FieldHash hash, int form, int leafBytesMax) {
        super(memory, kind, leafBytesMax, FieldLayout.LEAF_SLACK_BYTES);
        this.hash = hash;
        this.form = form;
    }

    static long position(long hash) {
        return hash >>> Integer.SIZE;
    }

    abstract long position(long entry, int header);

    /** Moves the path to the leaf where a position belongs. */
    final void descend(long position) {
        MemorySegment m = memory;
        long cell = head.root();
        long from = 0;
        long to = END;
        height = head.height();
        for (int level = 0; level < height; level++) {
            int children = Node.children(m, cell);
            // Positions are spread evenly. So the child has about the index that the position implies.
            int index = (int) ((position - from) * children / (to - from));
            // A tree that is filled in the order of another one is an exception: its last child has nearly all positions.
            if (to == END && key(m, entry(cell, children - 1)) <= position) {
                index = children - 1;
            }
            long at = entry(cell, index);
            while (index > 0 && key(m, at) > position) {
                index--;
                at -= entryBytes;
            }
            while (index + 1 < children && key(m, at + entryBytes) <= position) {
                index++;
                at += entryBytes;
            }
            from = key(m, at);
            to = index + 1 < children ? key(m, at + entryBytes) : to;
            nodes[level] = cell;
            taken[level] = index;
            cell = Node.child(m, at);
        }
        leaf = cell;
        lower = from;
        upper = to;
    }

    private static long key(MemorySegment memory, long entry) {
        return getInt(memory, entry + Node.KEY) & 0xFFFFFFFFL;
    }

    // -- split

    /**
     * Splits the leaf into two leaves at the mean of its positions, which are spread evenly. The path then leads to the leaf where
     * {@code position} belongs. Returns false if all entries have the same position.
     */
    final boolean split(long position) {
        int count = readEntries();
        long separator = meanPosition(count) + 1;
        int moved = 0;
        int movedBytes = 0;
        for (int i = 0; i < count; i++) {
            int moves = side(i, separator);
            moved += moves;
            movedBytes += moves * entryBytes(i);
        }
        if (moved == 0) {
            return false;
        }
        makeRoom();
        long left = allocateLeaf(used(memory, leaf) - movedBytes);
        long right;
        try {
            right = allocateLeaf(LEAF_HEADER_BYTES + movedBytes);
        } catch (MemoryExhaustedException e) {
            release(left);
            throw e;
        }
        distribute(count, separator, left, right);
        replaceLeaf(left);
        long entry = addLeaf(right, moved);
        setInt(memory, entry + Node.KEY, (int) separator);
        summarizeLeaf(entry, right);
        summarizeLeaf(entry(height - 1), left);
        if (position >= separator) {
            stepRight();
        }
        return true;
    }

    /** Fills {@link #entries}; returns their number. */
    private int readEntries() {
        int count = 0;
        long end = leafEnd();
        long entry = leaf + LEAF_HEADER_BYTES;
        while (entry < end) {
            if (count == entries.length) {
                entries = Arrays.copyOf(entries, count * 2);
            }
            int header = FieldLayout.header(memory, entry, form);
            int bytes = FieldLayout.entryBytes(header, form);
            entries[count++] = position(entry, header) << POSITION_SHIFT | bytes;
            entry += bytes;
        }
        return count;
    }

    private long meanPosition(int count) {
        long sum = 0;
        for (int i = 0; i < count; i++) {
            sum += entries[i] >>> POSITION_SHIFT;
        }
        return sum / Math.max(1, count);
    }

    /** 0 for an entry of the left leaf, and 1 for one of the right leaf. The processor could not predict a branch. */
    private int side(int index, long separator) {
        return (int) ((separator - 1 - (entries[index] >>> POSITION_SHIFT)) >>> (Long.SIZE - 1));
    }

    private int entryBytes(int index) {
        return (int) entries[index] & ((1 << POSITION_SHIFT) - 1);
    }

    private void distribute(int count, long separator, long left, long right) {
        long from = leaf + LEAF_HEADER_BYTES;
        long leftEnd = left + LEAF_HEADER_BYTES;
        long rightEnd = right + LEAF_HEADER_BYTES;
        for (int i = 0; i < count; i++) {
            long bytes = entryBytes(i);
            int side = side(i, separator);
            Segments.copy(memory, from, memory, side == 0 ? leftEnd : rightEnd, bytes);
            from += bytes;
            leftEnd += (1 - side) * bytes;
            rightEnd += side * bytes;
        }
    }
}
