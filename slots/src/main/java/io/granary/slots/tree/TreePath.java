package io.granary.slots.tree;

import io.granary.resp.Segments;
import io.granary.slots.memory.Heap;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.memory.NativeMemory;
import io.granary.slots.memory.Reference;
import java.lang.foreign.MemorySegment;

/**
 * The path from the head of a value to one of its leaves. This class moves the path from leaf to leaf, and makes sure that
 * writers do not change cells of a snapshot.
 *
 * <p>A node has no reference to its parent or its neighbours. So a writer can copy the nodes of the path without changing other
 * nodes. Before a writer changes a cell, it must own the cell, see {@link Cell}. {@link #ownPath} and {@link #release} leave the
 * old cells to the snapshot.
 */
abstract class TreePath {
    /**
     * The most inner nodes of a path. They are enough for any number of leaves, because joined nodes are at least a third full on
     * average.
     */
    static final int HEIGHT_MAX = 16;

    final MemorySegment memory;

    final TreeKind kind;
    final int entryBytes;

    /** The head of the selected value. */
    final ValueHead head;

    /** The owner of the selected value. A value must be selected before any other method is called. */
    @SuppressWarnings("NullAway.Init")
    CellOwner owner;

    @SuppressWarnings("NullAway.Init")
    Heap heap;

    /** The owner of a tree below this value. The cells of that tree count as cells of this value. */
    final CellOwner below = new CellOwner() {
        @Override
        public Heap heap() {
            return heap;
        }

        @Override
        public void addBytes(long bytes) {
            count(bytes);
        }

        @Override
        public void leaveToSnapshot(long bytes) {
            owner.leaveToSnapshot(bytes);
        }
    };

    /** The inner nodes of the path from the root down, and the index of the child that the path takes in each node. */
    final long[] nodes = new long[HEIGHT_MAX];

    final int[] taken = new int[HEIGHT_MAX];

    /** The number of inner nodes in the path. */
    int height;

    /** The leaf at the end of the path: the current leaf. */
    long leaf;

    TreePath(NativeMemory memory, TreeKind kind) {
        this.memory = memory.segment();
        this.kind = kind;
        this.entryBytes = kind.entryBytes;
        this.head = new ValueHead(this.memory);
    }

    // -- the value

    /** Selects the value with this head. The value belongs to the slot of {@code owner}. */
    public void open(CellOwner owner, long head) {
        this.owner = owner;
        this.heap = owner.heap();
        this.head.at(head);
    }

    /** Gives access to a value as it was at the cut of a snapshot, until the snapshot passes its first leaf. */
    void open(CutNote note) {
        head.at(note.head().offset());
    }

    /** The head of the selected value. */
    public final ValueHead head() {
        return head;
    }

    /** The number of elements. */
    public final long size() {
        return head.elements();
    }

    /** Creates a value with one empty leaf and selects it. Returns its head. */
    final long create(CellOwner of, long leafBytes) {
        long made = of.heap().allocate(ValueHead.BYTES);
        open(of, made);
        head.clear();
        try {
            leaf = allocate(leafBytes);
        } catch (MemoryExhaustedException e) {
            heap.free(made);
            throw e;
        }
        count(heap.rounded(ValueHead.BYTES));
        head.kind(kind.code);
        head.root(leaf);
        head.leaves(1);
        height = 0;
        return made;
    }

    /** Frees a value at once that no key has had, so that no snapshot knows it. */
    public final void destroy() {
        owner.addBytes(-head.bytes(), head.group());
        if (head.savedBytes() != 0) {
            countSaved(-head.savedBytes());
        }
        TreeRemoval removal = new TreeRemoval(heap.memory());
        boolean more = true;
        while (more) {
            more = removal.step(heap, head.offset());
        }
    }

    // -- cells

    private void count(long bytes) {
        head.bytes(head.bytes() + bytes);
        owner.addBytes(bytes, head.group());
    }

    final void countSaved(long bytes) {
        head.savedBytes(head.savedBytes() + bytes);
        owner.addSavedBytes(bytes);
    }

    /** Allocates a new cell, which writers may change. */
    final long allocate(long bytes) {
        long cell = heap.allocate(bytes);
        Cell.flags(memory, cell, head.mark());
        count(heap.rounded(bytes));
        return cell;
    }

    /** Whether writers may change the cell. */
    final boolean isOwned(long cell) {
        return ((Cell.flags(memory, cell) ^ head.mark()) & Cell.MARK) == 0;
    }

    /**
     * Called when the value no longer uses a cell. The cell is freed. If a snapshot has not read it yet, the snapshot frees it
     * later.
     */
    final void release(long cell) {
        long bytes = heap.capacity(cell);
        count(-bytes);
        if (CompressedLeaf.is(memory, kind, cell)) {
            countSaved(-CompressedLeaf.savedBytes(heap, cell));
        }
        if (isOwned(cell)) {
            CompressedLeaf.free(heap, kind, cell);
        } else {
            Cell.flags(memory, cell, Cell.flags(memory, cell) | Cell.LEFT);
            owner.leaveToSnapshot(bytes);
        }
    }

