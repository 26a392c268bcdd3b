package io.granary.slots.tree;

import io.granary.resp.Segments;
import io.granary.slots.memory.NativeMemory;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.PackedElement;
import java.lang.foreign.MemorySegment;

/**
 * The elements of a large list, in their order.
 *
 * <p>A leaf corresponds to a node of Redis's quicklist. It contains the elements of a listpack and the byte at its end, but not
 * the listpack's header. An element that is larger than the limit for leaves has a leaf of its own. As in Redis, leaves that have
 * become small are not joined, because OBJECT ENCODING depends on their number. Ranks begin at 0. The bytes that a caller passes
 * to a method must not lie in the same value.
 *
 * <p>Queues grow and shrink at their ends. A leaf would move to another cell for every third element there. So in a long list, the first
 * and the last leaf have a cell of the full size from the beginning, and keep it while they shrink.
 */
public final class PlaceTree extends SequenceTree {
    /**
     * The smallest limit for a negative {@code list-max-listpack-size}: -1 means 4 KB, and each lower value twice as much, up to
     * 64 KB for -5.
     */
    private static final int LEAST_LIMIT_BYTES = 4096;

    private static final int LIMITS = 5;

    /** The limit in bytes if the directive limits the number of elements. */
    private static final int SAFE_LIMIT_BYTES = 8192;

    /** A list of this size keeps room in the leaves at its ends. The room is then at most an eighth of its memory. */
    private static final int ROOMY_LIST_BYTES_MIN = 16 * SAFE_LIMIT_BYTES;
    /** A new leaf gets room only if it has space for at least so many elements like its first one. */
    private static final int ROOMY_LEAF_ELEMENTS_MIN = 16;

    private final PackedElement element = new PackedElement();

    /** The address of the element that was found last, as if its leaf were plain. Readers add {@link #shift}. */
    private long at;

    public PlaceTree(NativeMemory memory) {
        super(memory, TreeKind.LIST, SAFE_LIMIT_BYTES);
        joinsLeaves = false;
    }

    /** Sets the limits for leaves from {@code list-max-listpack-size}. */
    public void limit(int listpackSize) {
        leafEntriesMax = listpackSize >= 0 ? Math.max(1, listpackSize) : Integer.MAX_VALUE;
        leafBytesMax = listpackSize >= 0 ? SAFE_LIMIT_BYTES : LEAST_LIMIT_BYTES << (Math.min(-listpackSize, LIMITS) - 1);
    }

    /**
     * Puts new elements into one leaf, as far as leaves may ever be long. In Redis, the value is still a single listpack, whose length is
     * only estimated before elements are added.
     */
    public void growOneLeaf() {
        leafEntriesMax = Integer.MAX_VALUE;
        leafBytesMax = LEAST_LIMIT_BYTES << (LIMITS - 1);
    }

    @Override
    public long create(CellOwner owner) {
        long made = super.create(owner);
        Listpack.writeEnd(memory, leafEnd());
        return made;
    }

    // -- reading

    /** The distance from the current leaf to its view; 0 if it is plain. */
    private long shift() {
        return readable(leaf) - leaf;
    }

    /** Skips elements of the current leaf. Both addresses are like {@link #at}. */
    private long after(long from, long elements) {
        if (elements == 0) {
            return from;
        }
        long shift = shift();
        return Listpack.skip(memory, from + shift, (int) elements) - shift;
    }

    private long before(long from, long elements) {
        long shift = shift();
        long found = from + shift;
        for (long i = 0; i < elements; i++) {
            found = Listpack.previous(memory, found);
        }
        return found - shift;
    }

    /** The element that was found last. */
    public PackedElement element() {
        return element.read(memory, at + shift());
    }

    /** As {@link #element}, but reads the element into the caller's object. Returns its size for {@link #next}. */
    public long read(PackedElement into) {
        return into.readAndMeasure(memory, at + shift());
    }

    /** Finds the element with a rank. The rank must be below {@link #size}. */
    public void at(long rank) {
        place(seekElement(rank));
    }

