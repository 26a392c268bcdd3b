package io.granary.slots.tree;

import static io.granary.resp.Segments.getLong;
import static io.granary.resp.Segments.setLong;

import io.granary.slots.memory.NativeMemory;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.PackedElement;
import java.lang.foreign.MemorySegment;

/**
 * Strings under indexes, in the order of the indexes. An index is an unsigned number of 64 bits. Indexes without a string take no
 * memory.
 *
 * <p>A leaf contains the elements of a listpack and the byte at its end, but not the listpack's header. Each string follows its
 * index there. A string that is larger than a leaf may be usually has a leaf of its own. The bytes that a caller passes to a method
 * must not lie in the same value.
 */
public final class IndexTree extends BlockTree {
    private static final int LEAF_BYTES_MAX = 1024;

    /** The places of the two numbers in the head that belong to the caller. */
    private static final int NOTE = 0;

    private static final int TALLY = 1;

    private final PackedElement element = new PackedElement();

    /** The index that was found last. If the search has failed, the address in the leaf where this index belongs. */
    private long at;

    public IndexTree(NativeMemory memory) {
        super(memory, TreeKind.INDEXED, LEAF_BYTES_MAX, 1);
    }

    @Override
    public long create(CellOwner owner) {
        long made = super.create(owner);
        Listpack.writeEnd(memory, leafEnd());
        return made;
    }

    /** A number that the caller keeps beside the elements. It is 0 at first. */
    public static long note(ValueHead value) {
        return value.number(NOTE);
    }

    public void note(long number) {
        head.number(NOTE, number);
    }

    /** A second such number. */
    public static long tally(ValueHead value) {
        return value.number(TALLY);
    }

    public void tally(long number) {
        head.number(TALLY, number);
    }

    // -- search

    /** Finds an index; returns false if it has no string. */
    public boolean find(long index) {
        descend(index);
        at = leaf + LEAF_HEADER_BYTES;
        long end = leafEnd();
        while (at < end) {
            int order = Long.compareUnsigned(Listpack.integer(memory, at), index);
            if (order >= 0) {
                return order == 0;
            }
            at = Listpack.skip(memory, at, 2);
        }
        return false;
    }

    /** Finds the lowest index from {@code index} on that has a string; returns false if there is none. */
    public boolean seekFrom(long index) {
        return find(index) || at < leafEnd() || nextWithEntry();
    }

    /** Finds the highest index up to {@code index} that has a string; returns false if there is none. */
    public boolean seekUpTo(long index) {
        return find(index) || previous();
    }

    /** Moves to the next index that has a string; returns false after the last one. The value must not have changed meanwhile. */
    public boolean next() {
        at = Listpack.skip(memory, at, 2);
        return at < leafEnd() || nextWithEntry();
    }

    private boolean nextWithEntry() {
        if (!nextLeaf()) {
            return false;
        }
        at = leaf + LEAF_HEADER_BYTES;
        return true;
    }

    /** Moves to the previous index; otherwise as {@link #next}. */
    public boolean previous() {
        if (at == leaf + LEAF_HEADER_BYTES) {
            if (!previousLeaf()) {
                return false;
            }
            at = leafEnd();
        }
        at = Listpack.previous(memory, Listpack.previous(memory, at));
        return true;
    }

    private void descend(long index) {
        height = head.height();
        leaf = head.root();
        for (int level = 0; level < height; level++) {
            int low = 0;
            int high = Node.children(memory, leaf) - 1;
            while (low < high) {
                int middle = (low + high + 1) >>> 1;
                if (Long.compareUnsigned(getLong(memory, entry(leaf, middle) + Node.KEY), index) <= 0) {
                    low = middle;
                } else {
                    high = middle - 1;
                }
            }
            stepDown(level, low);
        }
    }

    // -- the index that was found last

    public long index() {
        return Listpack.integer(memory, at);
    }

    /** The string. The next call returns the same object. */
    public PackedElement element() {
        return element.read(memory, Listpack.next(memory, at));
    }

