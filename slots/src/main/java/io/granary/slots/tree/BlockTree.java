package io.granary.slots.tree;

import static io.granary.resp.Segments.getInt;
import static io.granary.resp.Segments.setInt;

import io.granary.resp.Segments;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.memory.NativeMemory;
import io.granary.slots.memory.Reference;
import java.lang.foreign.MemorySegment;

/**
 * A tree of packed leaves outside the Java heap, which contains one large value. Inner nodes count the elements below them.
 *
 * <p><b>One instance gives access to one value after another</b>: {@link #open} selects the value with the given head. The
 * instance keeps the path of the last search, from the root to a leaf. No method creates an object. Subclasses know the order and
 * the format of the entries; this class knows only how many bytes a leaf has.
 *
 * <pre>
 * leaf   flags 1 | bytes in use 4, these among them | entries
 * </pre>
 *
 * <p>A leaf lies in the smallest cell that holds it, so half-full leaves waste no memory. A subclass may make exceptions
 * ({@link #fitsSameCell}).
 *
 * <p><b>An operation either succeeds or changes no element.</b> If it needs several cells, it first makes room in steps that do
 * not change the elements: it copies nodes that belong to a snapshot and splits full ones. Each step allocates memory before it
 * changes anything. The change itself comes last and does the same. So an operation that runs out of memory has not changed any
 * element.
 */
public abstract class BlockTree extends TreeNodes {
    static final int LEAF_HEADER_BYTES = 5;

    private static final int USED = 1;

    /** Bytes after the last entry that belong to the cell and are moved with the entries. */
    private final int slackBytes;

    /** The most bytes of a leaf. A larger leaf is split, unless it has only one entry. */
    int leafBytesMax;

    /** The most entries of a leaf. A leaf with more is split. */
    int leafEntriesMax = Integer.MAX_VALUE;

    /** Whether a leaf that has become small is joined with a neighbour. */
    boolean joinsLeaves = true;

    BlockTree(NativeMemory memory, TreeKind kind, int leafBytesMax, int slackBytes) {
        super(memory, kind);
        this.leafBytesMax = leafBytesMax;
        this.slackBytes = slackBytes;
    }

    /** Creates an empty value and selects it. Returns its head. */
    public long create(CellOwner owner) {
        long made = create(owner, (long) LEAF_HEADER_BYTES + slackBytes);
        used(memory, leaf, LEAF_HEADER_BYTES);
        return made;
    }

    /** Creates the tree below this value, which has just been created. If there is no memory, neither of them remains. */
    final void createBelow(BlockTree tree) {
        try {
            head.below(tree.create(below));
        } catch (MemoryExhaustedException e) {
            destroy();
            throw e;
        }
    }

    /** The memory that contains the leaves. */
    public final MemorySegment memory() {
        return memory;
    }

    static int used(MemorySegment memory, long leaf) {
        return getInt(memory, leaf + USED);
    }

    static void used(MemorySegment memory, long leaf, int bytes) {
        setInt(memory, leaf + USED, bytes);
    }

    /** The end of the leaf's entries. */
    final long leafEnd() {
        return leaf + used(memory, leaf);
    }

    final long allocateLeaf(int used) {
        long made = allocate((long) used + slackBytes);
        used(memory, made, used);
        return made;
    }

    /** Whether the leaf stays in its cell when the number of its bytes changes. */
    boolean fitsSameCell(int used, int newUsed) {
        return heap.rounded((long) used + slackBytes) == heap.rounded((long) newUsed + slackBytes);
    }

    /**
     * Replaces a part of the leaf with {@code added} undefined bytes, and makes sure that writers may change the leaf and its
     * path. Returns where the undefined bytes begin; the leaf may have moved. This cannot fail if the leaf is owned and does not
     * grow.
     */
    long splice(long from, int removed, int added) {
        ownPath();
        int used = used(memory, leaf);
        int newUsed = used - removed + added;
        long behind = leaf + used - from - removed;
        long target = isOwned(leaf) && fitsSameCell(used, newUsed) ? leaf : otherCell(newUsed, newUsed <= used);
        if (target == leaf) {
            if (removed != added) {
                Segments.copy(memory, from + removed, memory, from + added, behind + slackBytes);
                used(memory, leaf, newUsed);
            }
            return from;
        }
        long before = from - leaf;
        Segments.copy(memory, leaf + LEAF_HEADER_BYTES, memory, target + LEAF_HEADER_BYTES, before - LEAF_HEADER_BYTES);
        Segments.copy(memory, from + removed, memory, target + before + added, behind + slackBytes);
        replaceLeaf(target);
        return target + before;
    }

    /** Moves the leaf to the smallest cell that holds it, if its cell is larger. The leaf must not refer to other cells. */
    final void trimLeaf() {
        if (heap.capacity(leaf) > heap.rounded((long) used(memory, leaf) + slackBytes)) {
            ownPath();
            replaceLeaf(copyLeaf(leaf));
        }
    }