    /** As {@link #seek}. The last element is found without adding up the sizes of all leaves. */
    private long seekElement(long rank) {
        if (rank != size() - 1) {
            return seek(rank);
        }
        seekLastLeaf();
        return leafElements() - 1;
    }

    /** Finds an element by its index in the leaf. The search starts at the nearer end. */
    private void place(long index) {
        long elements = leafElements();
        at = index <= elements / 2 ? after(leaf + LEAF_HEADER_BYTES, index) : before(leafEnd(), elements - index);
    }

    /**
     * Moves to the next element; returns false after the last one. The value must not have changed since {@link #at}.
     *
     * @param elementBytes the size of the current element
     */
    public boolean next(long elementBytes) {
        long next = at + elementBytes;
        if (next < leafEnd()) {
            at = next;
            return true;
        }
        if (!nextLeaf()) {
            return false;
        }
        at = leaf + LEAF_HEADER_BYTES;
        return true;
    }

    /** Moves to the previous element; otherwise as {@link #next}. */
    public boolean previous() {
        if (at == leaf + LEAF_HEADER_BYTES) {
            if (!previousLeaf()) {
                return false;
            }
            at = leafEnd();
        }
        at = before(at, 1);
        return true;
    }

    /** Appends all elements of a leaf that a snapshot reads. The leaf may belong to another value than the selected one. */
    public void readLeaf(long of, ListpackBuilder into) {
        readUnlocked(() -> {
            into.addAll(memory, readable(of) + LEAF_HEADER_BYTES, readable(of) + used(memory, of));
            return into;
        });
    }

    // -- adding

    /** Inserts an element, so that it has the given rank. The rank must be at most {@link #size}. */
    public void insert(long rank, MemorySegment bytes, long offset, int length) {
        long size = Listpack.elementBytes(bytes, offset, length);
        seekGap(rank, size);
        Listpack.write(bytes, offset, length, memory, makeGap(size));
        addElements(1);
    }

    /** Adds the elements of a listpack at the end. Each step adds as many as fit into a leaf. */
    public void addAll(MemorySegment from, long listpack) {
        long end = Listpack.end(from, listpack);
        long first = Listpack.first(listpack);
        while (first < end) {
            long next = Listpack.next(from, first);
            long count = 1;
            for (long at = next; at < end && count < leafEntriesMax; count++) {
                at = Listpack.next(from, at);
                if (at - first > leafBytesMax - LEAF_HEADER_BYTES) {
                    break;
                }
                next = at;
            }
            seekGap(size(), next - first);
            Segments.copy(from, first, memory, makeGap(next - first), next - first);
            addElements(count);
            first = next;
        }
    }

    /** Adds the elements of a listpack to an empty value, all in one leaf. Redis does the same when a listpack becomes a quicklist. */
    public void addLeafOf(MemorySegment from, long listpack) {
        long first = Listpack.first(listpack);
        long bytes = Listpack.end(from, listpack) - first;
        if (bytes > 0) {
            seekGap(0, bytes);
            Segments.copy(from, first, memory, makeGap(bytes), bytes);
            addElements(Listpack.count(from, listpack));
        }
    }

    /** Whether all elements are in one leaf. */
    public boolean isOneLeaf() {
        return head.leaves() == 1;
    }

    /** The size of all elements as one listpack. The method stops counting when the size exceeds {@code enough}. */
    public long packedBytes(long enough) {
        long bytes = Listpack.EMPTY_BYTES;
        seek(0);
        do {
            bytes += used(memory, leaf) - LEAF_HEADER_BYTES;
        } while (bytes <= enough && nextLeaf());
        return bytes;
    }

    /** Finds the place for a new element of {@code size} bytes. */
    private void seekGap(long rank, long size) {
        if (rank < size()) {
            place(seek(rank));
            if (at == leaf + LEAF_HEADER_BYTES && !fits(size) && previousLeaf()) {
                at = leafEnd();
            }
        } else {
            seekLastLeaf();
            at = leafEnd();
        }
    }

