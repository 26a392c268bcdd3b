package io.granary.slots.tree;

import static io.granary.resp.Segments.getInt;

import io.granary.resp.Segments;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.memory.NativeMemory;
import io.granary.slots.memory.Reference;
import java.lang.foreign.MemorySegment;

/**
 * Elements with a number and a name, each in a cell of its own. Their numbers are 0, 1, 2 and so on, so that other elements can
 * refer to them: a reference to a cell would become wrong when a writer copies the cell for a snapshot.
 *
 * <p>The tree knows only where the name of an element is. The caller decides what the other bytes mean:
 *
 * <pre>
 * offset of the length of the name 4; 0 for an element without a name | any bytes | length of the name 4 | name | any bytes
 * </pre>
 *
 * <p>The bytes that a caller passes to a method must not lie in the same value.
 */
public final class ElementTree extends BlockTree implements Elements {
    /** The number of elements below a child of a node, by the height of the node above the leaves minus 1. */
    private final int[] elementsBelow = new int[HEIGHT_MAX];

    private final NameOrder names;

    public ElementTree(NativeMemory memory) {
        super(memory, TreeKind.ELEMENTS, Integer.MAX_VALUE, 0);
        names = new NameOrder(memory, this);
        // Each inner node has room for one more child, except those at the end of the tree.
        long elements = 1;
        for (int level = 0; level < HEIGHT_MAX && elements <= Integer.MAX_VALUE; level++, elements *= childrenMax - 1) {
            elementsBelow[level] = (int) elements;
        }
    }

    @Override
    public long create(CellOwner owner) {
        long made = super.create(owner);
        createBelow(names);
        return made;
    }

    @Override
    public void open(CellOwner owner, long of) {
        super.open(owner, of);
        names.open(below, head.below());
    }

    // -- reading

    public NameOrder names() {
        return names;
    }

    /**
     * The address of an element. It is valid until the value changes.
     *
     * <p>Elements are only added and removed at the end. So all nodes but the last ones have the same number of children, and the
     * number of an element tells the path to it.
     */
    @Override
    public long element(int number) {
        return element(head.root(), head.height(), number);
    }

    private long element(long root, int height, int number) {
        MemorySegment m = memory;
        long cell = root;
        int left = number;
        int level = height;
        for (; level > 1; level--) {
            int elements = elementsBelow[level - 1];
            // the last node may have one child more
            int index = Math.min(left / elements, Node.children(m, cell) - 1);
            left -= index * elements;
            cell = Node.child(m, entry(cell, index));
        }
        return (level == 0 ? cell : Node.child(m, entry(cell, left))) + LEAF_HEADER_BYTES;
    }

    @Override
    public void elements(int[] numbers, int count, long[] addresses) {
        long root = head.root();
        int height = head.height();
        for (int i = 0; i < count; i++) {
            addresses[i] = element(root, height, numbers[i]);
        }
    }

    /** The number of bytes of the element at an address. */
    public int bytes(long element) {
        return used(memory, element - LEAF_HEADER_BYTES) - LEAF_HEADER_BYTES;
    }

    /** The address of the element in a leaf that a snapshot reads. The leaf may belong to another value than the selected one. */
    public static long elementIn(long leaf) {
        return leaf + LEAF_HEADER_BYTES;
    }

    /** Where the name of the element at an address begins. */
    public long nameOffset(long element) {
        return element + getInt(memory, element) + Integer.BYTES;
    }

    public int nameLength(long element) {
        return getInt(memory, element + getInt(memory, element));
    }

    // -- changes

    /**
     * Adds an element behind the last one. Returns its number. If it has a name, the caller has just searched {@link #names} for it in
     * vain.
     */
    public int add(MemorySegment from, long offset, int length) {
        int number = (int) size();
        seekLastLeaf();
        if (number > 0) {
            makeRoom();
        }
        long made = allocateLeaf(LEAF_HEADER_BYTES + length);
        Segments.copy(from, offset, memory, made + LEAF_HEADER_BYTES, length);
        if (number == 0) {
            replaceLeaf(made);
        } else {
            addLeaf(made, 0);
            stepRight();
        }
        addElements(1);
        try {
            if (isNamed(number)) {
                names.addAtGap(number);
            }
        } catch (MemoryExhaustedException e) {
            removeLast();
            throw e;
        }
        return number;
    }

    private boolean isNamed(int number) {
        return getInt(memory, element(number)) != 0;
    }

    @Override
    void leafWasCopied() {
        int copied = (int) size() - 1;
        if (isNamed(copied)) {
            names.add(copied);
        }
    }

    /** Makes sure that later changes of an element in place, and its removal, need no memory. Returns the element's address. */
    @Override
    public long own(int number) {
        if (!head.isNoted()) {
            return element(number);
        }
        seek(number);
        return splice(leaf + LEAF_HEADER_BYTES, 0, 0);
    }

    @Override
    public int another(int number) {
        return size() <= 2 ? 0 : number == 1 ? 2 : 1;
    }

    /**
     * Replaces bytes behind the name of an element with {@code added} undefined bytes. Returns the address of the element, which may
     * have moved.
     */
    public long replace(int number, int at, int removed, int added) {
        seek(number);
        return splice(leaf + LEAF_HEADER_BYTES + at, removed, added) - at;
    }

    /** Removes an element. The last element gets its number. This needs no memory if {@link #own} was called for both. */
    public void remove(int number) {
        int last = (int) size() - 1;
        seekLastLeaf();
        ownPath();
        long moved = leaf;
        names.remove(number);
        if (number != last) {
            names.renumber(last, number);
            seek(number);
            ownPath();
            long removed = leaf;
            Reference.write(memory, entry(height - 1), moved);
            seekLastLeaf();
            Reference.write(memory, entry(height - 1), removed);
        }
        removeLast();
    }

    private void removeLast() {
        seekLastLeaf();
        ownPath();
        addElements(-1);
        removeEmptyLeaf();
    }
}
