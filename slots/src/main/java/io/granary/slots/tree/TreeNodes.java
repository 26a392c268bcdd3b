package io.granary.slots.tree;

import static io.granary.resp.Segments.setInt;

import io.granary.resp.Segments;
import io.granary.slots.memory.NativeMemory;
import io.granary.slots.memory.Reference;

/** The inner nodes of a tree. This class splits them when leaves are added, and joins them when leaves are removed. */
abstract class TreeNodes extends TreePath {
    final int childrenMax;

    TreeNodes(NativeMemory memory, TreeKind kind) {
        super(memory, kind);
        this.childrenMax = Math.min(kind.childrenMax(), memory.childrenMax());
    }

    // -- more leaves

    /** Makes sure that writers may change the path, and splits its full nodes. A leaf can then be added beside the current one. */
    final void makeRoom() {
        ownPath();
        int level = height;
        while (level > 0 && children(level - 1) == childrenMax) {
            level--;
        }
        if (level == 0) {
            addRoot();
            level = 1;
        }
        for (; level < height; level++) {
            split(level);
        }
    }

    private void addRoot() {
        long root = allocate(Node.BYTES);
        long entry = entry(root, 0);
        Node.children(memory, root, 1);
        Reference.write(memory, entry, head.root());
        Node.elements(memory, entry, head.elements());
        if (height == 0) {
            writeLowestKey(entry);
            summarizeLeaf(entry, leaf);
        } else {
            Segments.copy(memory, entry(nodes[0], 0) + Node.KEY, memory, entry + Node.KEY, kind.keyBytes);
            summarize(entry, nodes[0]);
        }
        System.arraycopy(nodes, 0, nodes, 1, height);
        System.arraycopy(taken, 0, taken, 1, height);
        nodes[0] = root;
        taken[0] = 0;
        height++;
        head.root(root);
        head.height(height);
    }

    /** Splits a full node of the path. Its parent has room. */
    private void split(int level) {
        long node = nodes[level];
        int children = children(level);
        int kept = isAtEnd(level) ? children - 1 : isAtBeginning(level) ? 1 : children / 2;
        long right = allocate(Node.BYTES);
        Node.children(memory, right, children - kept);
        Segments.copy(memory, entry(node, kept), memory, entry(right, 0), (long) (children - kept) * entryBytes);
        Node.children(memory, node, kept);
        long moved = 0;
        for (int i = 0; i < children - kept; i++) {
            moved += Node.elements(memory, entry(right, i));
        }
        long entry = insert(level - 1, right, moved);
        Segments.copy(memory, entry(right, 0) + Node.KEY, memory, entry + Node.KEY, kind.keyBytes);
        summarize(entry, right);
        summarize(entry(level - 1), node);
        if (taken[level] >= kept) {
            nodes[level] = right;
            taken[level] -= kept;
            taken[level - 1]++;
        }
    }

    final boolean isLastLeaf() {
        return isAtEnd(height - 1);
    }

    final boolean isFirstLeaf() {
        return isAtBeginning(height - 1);
    }

    /** Whether elements are being added at the end of the value. In this case full nodes should stay full. */
    private boolean isAtEnd(int level) {
        for (int i = 0; i <= level; i++) {
            if (taken[i] != children(i) - 1) {
                return false;
            }
        }
        return true;
    }

    private boolean isAtBeginning(int level) {
        for (int i = 0; i <= level; i++) {
            if (taken[i] != 0) {
                return false;
            }
        }
        return true;
    }

    /**
     * Adds an entry to a node with room, behind the entry that the path takes. Moves {@code elements} elements from the old entry
     * to the new one. Returns the new entry; the caller writes its key and its summary.
     */
    private long insert(int level, long cell, long elements) {
        long node = nodes[level];
        int children = children(level);
        long before = entry(level);
        long entry = before + entryBytes;
        Segments.copy(memory, entry, memory, entry + entryBytes, entry(node, children) - entry);
        Node.children(memory, node, children + 1);
        Reference.write(memory, entry, cell);
        Node.elements(memory, entry, elements);
        Node.elements(memory, before, Node.elements(memory, before) - elements);
        return entry;
    }

    /**
     * Adds a leaf behind the current one, and moves {@code elements} elements to it in the counts of the node. {@link #makeRoom}
     * must have been called before. Returns the new leaf's entry; the caller writes its key and its summary.
     */
    final long addLeaf(long added, long elements) {
        head.leaves(head.leaves() + 1);
        return insert(height - 1, added, elements);
    }

    /** Adds a leaf without elements before the current one, and makes it the current leaf. */
    final void addLeafBefore(long added) {
        head.leaves(head.leaves() + 1);
        long entry = entry(height - 1);
        int children = children(height - 1);
        long end = entry(nodes[height - 1], children);
        Segments.copy(memory, entry, memory, entry + entryBytes, end - entry);
        Node.children(memory, nodes[height - 1], children + 1);
        Reference.write(memory, entry, added);
        Node.elements(memory, entry, 0);
        leaf = added;
    }

    /** Moves the path to the next leaf, which must be in the same node. */
    final void stepRight() {
        taken[height - 1]++;
        leaf = Node.child(memory, entry(height - 1));
    }