    private boolean fits(long size) {
        long elements = leafElements();
        return elements == 0 || (elements < leafEntriesMax && used(memory, leaf) + size <= leafBytesMax);
    }

    /**
     * Makes room for an element at the place that {@link #seekGap} has found, if necessary in a new leaf. Returns the address of
     * the room.
     */
    private long makeGap(long size) {
        if (fits(size)) {
            return splice(at, 0, Math.toIntExact(size));
        }
        compressInnerLeaves();
        if (at != leaf + LEAF_HEADER_BYTES && at != leafEnd()) {
            long rest = 0;
            for (long i = at; i < leafEnd(); i = after(i, 1)) {
                rest++;
            }
            splitAt(at, rest);
            at = leafEnd();
        }
        if (fits(size)) {
            return splice(at, 0, Math.toIntExact(size));
        }
        boolean before = at != leafEnd();
        int used = Math.toIntExact(LEAF_HEADER_BYTES + size);
        int room = Math.min(leafBytesMax, SAFE_LIMIT_BYTES);
        boolean roomy = isLong() && (before ? isFirstLeaf() : isLastLeaf()) && size * ROOMY_LEAF_ELEMENTS_MIN <= room;
        trimLeaf();
        makeRoom();
        long made = roomy ? allocate(room) : allocateLeaf(used);
        used(memory, made, used);
        Listpack.writeEnd(memory, made + LEAF_HEADER_BYTES + size);
        if (before) {
            addLeafBefore(made);
        } else {
            addLeaf(made, 0);
            stepRight();
        }
        return made + LEAF_HEADER_BYTES;
    }

    private boolean isLong() {
        return head.bytes() >= ROOMY_LIST_BYTES_MIN;
    }

    @Override
    boolean fitsSameCell(int used, int newUsed) {
        if (isLong() && (isFirstLeaf() || isLastLeaf())) {
            long capacity = heap.capacity(leaf);
            if (capacity <= SAFE_LIMIT_BYTES) {
                return newUsed < capacity;
            }
        }
        return super.fitsSameCell(used, newUsed);
    }

    // -- changing and removing

    /** Replaces the element that {@link #at} has found. */
    public void set(long rank, MemorySegment bytes, long offset, int length) {
        at(rank);
        int before = (int) (after(at, 1) - at);
        long after = Listpack.elementBytes(bytes, offset, length);
        if (after <= before || leafElements() == 1 || used(memory, leaf) - before + after <= leafBytesMax) {
            Listpack.write(bytes, offset, length, memory, splice(at, before, Math.toIntExact(after)));
        } else {
            // A snapshot may own the leaf. Copy it now, so that the removal below cannot fail.
            splice(at, 0, 0);
            insert(rank, bytes, offset, length);
            remove(rank + 1, 1);
        }
    }

    /** Removes {@code count} elements from a rank on. */
    public void remove(long rank, long count) {
        if (count > 1) {
            prepareRemoval(rank, count);
        }
        long left = count;
        while (left > 0) {
            long index = seekElement(rank);
            long elements = leafElements();
            long removed = Math.min(left, elements - index);
            if (removed == elements && head.leaves() > 1) {
                ownPath();
            } else {
                place(index);
                long end = index + removed == elements ? leafEnd() : after(at, removed);
                splice(at, (int) (end - at), 0);
            }
            addElements(-removed);
            settle();
            left -= removed;
        }
    }

    /** Makes sure that there is memory for the removal of these elements, also after other elements were added. */
    public void prepareRemoval(long rank, long count) {
        if (head.isNoted() || head.savedBytes() > 0) {
            own(rank, count);
        }
    }

    /** Copies the nodes above some elements if a snapshot owns these nodes, and opens the leaves at both borders. */
    private void own(long rank, long count) {
        long at = rank;
        while (at < rank + count) {
            long index = seek(at);
            long elements = leafElements();
            // The last of these leaves may become the only leaf of the tree. It is then kept and emptied.
            if (index > 0 || elements >= rank + count - at) {
                splice(leafEnd(), 0, 0);
            } else {
                ownPath();
            }
            at += elements - index;
        }
    }
}
