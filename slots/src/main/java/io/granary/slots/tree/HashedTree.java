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

    /**
     * The entries of a leaf that is being split. The upper bits of each number are the position, the lower bits the distance from
     * the beginning of the leaf.
     */
    private long[] order = new long[FieldLayout.LEAF_BYTES_MAX / 2];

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
     * Splits the leaf into two leaves with about the same number of bytes. The path then leads to the leaf where {@code position}
     * belongs. Returns false if all entries have the same position.
     */
    final boolean split(long position) {
        int count = sort();
        int first = firstOfRight(count);
        if (first == 0) {
            return false;
        }
        makeRoom();
        long old = leaf;
        long left = allocateLeaf(bytesOf(0, first));
        long right;
        try {
            right = allocateLeaf(bytesOf(first, count));
        } catch (MemoryExhaustedException e) {
            release(left);
            throw e;
        }
        move(old, 0, first, left);
        move(old, first, count, right);
        replaceLeaf(left);
        long separator = order[first] >>> POSITION_SHIFT;
        long entry = addLeaf(right, count - first);
        setInt(memory, entry + Node.KEY, (int) separator);
        summarizeLeaf(entry, right);
        summarizeLeaf(entry(height - 1), left);
        if (position >= separator) {
            stepRight();
        }
        return true;
    }

    /** Puts the entries of the leaf into {@link #order}; returns their number. */
    private int sort() {
        int count = 0;
        long end = leafEnd();
        long entry = leaf + LEAF_HEADER_BYTES;
        while (entry < end) {
            if (count == order.length) {
                order = Arrays.copyOf(order, count * 2);
            }
            int header = FieldLayout.header(memory, entry, form);
            order[count++] = position(entry, header) << POSITION_SHIFT | entry - leaf;
            entry += FieldLayout.entryBytes(header, form);
        }
        Arrays.sort(order, 0, count);
        return count;
    }

    /**
     * The first entry of the right half. No entry of the left half may have the same position. Returns 0 if there is no such
     * entry.
     */
    private int firstOfRight(int count) {
        int half = used(memory, leaf) / 2;
        int middle = 1;
        for (int bytes = entryBytes(0); middle < count - 1 && bytes < half; middle++) {
            bytes += entryBytes(middle);
        }
        for (int i = middle; i < count; i++) {
            if (order[i] >>> POSITION_SHIFT != order[i - 1] >>> POSITION_SHIFT) {
                return i;
            }
        }
        for (int i = middle - 1; i > 0; i--) {
            if (order[i] >>> POSITION_SHIFT != order[i - 1] >>> POSITION_SHIFT) {
                return i;
            }
        }
        return 0;
    }

    private long sorted(long from, int index) {
        return from + (order[index] & (1 << POSITION_SHIFT) - 1);
    }

    private int entryBytes(int index) {
        return FieldLayout.entryBytes(FieldLayout.header(memory, sorted(leaf, index), form), form);
    }

    private int bytesOf(int from, int to) {
        int bytes = LEAF_HEADER_BYTES;
        for (int i = from; i < to; i++) {
            bytes += entryBytes(i);
        }
        return bytes;
    }

    private void move(long old, int from, int to, long target) {
        long end = target + LEAF_HEADER_BYTES;
        for (int i = from; i < to; i++) {
            long entry = sorted(old, i);
            int bytes = FieldLayout.entryBytes(FieldLayout.header(memory, entry, form), form);
            Segments.copy(memory, entry, memory, end, bytes);
            end += bytes;
        }
    }
}