    // -- the path

    final int children(int level) {
        return Node.children(memory, nodes[level]);
    }

    final long entry(long node, int index) {
        return Node.entry(node, index, entryBytes);
    }

    /** The entry that the path takes in the node of a level. */
    final long entry(int level) {
        return entry(nodes[level], taken[level]);
    }

    /** The address of the reference to a node of the path. If {@code level} is the height, this is the reference to the leaf. */
    private long link(int level) {
        return level == 0 ? head.offset() + ValueHead.ROOT : entry(level - 1);
    }

    /** The number of elements in the current leaf. */
    final long leafElements() {
        return height == 0 ? head.elements() : Node.elements(memory, entry(height - 1));
    }

    /**
     * Moves the path to the leaf that contains the element with this number, counted from 0. Returns the number of the element
     * within the leaf.
     */
    final long seek(long rank) {
        height = head.height();
        long left = rank;
        long cell = head.root();
        for (int level = 0; level < height; level++) {
            int index = 0;
            long entry = entry(cell, 0);
            for (long elements = Node.elements(memory, entry); left >= elements; elements = Node.elements(memory, entry)) {
                left -= elements;
                index++;
                entry += entryBytes;
            }
            nodes[level] = cell;
            taken[level] = index;
            cell = Node.child(memory, entry);
        }
        leaf = cell;
        return left;
    }

    /** Moves the path to the last leaf. */
    final void seekLastLeaf() {
        height = head.height();
        long cell = head.root();
        for (int level = 0; level < height; level++) {
            nodes[level] = cell;
            taken[level] = Node.children(memory, cell) - 1;
            cell = Node.child(memory, entry(level));
        }
        leaf = cell;
    }

    /** One step of a search from the root: {@link #leaf} is still the node at this level, and moves to one of its children. */
    final void stepDown(int level, int child) {
        nodes[level] = leaf;
        taken[level] = child;
        leaf = Node.child(memory, entry(level));
    }

    /** Moves the path to the next leaf; returns false after the last one. */
    final boolean nextLeaf() {
        int level = height - 1;
        while (level >= 0 && taken[level] == children(level) - 1) {
            level--;
        }
        if (level < 0) {
            return false;
        }
        taken[level]++;
        for (; level < height - 1; level++) {
            nodes[level + 1] = Node.child(memory, entry(level));
            taken[level + 1] = 0;
        }
        leaf = Node.child(memory, entry(level));
        return true;
    }

    /** Moves the path to the previous leaf; returns false before the first one. */
    final boolean previousLeaf() {
        int level = height - 1;
        while (level >= 0 && taken[level] == 0) {
            level--;
        }
        if (level < 0) {
            return false;
        }
        taken[level]--;
        for (; level < height - 1; level++) {
            nodes[level + 1] = Node.child(memory, entry(level));
            taken[level + 1] = children(level + 1) - 1;
        }
        leaf = Node.child(memory, entry(level));
        return true;
    }

    /** The number of elements in all leaves before the current one. */
    final long elementsBefore() {
        long sum = 0;
        for (int level = 0; level < height; level++) {
            for (int i = taken[level] - 1; i >= 0; i--) {
                sum += Node.elements(memory, entry(nodes[level], i));
            }
        }
        return sum;
    }

    /** Makes sure that writers may change all inner nodes of the path. Nodes that belong to a snapshot are copied. */
    final void ownPath() {
        for (int level = 0; level < height; level++) {
            if (Cell.flags(memory, nodes[level]) != head.mark()) {
                own(level);
            }
        }
    }

    private void own(int level) {
        long node = nodes[level];
        if (isOwned(node)) {
            // the node only loses its state
            Cell.flags(memory, node, head.mark());
            return;
        }
        long copy = allocate(Node.BYTES);
        int bytes = children(level) * entryBytes;
        Node.children(memory, copy, children(level));
        Segments.copy(memory, node + Node.HEADER_BYTES, memory, copy + Node.HEADER_BYTES, bytes);
        Reference.write(memory, link(level), copy);
        nodes[level] = copy;
        release(node);
    }

    /** Replaces the current leaf with another cell, and releases the old one. The path must be owned. */
    final void replaceLeaf(long cell) {
        Reference.write(memory, link(height), cell);
        release(leaf);
        leaf = cell;
    }

    /** Adds to the number of elements in the current leaf. The number may be negative. The path must be owned. */
    final void addElements(long count) {
        for (int level = 0; level < height; level++) {
            long entry = entry(level);
            Node.elements(memory, entry, Node.elements(memory, entry) + count);
        }
        head.elements(head.elements() + count);
    }
}
