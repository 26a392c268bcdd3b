package io.granary.slots.tree;

import io.granary.slots.memory.Heap;
import io.granary.slots.memory.NativeMemory;
import java.lang.foreign.MemorySegment;

/**
 * Reads one tree as it was at the cut of a snapshot, while writers continue to change the value.
 *
 * <p>The walk repeats three steps. {@link #read} shows some leaves without a lock. This is safe, because writers do not change or
 * free cells that the walk has not passed. {@link #pass} gives these cells back to the writers, with the slot's lock held. It
 * gives back an inner node only after the node's last child. {@link #free} frees the cells that only the snapshot still used,
 * without the lock. When the walk has passed the last cell, all cells of the value have the same mark as the head again.
 */
public final class TreeWalk {

    /** The cost of passing a cell, in bytes. */
    private static final int CELL_COST_BYTES = 32;

    private final MemorySegment memory;
    private final ValueHead head;
    private final CutNotes notes;
    private final CutNote note;
    private final CellList read = new CellList();

    /** The inner nodes above the next leaf, and the number of children of each node that were read. */
    private final long[] nodes = new long[TreePath.HEIGHT_MAX];

    private final int[] next = new int[TreePath.HEIGHT_MAX];
    private TreeKind kind = TreeKind.SET;
    private int height;
    private long root;
    private long elements;

    /** Whether some leaves were not read yet. */
    private boolean more;

    /** Whether the walk is reading the tree below the value. */
    private boolean below;

    public TreeWalk(NativeMemory memory, CutNotes notes) {
        this.memory = memory.segment();
        this.head = new ValueHead(this.memory);
        this.notes = notes;
        this.note = new CutNote(this.memory);
    }

    /** The value that is read. */
    public CutNote note() {
        return note;
    }

    /** Begins to read the value with the oldest note; returns false if there is none. The previous value must have ended. */
    public boolean begin() {
        if (!notes.show(note)) {
            return false;
        }
        below = false;
        enter(note.head(), note.headOffset());
        return true;
    }

    /** Begins to read a tree as it was at the cut. */
    private void enter(ValueHead atTheCut, long itsHead) {
        head.at(itsHead);
        kind = TreeKind.of(atTheCut.kind());
        height = atTheCut.height();
        root = atTheCut.root();
        elements = atTheCut.elements();
        more = true;
        enter(0, root);
    }

    private void enter(int from, long node) {
        long cell = node;
        for (int level = from; level < height; level++) {
            nodes[level] = cell;
            next[level] = 0;
            cell = child(level);
        }
    }

    private long entry(int level) {
        int index = kind.isReadBackwards() ? Node.children(memory, nodes[level]) - 1 - next[level] : next[level];
        return Node.entry(nodes[level], index, kind.entryBytes);
    }

    private long child(int level) {
        return Node.child(memory, entry(level));
    }

    /** Whether the next leaves belong to the tree below the value. */
    public boolean isBelow() {
        return below;
    }

    /** Visits leaves with about {@code bytes} bytes in total. */
    public void read(long bytes, LeafVisitor visitor) {
        long left = bytes;
        while (more && left > 0) {
            long leaf = height == 0 ? root : child(height - 1);
            visitor.visit(leaf, height == 0 ? elements : Node.elements(memory, entry(height - 1)));
            int cells = read.size();
            kind.references.addTo(read, memory, leaf);
            read.resolve(cells, memory);
            read.add(leaf);
            left -= BlockTree.used(memory, leaf) + (long) (read.size() - cells) * CELL_COST_BYTES;
            advance();
        }
    }

    /** Moves to the next leaf. Inner nodes whose last child was read are complete. */
    private void advance() {
        int level = height - 1;
        while (level >= 0 && ++next[level] == Node.children(memory, nodes[level])) {
            read.add(nodes[level]);
            level--;
        }
        more = level >= 0;
        if (more) {
            enter(level + 1, child(level));
        }
    }

    /** Gives the cells that were read back to the writers. The slot is locked. Returns whether there are more leaves. */
    public boolean pass() {
        int mark = head.mark();
        int left = 0;
        for (int i = 0; i < read.size(); i++) {
            long cell = read.get(i);
            if ((Cell.flags(memory, cell) & Cell.LEFT) != 0) {
                read.set(left++, cell);
            } else {
                Cell.flags(memory, cell, (Cell.flags(memory, cell) & ~Cell.MARK) | mark);
            }
        }
        read.shortenTo(left);
        if (!more && !below && kind.isTreeBelowRead() && note.head().below() != 0) {
            below = true;
            enter(note.below(), note.head().below());
        }
        return more;
    }

    /**
     * Ends the reading of a value after all its cells were passed. Its slot is locked. If the value was removed meanwhile, it can
     * now be freed.
     *
     * @return how many bytes of the value only the snapshot has still needed
     */
    public long end(RemovedTrees removed) {
        if (below) {
            head.passed();
        }
        long bytes = removed.passed(note.headOffset());
        notes.remove();
        return bytes;
    }

    /** Frees the cells that only this walk still used. Returns the number of their bytes. */
    public long free(Heap heap) {
        long bytes = 0;
        for (int i = 0; i < read.size(); i++) {
            bytes += heap.capacity(read.get(i));
            // the walk may already have entered the tree below
            CompressedLeaf.free(heap, TreeKind.of(note.head().kind()), read.get(i));
        }
        read.shortenTo(0);
        return bytes;
    }
}
