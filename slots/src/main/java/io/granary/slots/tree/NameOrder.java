package io.granary.slots.tree;

import static io.granary.resp.Segments.getInt;
import static io.granary.resp.Segments.setInt;

import io.granary.slots.memory.Layouts;
import io.granary.slots.memory.NativeMemory;
import java.lang.foreign.MemorySegment;

/**
 * The numbers of the elements of an {@link ElementTree} in the order of their names, which memcmp determines. This tree lies below
 * the tree with the elements. Snapshots do not read it.
 *
 * <p>Inner nodes contain no names. A search compares with the name of the first element below a child instead.
 */
public final class NameOrder extends BlockTree {
    private static final int NAMES_LEAF_BYTES_MAX = 512;

    private final ElementTree elements;

    /** The entry that was found last. If the name was not found, the address in the leaf where its entry belongs. */
    private long at;

    NameOrder(NativeMemory memory, ElementTree elements) {
        super(memory, TreeKind.NAMES, NAMES_LEAF_BYTES_MAX, 0);
        this.elements = elements;
    }

    // -- search

    /** The number of the element with this name, or -1. */
    public int find(MemorySegment name, long offset, int length) {
        return seekName(name, offset, length) ? number() : -1;
    }

    /**
     * As {@link #find}, if nothing has happened here since an element was added. Looks beside this element first, because the names in a
     * file often are in their order, or in the opposite one.
     */
    public int findBesideAdded(MemorySegment name, long offset, int length) {
        int order = compare(number(), name, offset, length);
        if (order < 0 && isBelowEntry(at + Integer.BYTES, name, offset, length)) {
            at += Integer.BYTES;
            return -1;
        }
        return order > 0 && isAboveEntry(at - Integer.BYTES, name, offset, length) ? -1 : find(name, offset, length);
    }

    private boolean isBelowEntry(long entry, MemorySegment name, long offset, int length) {
        return entry < leafEnd() ? compare(getInt(memory, entry), name, offset, length) > 0 : height == 0 || isLastLeaf();
    }

    private boolean isAboveEntry(long entry, MemorySegment name, long offset, int length) {
        return entry >= leaf + LEAF_HEADER_BYTES ? compare(getInt(memory, entry), name, offset, length) < 0 : height == 0 || isFirstLeaf();
    }

    /** Finds the first element whose name is not below the given one; returns false if there is none. */
    public boolean seekFrom(MemorySegment name, long offset, int length) {
        return seekName(name, offset, length) || isAtEntry();
    }

    /** Finds the first element; returns false if there is none. */
    public boolean seekFirst() {
        seek(0);
        at = leaf + LEAF_HEADER_BYTES;
        return isAtEntry();
    }

    /** Moves to the next element; returns false after the last one. The value must not have changed since the search. */
    public boolean next() {
        at += Integer.BYTES;
        return isAtEntry();
    }

    /** The number of the element that was found last. */
    public int number() {
        return getInt(memory, at);
    }

    private boolean isAtEntry() {
        if (at >= leafEnd() && nextLeaf()) {
            at = leaf + LEAF_HEADER_BYTES;
        }
        return at < leafEnd();
    }

    private boolean seekName(MemorySegment name, long offset, int length) {
        height = head.height();
        leaf = head.root();
        for (int level = 0; level < height; level++) {
            int low = 0;
            int high = Node.children(memory, leaf) - 1;
            while (low < high) {
                int middle = (low + high + 1) >>> 1;
                if (compare(first(entry(leaf, middle), height - level - 1), name, offset, length) <= 0) {
                    low = middle;
                } else {
                    high = middle - 1;
                }
            }
            stepDown(level, low);
        }
        return seekInLeaf(name, offset, length);
    }

    /** The first number below an entry of an inner node, with {@code levels} inner nodes between the entry and the leaf. */
    private int first(long entry, int levels) {
        long cell = Node.child(memory, entry);
        for (int i = 0; i < levels; i++) {
            cell = Node.child(memory, entry(cell, 0));
        }
        return getInt(memory, cell + LEAF_HEADER_BYTES);
    }

    private boolean seekInLeaf(MemorySegment name, long offset, int length) {
        long start = leaf + LEAF_HEADER_BYTES;
        int low = 0;
        int high = (int) (leafEnd() - start) / Integer.BYTES;
        while (low < high) {
            int middle = (low + high) >>> 1;
            int order = compare(getInt(memory, start + (long) middle * Integer.BYTES), name, offset, length);
            if (order == 0) {
                at = start + (long) middle * Integer.BYTES;
                return true;
            }
            if (order < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        at = start + (long) low * Integer.BYTES;
        return false;
    }

    private int compare(int number, MemorySegment name, long offset, int length) {
        long element = elements.element(number);
        return Layouts.compare(memory, elements.nameOffset(element), elements.nameLength(element), name, offset, length);
    }

    // -- changes

    /** Adds an element that is already in the tree above. */
    void add(int number) {
        seekNameOf(number);
        addAtGap(number);
    }

    /** As {@link #add}, if the last search was for the name of this element, and nothing has changed here since. */
    void addAtGap(int number) {
        if (used(memory, leaf) + Integer.BYTES > leafBytesMax) {
            split();
        }
        at = splice(at, 0, Integer.BYTES);
        setInt(memory, at, number);
        addElements(1);
    }

    /** Finds the name of an element of the tree above. */
    private boolean seekNameOf(int number) {
        long element = elements.element(number);
        return seekName(memory, elements.nameOffset(element), elements.nameLength(element));
    }

    /** Splits the leaf. If names are added in their order, the leaves stay full. */
    private void split() {
        long start = leaf + LEAF_HEADER_BYTES;
        int count = (int) leafElements();
        int index = (int) (at - start) / Integer.BYTES;
        int kept = index == count && (height == 0 || isLastLeaf()) ? count - 1 : count / 2;
        splitAt(start + (long) kept * Integer.BYTES, (long) count - kept);
        if (index > kept) {
            stepRight();
            index -= kept;
        }
        at = leaf + LEAF_HEADER_BYTES + (long) index * Integer.BYTES;
    }

    /** Removes an element that is still in the tree above. */
    void remove(int number) {
        seekNameOf(number);
        splice(at, Integer.BYTES, 0);
        addElements(-1);
        settle();
    }

    /** Gives an element, which is still in the tree above with its old number, another number. */
    void renumber(int before, int number) {
        seekNameOf(before);
        setInt(memory, splice(at, 0, 0), number);
    }
}