    /** Copies the elements of a leaf that a snapshot reads. The leaf may belong to another value than the selected one. */
    public void pack(long of, ListpackBuilder into) {
        long first = elements(of);
        int elements = 0;
        for (long each = first; !Listpack.isEnd(memory, each); each = Listpack.next(memory, each)) {
            elements++;
        }
        into.copy(memory, first, elements);
    }

    long elements(long of) {
        return of + LEAF_HEADER_BYTES;
    }

    // -- changes

    /** Stores a string under an index, and replaces any old one. Returns whether the index had none. */
    public boolean put(long index, MemorySegment bytes, long offset, int length) {
        boolean found = find(index);
        int removed = found ? entryBytes(at) : 0;
        int added = Math.toIntExact(Listpack.elementBytes(index) + Listpack.elementBytes(bytes, offset, length));
        while (used(memory, leaf) - removed + added > leafBytesMax && leafElements() > (found ? 1 : 0)) {
            if (!found && at == leafEnd() && (isLastLeaf() || leafElements() == 1)) {
                beginLeaf(index, added);
                write(index, bytes, offset, length);
                return true;
            }
            if (leafElements() == 1) {
                break;
            }
            split();
            find(index);
        }
        at = splice(at, removed, added);
        write(index, bytes, offset, length);
        addElements(found ? 0 : 1);
        return !found;
    }

    /** Makes sure that the caller may overwrite bytes of the string that was found last, which may move. */
    public void own() {
        at = splice(at, 0, 0);
    }

    private void write(long index, MemorySegment bytes, long offset, int length) {
        Listpack.write(bytes, offset, length, memory, Listpack.write(index, memory, at));
    }

    private int entryBytes(long entry) {
        return (int) (Listpack.skip(memory, entry, 2) - entry);
    }

    /** Adds a leaf with room for one entry of {@code bytes} bytes behind the current leaf. */
    private void beginLeaf(long index, int bytes) {
        makeRoom();
        long made = allocateLeaf(LEAF_HEADER_BYTES + bytes);
        Listpack.writeEnd(memory, made + LEAF_HEADER_BYTES + bytes);
        setLong(memory, addLeaf(made, 0) + Node.KEY, index);
        stepRight();
        addElements(1);
        at = made + LEAF_HEADER_BYTES;
    }

    /** Splits a leaf with several entries in the middle. */
    private void split() {
        long elements = leafElements();
        long start = leaf + LEAF_HEADER_BYTES;
        long half = start + (leafEnd() - start) / 2;
        long from = start;
        long left = 0;
        while (left < elements - 1 && (left == 0 || from < half)) {
            from += entryBytes(from);
            left++;
        }
        long first = Listpack.integer(memory, from);
        setLong(memory, splitAt(from, elements - left) + Node.KEY, first);
    }

    /** Removes the index that was found last. No index is found afterwards. */
    public void remove() {
        splice(at, entryBytes(at), 0);
        addElements(-1);
        settle();
    }

    /** Removes all strings from one index to another, both included. Returns their number. If there is no memory, nothing changes. */
    public long remove(long low, long high) {
        if (head.isNoted()) {
            own(low, high);
        }
        long removed = 0;
        while (seekFrom(low) && Long.compareUnsigned(index(), high) <= 0) {
            long end = at;
            long count = 0;
            for (; end < leafEnd() && Long.compareUnsigned(Listpack.integer(memory, end), high) <= 0; count++) {
                end = Listpack.skip(memory, end, 2);
            }
            if (count == leafElements() && head.leaves() > 1) {
                ownPath();
            } else {
                splice(at, (int) (end - at), 0);
            }
            addElements(-count);
            settle();
            removed += count;
        }
        return removed;
    }

    /** Copies the cells with these indexes if a snapshot owns them, so that the removal of the indexes cannot fail halfway. */
    private void own(long low, long high) {
        boolean more = seekFrom(low);
        while (more && Long.compareUnsigned(index(), high) <= 0) {
            long last = Listpack.integer(memory, Listpack.previous(memory, Listpack.previous(memory, leafEnd())));
            if (at == leaf + LEAF_HEADER_BYTES && Long.compareUnsigned(last, high) <= 0 && !isLastLeaf()) {
                ownPath();
            } else {
                splice(at, 0, 0);
            }
            more = nextWithEntry();
        }
    }
}
