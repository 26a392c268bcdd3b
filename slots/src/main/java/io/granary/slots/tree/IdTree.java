package io.granary.slots.tree;

import static io.granary.resp.Segments.getInt;
import static io.granary.resp.Segments.getLong;
import static io.granary.resp.Segments.setInt;
import static io.granary.resp.Segments.setLong;

import io.granary.resp.Segments;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.memory.NativeMemory;
import io.granary.slots.packed.Listpack;

/**
 * The entries of a large stream, in the order of their IDs.
 *
 * <p>A leaf corresponds to a node of Redis's stream:
 *
 * <pre>
 * master ID 16 | mark 4 | the elements of a listpack | FF
 * </pre>
 *
 * <p>The master ID is that of the first entry. The mark is a number that the caller keeps beside the elements, at first 0. The caller
 * decides what the elements mean. It also decides how large a leaf is, because a stream only grows at its end. The number of
 * elements of a leaf is the number of its entries that are not deleted.
 *
 * <p>IDs consist of two unsigned numbers: milliseconds and a sequence number. The last ID and the number of entries that were
 * ever added lie in the head. Consumer groups lie in a tree below this one ({@link #groups}), which is created when a group needs
 * it.
 */
public final class IdTree extends SequenceTree {
    /** The most room that a new leaf gets in advance. One huge entry says nothing about the next ones. */
    private static final int EXPECTED_BYTES_MAX = 256 << 10;

    /** Where the mark and the elements begin, counted from the master ID. */
    private static final int MARK = 2 * Long.BYTES;

    static final int ELEMENTS = MARK + Integer.BYTES;

    // The indexes of numbers in the head.
    private static final int LAST_MS = 0;
    private static final int LAST_SEQUENCE = 1;
    private static final int ADDED = 2;

    private final KeyedTree groups;

    public IdTree(NativeMemory memory, FieldHash hash) {
        super(memory, TreeKind.STREAM, Integer.MAX_VALUE);
        this.groups = new KeyedTree(memory, hash, this);
    }

    @Override
    public long create(CellOwner owner) {
        long made = super.create(owner);
        Listpack.writeEnd(memory, leafEnd());
        head.number(ADDED, 0);
        groups.open(below, 0);
        return made;
    }

    /** Creates the tree for consumer groups, which a stream does not have at first. */
    void createGroups() {
        head.below(groups.create(below));
    }

    @Override
    public void open(CellOwner owner, long of) {
        super.open(owner, of);
        groups.open(below, head.below());
    }

    @Override
    void open(CutNote note) {
        super.open(note);
        groups.head.at(head.below() == 0 ? 0 : note.below().offset());
    }

    @Override
    void fill(BlockTree from) {
        super.fill(from);
        KeyedTree other = ((IdTree) from).groups;
        if (!other.isAbsent()) {
            createGroups();
            groups.fill(other);
        }
    }

    /** The consumer groups with their consumers and pending entries. */
    public KeyedTree groups() {
        return groups;
    }

    // -- numbers in the head, either the current ones or those at the cut of a snapshot

    /** The last ID of the stream. Its entry may be deleted. */
    public static long lastMs(ValueHead stream) {
        return stream.number(LAST_MS);
    }

    public static long lastSequence(ValueHead stream) {
        return stream.number(LAST_SEQUENCE);
    }

    /** The number of entries that were ever added. */
    public static long added(ValueHead stream) {
        return stream.number(ADDED);
    }

    /** Whether the stream knows producers with idempotent IDs. This needs a newer format in RDBs. */
    public static boolean isIdempotent(ValueHead stream) {
        return stream.isIdempotent();
    }

    /** Notes that the stream knows producers. */
    public void idempotent() {
        head.idempotent();
    }

    /** Sets the last ID. */
    public void lastId(long ms, long sequence) {
        head.number(LAST_MS, ms);
        head.number(LAST_SEQUENCE, sequence);
    }

    /** Sets the number of entries that were ever added. */
    public void added(long entries) {
        head.number(ADDED, entries);
    }

    // -- search

    /** Finds the leaf with the greatest master ID that is not greater than an ID. If there is none, finds the first leaf. */
    public void seek(long ms, long sequence) {
        height = head.height();
        leaf = head.root();
        for (int level = 0; level < height; level++) {
            int low = 0;
            int high = Node.children(memory, leaf) - 1;
            while (low < high) {
                int middle = (low + high + 1) >>> 1;
                if (compare(entry(leaf, middle) + Node.KEY, ms, sequence) <= 0) {
                    low = middle;
                } else {
                    high = middle - 1;
                }
            }
            stepDown(level, low);
        }
        // The key of a leaf may be lower than its master ID, because leaves before it were removed.
        if (hasLeaf() && compare(leaf + LEAF_HEADER_BYTES, ms, sequence) > 0) {
            previousLeaf();
        }
    }

    private int compare(long id, long ms, long sequence) {
        int byTime = Long.compareUnsigned(getLong(memory, id), ms);
        return byTime != 0 ? byTime : Long.compareUnsigned(getLong(memory, id + Long.BYTES), sequence);
    }

    /** Finds the first leaf. */
    public void seekFirst() {
        seek(0);
    }

    /**
     * Finds the first leaf for a writer that reads it in each call, and keeps it plain while the value is open. Otherwise a busy stream
     * would expand it again and again.
     */
    public void openFirst() {
        seekFirst();
        if (isCompressed(leaf)) {
            openLeaf();
        }
    }

    /** Finds the last leaf. */
    public void seekLast() {
        seekLastLeaf();
    }

