package io.granary.slots.tree;

import io.granary.resp.Segments;
import io.granary.slots.memory.Layouts;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.memory.NativeMemory;
import java.lang.foreign.MemorySegment;

/**
 * The bytes of a large value, in their order. Each byte counts as an element, so a position in the value is the rank of a byte.
 * The tree does not know what the bytes mean: a leaf may end in the middle of anything.
 *
 * <p>The bytes that a caller passes to a method must not lie in the same value.
 */
public final class ByteTree extends BlockTree {
    /** The largest leaf. It fills its cell, so a value that was written at once wastes no memory. */
    private static final int LEAF_BYTES_MAX = 2048;

    private static final MemorySegment ZEROS = Layouts.nativeCopy(new byte[LEAF_BYTES_MAX - LEAF_HEADER_BYTES]);

    // The numbers in the head.
    private static final int BOOKMARK = 0;
    private static final int BOOKMARK_LABEL = 1;

    public ByteTree(NativeMemory memory) {
        super(memory, TreeKind.BYTES, LEAF_BYTES_MAX, 0);
    }

    // -- reading

    /** Finds the leaf with a position, which must be below {@link #size}. Returns the position of the first byte of this leaf. */
    public long find(long position) {
        return position - seek(position);
    }

    /** Moves to the next leaf; returns false after the last one. The value must not have changed since {@link #find}. */
    public boolean next() {
        return nextLeaf();
    }

    /** The address of the first byte in the leaf that was found last. */
    public long leafAddress() {
        return leaf + LEAF_HEADER_BYTES;
    }

    /** The number of bytes in the leaf that was found last. */
    public long leafBytes() {
        return (long) used(memory, leaf) - LEAF_HEADER_BYTES;
    }

    /** The address of the byte at a position. It is valid until the value changes. */
    public long address(long position) {
        return addressOf(seek(position));
    }

    /** Copies bytes out of the value. */
    public void read(long position, MemorySegment into, long offset, long length) {
        long done = 0;
        while (done < length) {
            long index = seek(position + done);
            long count = Math.min(length - done, leafElements() - index);
            Segments.copy(memory, addressOf(index), into, offset + done, count);
            done += count;
        }
    }

    /** Gives access to a leaf that a snapshot reads. The leaf may belong to another value than the selected one. */
    public void show(long of) {
        leaf = of;
    }

    // -- the bookmark

    /**
     * Remembers a position that a reader has taken long to find, in place of an earlier one. The value forgets it when bytes are inserted,
     * replaced or removed at or before it, but not after a {@link #write}.
     *
     * @param label what the position means to the reader
     */
    public void bookmark(long position, long label) {
        head.number(BOOKMARK, position);
        head.number(BOOKMARK_LABEL, label);
    }

    /** The remembered position; 0 if there is none. */
    public long bookmark() {
        return head.number(BOOKMARK);
    }

    public long bookmarkLabel() {
        return head.number(BOOKMARK_LABEL);
    }

    private void beforeChange(long position) {
        if (position <= bookmark()) {
            bookmark(0, 0);
        }
    }

    // -- changes

    /** Inserts bytes before a position, or at the end. If there is no memory for all of them, the value does not change. */
    public void insert(long position, MemorySegment from, long offset, long length) {
        beforeChange(position);
        long done = 0;
        try {
            while (done < length) {
                done += insertSome(position + done, from, offset + done, length - done);
            }
        } catch (MemoryExhaustedException e) {
            remove(position, done);
            throw e;
        }
    }