    /** A new cell for the leaf. If there is no memory, the leaf keeps its own cell, which may be larger than necessary. */
    private long otherCell(int newUsed, boolean fits) {
        try {
            return allocateLeaf(newUsed);
        } catch (MemoryExhaustedException e) {
            if (fits && isOwned(leaf)) {
                return leaf;
            }
            throw e;
        }
    }

    /**
     * Moves the entries from {@code from} on, which have {@code elements} elements, to a new leaf behind this one. The path does
     * not change. Returns the new leaf's entry in its parent node; the caller writes the key of this entry.
     */
    final long splitAt(long from, long elements) {
        makeRoom();
        // An owned leaf can shrink even if there is no memory left.
        long at = splice(from, 0, 0);
        int moved = (int) (leafEnd() - at);
        long right = allocateLeaf(LEAF_HEADER_BYTES + moved);
        Segments.copy(memory, at, memory, right + LEAF_HEADER_BYTES, (long) moved + slackBytes);
        splice(at, moved, 0);
        return addLeaf(right, elements);
    }

    // -- copies of whole values

    /** Copies the value that another tree of the same kind has selected, and selects the copy. Returns its head. */
    final long copy(BlockTree from, CellOwner into) {
        long made = create(into);
        try {
            fill(from);
        } catch (MemoryExhaustedException e) {
            destroy();
            throw e;
        }
        return made;
    }

    /** Copies the contents of another value to this one, which is empty. */
    void fill(BlockTree from) {
        head.takeFacts(from.head);
        from.seek(0);
        do {
            append(from);
            leafWasCopied();
        } while (from.nextLeaf());
        summarizePath();
    }

    /** Copies the current leaf of another tree, and adds the copy behind the last leaf. */
    private void append(BlockTree from) {
        if (size() > 0) {
            makeRoom();
        }
        long copied = copyLeaf(from.leaf);
        if (size() == 0) {
            replaceLeaf(copied);
        } else {
            long entry = addLeaf(copied, 0);
            long original = from.entry(from.height - 1);
            Segments.copy(memory, original + Node.KEY, memory, entry + Node.KEY, entryBytes - Node.KEY);
            stepRight();
        }
        addElements(from.leafElements());
    }

    long copyLeaf(long from) {
        int used = used(memory, from);
        long copied = allocateLeaf(used);
        Segments.copy(memory, from + LEAF_HEADER_BYTES, memory, copied + LEAF_HEADER_BYTES,
                (long) used + slackBytes - LEAF_HEADER_BYTES);
        CellList places = new CellList();
        kind.references.addTo(places, memory, copied);
        int done = 0;
        try {
            for (; done < places.size(); done++) {
                Reference.write(memory, places.get(done), copyCell(Reference.read(memory, places.get(done))));
            }
        } catch (MemoryExhaustedException e) {
            for (int i = 0; i < done; i++) {
                release(Reference.read(memory, places.get(i)));
            }
            release(copied);
            throw e;
        }
        return copied;
    }

    /** Copies a cell that a leaf refers to. */
    private long copyCell(long from) {
        long bytes = heap.capacity(from);
        long copied = allocate(bytes);
        Segments.copy(memory, from, memory, copied, bytes);
        Cell.flags(memory, copied, (Cell.flags(memory, from) & ~(Cell.MARK | Cell.LEFT)) | head.mark());
        return copied;
    }

    /** Called for each leaf that was copied. */
    void leafWasCopied() {}

    // -- fewer entries

    /**
     * Joins the leaf with a neighbour if it has become small. Called after entries were removed. The path is not valid
     * afterwards.
     */
    final void settle() {
        if (leafElements() == 0) {
            removeEmptyLeaf();
        } else if (joinsLeaves && height > 0 && used(memory, leaf) < leafBytesMax / 4 && !joinWithNext() && taken[height - 1] > 0) {
            stepLeft();
            joinWithNext();
        }
    }

    private boolean joinWithNext() {
        if (taken[height - 1] + 1 == children(height - 1)) {
            return false;
        }
        long entry = entry(height - 1);
        long next = Node.child(memory, entry + entryBytes);
        int used = used(memory, leaf);
        int added = used(memory, next) - LEAF_HEADER_BYTES;
        if (used + added > leafBytesMax / 4 * 3
                || leafElements() + Node.elements(memory, entry + entryBytes) > leafEntriesMax) {
            return false;
        }
        long joined;
        try {
            joined = allocateLeaf(used + added);
        } catch (MemoryExhaustedException _) {
            // The entries are already removed, and this must not fail. The leaves stay small.
            return true;
        }
        Segments.copy(memory, leaf + LEAF_HEADER_BYTES, memory, joined + LEAF_HEADER_BYTES, used - LEAF_HEADER_BYTES);
        Segments.copy(memory, next + LEAF_HEADER_BYTES, memory, joined + used, (long) added + slackBytes);
        replaceLeaf(joined);
        summarizeLeaf(entry, joined);
        removeJoinedLeaf();
        return true;
    }
}