    /** Moves to the next leaf; returns false after the last one. */
    public boolean next() {
        return nextLeaf();
    }

    /** Moves to the previous leaf; returns false before the first one. */
    public boolean previous() {
        return previousLeaf();
    }

    /** Gives access to a leaf that a snapshot reads. The leaf may belong to another value than the selected one. */
    public void show(long of) {
        leaf = of;
    }

    // -- the current leaf, which the last search has found

    /** Whether there is a current leaf. An empty stream has none. */
    public boolean hasLeaf() {
        return used(memory, leaf) > LEAF_HEADER_BYTES;
    }

    public long masterMs() {
        return getLong(memory, leaf + LEAF_HEADER_BYTES);
    }

    public long masterSequence() {
        return getLong(memory, leaf + LEAF_HEADER_BYTES + Long.BYTES);
    }

    /** The number that {@link #mark(int)} has stored last. */
    public int mark() {
        return getInt(memory, leaf + LEAF_HEADER_BYTES + MARK);
    }

    /** Stores a number beside the elements. Does nothing if the leaf belongs to a snapshot, so the caller must not rely on it. */
    public void mark(int number) {
        if (isOwned(leaf)) {
            setInt(memory, leaf + LEAF_HEADER_BYTES + MARK, number);
        }
    }

    /** The first element of the listpack. It may be in a {@linkplain Views view}, unless the leaf was just changed. */
    public long first() {
        return readable(leaf) + LEAF_HEADER_BYTES + ELEMENTS;
    }

    /** The end of the listpack, which is the address of its last byte. */
    public long end() {
        return readable(leaf) + used(memory, leaf);
    }

    /** The bytes of memory that the leaf needs when it is plain. */
    public long bytes() {
        return used(memory, leaf) + 1L;
    }

    /** The number of entries that are not deleted. */
    public long entries() {
        return leafElements();
    }

    // -- change

    /**
     * Adds a leaf at the end and makes it the current one. Its master ID must be greater than all earlier IDs. Returns where its
     * elements begin. The caller writes them into {@code bytes} undefined bytes.
     */
    public long addLeaf(long ms, long sequence, long bytes, long entries) {
        seekLast();
        boolean isFirst = !hasLeaf();
        if (!isFirst) {
            compressInnerLeaves();
            makeRoom();
        }
        int used = Math.toIntExact(LEAF_HEADER_BYTES + ELEMENTS + bytes);
        // The new leaf will probably become as long as the previous one, so it gets this much room at once.
        long made = isFirst ? allocateLeaf(used) : allocate(Math.max(used, Math.min(used(memory, leaf), EXPECTED_BYTES_MAX)) + 1L);
        used(memory, made, used);
        writeId(made + LEAF_HEADER_BYTES, ms, sequence);
        setInt(memory, made + LEAF_HEADER_BYTES + MARK, 0);
        Listpack.writeEnd(memory, made + used);
        if (isFirst) {
            replaceLeaf(made);
        } else {
            giveBackRoom();
            writeId(addLeaf(made, 0) + Node.KEY, ms, sequence);
            stepRight();
        }
        addElements(entries);
        return first();
    }

    /** Frees the spare memory of the last leaf in a tree that was just built. Most loaded streams get no further entry soon. */
    public void trimLastLeaf() {
        seekLast();
        if (hasLeaf()) {
            giveBackRoom();
        }
    }

    /** Moves the leaf to a smaller cell if it does not need all of its cell. The path is owned. */
    private void giveBackRoom() {
        int used = used(memory, leaf);
        if (isCompressed(leaf) || heap.capacity(leaf) == heap.rounded(used + 1L)) {
            return;
        }
        try {
            long smaller = allocateLeaf(used);
            Segments.copy(memory, leaf + LEAF_HEADER_BYTES, memory, smaller + LEAF_HEADER_BYTES, used + 1L - LEAF_HEADER_BYTES);
            replaceLeaf(smaller);
        } catch (MemoryExhaustedException _) {
            // There is no memory for a smaller cell, so the leaf keeps its own.
        }
    }

    /**
     * Adds an entry of {@code bytes} undefined bytes at the end of the leaf. Returns where the bytes begin. The leaf may have
     * moved.
     */
    public long append(long bytes) {
        openLeaf();
        int used = used(memory, leaf);
        long at = leaf + used;
        if (isOwned(leaf) && used + bytes < heap.capacity(leaf)) {
            ownPath();
            used(memory, leaf, (int) (used + bytes));
            Listpack.writeEnd(memory, at + bytes);
        } else {
            at = splice(at, 0, Math.toIntExact(bytes));
        }
        addElements(1);
        return at;
    }

    private void writeId(long at, long ms, long sequence) {
        setLong(memory, at, ms);
        setLong(memory, at + Long.BYTES, sequence);
    }

    /**
     * Replaces a part of the elements with {@code added} undefined bytes, and changes the number of entries. Returns where the
     * undefined bytes begin; the leaf may have moved.
     */
    public long replace(long from, long removed, long added, long moreEntries) {
        long at = splice(leaf + (from - readable(leaf)), Math.toIntExact(removed), Math.toIntExact(added));
        addElements(moreEntries);
        return at;
    }

    /** Removes the current leaf. */
    public void removeLeaf() {
        if (head.leaves() > 1) {
            ownPath();
        } else {
            splice(leaf + LEAF_HEADER_BYTES, used(memory, leaf) - LEAF_HEADER_BYTES, 0);
        }
        addElements(-leafElements());
        removeEmptyLeaf();
    }
}