    /** Moves the path to the previous leaf, which must be in the same node. */
    final void stepLeft() {
        taken[height - 1]--;
        leaf = Node.child(memory, entry(height - 1));
    }

    /** Writes the summaries of all inner nodes on the path anew. The path must be owned. */
    final void summarizePath() {
        for (int level = height - 2; level >= 0; level--) {
            summarize(entry(level), nodes[level + 1]);
        }
    }

    // -- fewer leaves

    /**
     * Removes the current leaf, which has no elements, unless it is the only leaf. The path must be owned, and is not valid
     * afterwards.
     */
    final void removeEmptyLeaf() {
        if (head.leaves() == 1) {
            // it has a node above it if there was no memory for a second leaf
            removeLonelyRoots();
            return;
        }
        release(leaf);
        head.leaves(head.leaves() - 1);
        int level = height - 1;
        while (children(level) == 1) {
            release(nodes[level]);
            level--;
        }
        remove(level, taken[level]);
        joinNodes(level);
    }

    /**
     * Removes the leaf behind the current one, in the same node. Its elements were already copied to the current leaf. The path
     * must be owned, and is not valid afterwards.
     */
    final void removeJoinedLeaf() {
        int level = height - 1;
        long entry = entry(level);
        release(Node.child(memory, entry + entryBytes));
        Node.elements(memory, entry, Node.elements(memory, entry) + Node.elements(memory, entry + entryBytes));
        remove(level, taken[level] + 1);
        head.leaves(head.leaves() - 1);
        joinNodes(level);
    }

    /**
     * Removes an entry of a node. If it is the first entry, the next one takes over its key, because its child is now responsible
     * for these keys.
     */
    private void remove(int level, int index) {
        long node = nodes[level];
        int children = children(level) - 1;
        long entry = entry(node, index);
        long next = entry + entryBytes;
        if (index == 0) {
            passKey(entry, next, level);
        }
        Segments.copy(memory, next, memory, entry, (long) (children - index) * entryBytes);
        Node.children(memory, node, children);
    }

    /**
     * Gives a key to an entry, and to the first entries of the nodes below it: searches, joins and copies rely on all of them. These nodes
     * may belong to a snapshot, which never reads the first key of a node.
     */
    private void passKey(long from, long to, int level) {
        long entry = to;
        for (int below = level + 1; below < height; below++) {
            entry = entry(Node.child(memory, entry), 0);
            Segments.copy(memory, from + Node.KEY, memory, entry + Node.KEY, kind.keyBytes);
        }
        Segments.copy(memory, from + Node.KEY, memory, to + Node.KEY, kind.keyBytes);
    }

    /** Joins small nodes of the path with a neighbour, from a level upwards. */
    private void joinNodes(int lowest) {
        for (int level = lowest; level > 0; level--) {
            if (children(level) <= childrenMax / 3) {
                int index = taken[level - 1];
                if (!join(level, index) && index > 0) {
                    join(level, index - 1);
                }
            }
        }
        removeLonelyRoots();
    }

    /** Joins a child of a node with the next child, if there is one and both are small enough. */
    private boolean join(int level, int index) {
        if (index + 1 >= children(level - 1)) {
            return false;
        }
        long entry = entry(nodes[level - 1], index);
        long left = Node.child(memory, entry);
        long right = Node.child(memory, entry + entryBytes);
        int leftChildren = Node.children(memory, left);
        int rightChildren = Node.children(memory, right);
        if (leftChildren + rightChildren > childrenMax * 3 / 4) {
            return false;
        }
        // One of the two nodes belongs to the path. It is owned and stays. The other node may belong to a snapshot.
        long kept = nodes[level];
        long end = entry(kept, Node.children(memory, kept));
        if (kept == left) {
            Segments.copy(memory, entry(right, 0), memory, end, (long) rightChildren * entryBytes);
        } else {
            long moved = entry(kept, leftChildren);
            Segments.copy(memory, entry(kept, 0), memory, moved, end - entry(kept, 0));
            Segments.copy(memory, entry(left, 0), memory, entry(kept, 0), moved - entry(kept, 0));
            Reference.write(memory, entry, kept);
        }
        Node.children(memory, kept, leftChildren + rightChildren);
        Node.elements(memory, entry, Node.elements(memory, entry) + Node.elements(memory, entry + entryBytes));
        summarize(entry, kept);
        remove(level - 1, index + 1);
        release(kept == left ? right : left);
        return true;
    }

    /** Removes roots with a single child. This child need not be a node of the path. */
    private void removeLonelyRoots() {
        long root = head.root();
        while (head.height() > 0 && Node.children(memory, root) == 1) {
            head.root(Node.child(memory, entry(root, 0)));
            head.height(head.height() - 1);
            release(root);
            root = head.root();
        }
    }

    // -- called when nodes or leaves are split or joined; overridden by trees with other keys, or with summaries

    /** Writes a key below all others into the entry of a leaf that was the only node of the tree. */
    void writeLowestKey(long entry) {
        for (int i = 0; i < kind.keyBytes; i += Integer.BYTES) {
            setInt(memory, entry + Node.KEY + i, 0);
        }
    }

    /** Writes the summary of a leaf into its entry. */
    void summarizeLeaf(long entry, long of) {}

    /** Writes the summary of an inner node into its entry. */
    void summarize(long entry, long node) {}
}