    /** Inserts as many bytes as one leaf can take. Returns their number, which is 0 if the leaf was only split. */
    private int insertSome(long position, MemorySegment from, long offset, long length) {
        long at = position == 0 ? addressOf(seek(0)) : addressOf(seek(position - 1)) + 1;
        int room = LEAF_BYTES_MAX - used(memory, leaf);
        if (length > room && at != leafEnd()) {
            if (position == 0) {
                return addFirstLeaf(from, offset, length);
            }
            splitAt(at, leafEnd() - at);
            return 0;
        }
        int count = (int) Math.min(length, room > 0 ? room : LEAF_BYTES_MAX - LEAF_HEADER_BYTES);
        long target;
        if (room > 0) {
            target = splice(at, 0, count);
        } else {
            makeRoom();
            addLeaf(allocateLeaf(LEAF_HEADER_BYTES + count), 0);
            stepRight();
            target = leaf + LEAF_HEADER_BYTES;
        }
        Segments.copy(from, offset, memory, target, count);
        addElements(count);
        return count;
    }

    private int addFirstLeaf(MemorySegment from, long offset, long length) {
        int count = (int) Math.min(length, LEAF_BYTES_MAX - LEAF_HEADER_BYTES);
        makeRoom();
        long made = allocateLeaf(LEAF_HEADER_BYTES + count);
        Segments.copy(from, offset, memory, made + LEAF_HEADER_BYTES, count);
        addLeafBefore(made);
        addElements(count);
        return count;
    }

    /** The address of a byte of the leaf. */
    private long addressOf(long index) {
        return leaf + LEAF_HEADER_BYTES + index;
    }

    /** Adds bytes at the end. Otherwise as {@link #insert}. */
    public void append(MemorySegment from, long offset, long length) {
        insert(size(), from, offset, length);
    }

    /** As {@link #append}, for bytes that are zero. */
    public void appendZeros(long length) {
        long before = size();
        try {
            for (long left = length; left > 0; left -= ZEROS.byteSize()) {
                append(ZEROS, 0, Math.min(left, ZEROS.byteSize()));
            }
        } catch (MemoryExhaustedException e) {
            remove(before, size() - before);
            throw e;
        }
    }

    /**
     * Replaces bytes with others. If there is no memory, the value does not change. Usually all of this happens within one leaf.
     */
    public void replace(long position, long removed, MemorySegment from, long offset, long added) {
        beforeChange(position);
        if (removed > 0) {
            long index = seek(position);
            long more = added - removed;
            if (index + removed <= leafElements() && removed < leafElements() && used(memory, leaf) + more <= LEAF_BYTES_MAX) {
                Segments.copy(from, offset, memory, splice(addressOf(index), (int) removed, (int) added), added);
                addElements(more);
                if (more < 0) {
                    settle();
                }
                return;
            }
        }
        // The old bytes go last: their removal needs no memory.
        own(position, removed);
        insert(position, from, offset, added);
        remove(position + added, removed);
    }

    /** Removes bytes. If a snapshot still needs them and there is no memory for copies, the value does not change. */
    public void remove(long position, long count) {
        beforeChange(position);
        own(position, count);
        long left = count;
        while (left > 0) {
            long index = seek(position);
            long removed = Math.min(left, leafElements() - index);
            if (removed == leafElements() && head.leaves() > 1) {
                ownPath();
            } else {
                splice(addressOf(index), (int) removed, 0);
            }
            addElements(-removed);
            settle();
            left -= removed;
        }
    }

    /** Makes sure that a later {@link #write} to these bytes, or their removal, needs no memory. */
    public void own(long position, long count) {
        if (!head.isNoted()) {
            return;
        }
        for (long at = position; at < position + count; ) {
            long index = seek(at);
            splice(addressOf(index), 0, 0);
            at += leafElements() - index;
        }
    }

    /** Overwrites bytes. If there is no memory for copies of leaves that a snapshot still needs, the value does not change. */
    public void write(long position, MemorySegment from, long offset, long length) {
        own(position, length);
        long done = 0;
        while (done < length) {
            long index = seek(position + done);
            long count = Math.min(length - done, leafElements() - index);
            Segments.copy(from, offset + done, memory, splice(addressOf(index), 0, 0), count);
            done += count;
        }
    }
}
