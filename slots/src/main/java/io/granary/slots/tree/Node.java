package io.granary.slots.tree;

import static io.granary.resp.Segments.getInt;
import static io.granary.resp.Segments.getShort;
import static io.granary.resp.Segments.setInt;
import static io.granary.resp.Segments.setShort;

import io.granary.slots.memory.Reference;
import java.lang.foreign.MemorySegment;

/**
 * The format of an inner node in its cell.
 *
 * <pre>
 * flags 1 | - 1 | number of children 2 | - 4 | an entry for each child, in order
 *
 * entry: reference 5 | number of elements below 4 | lowest key | summary of what is below
 * </pre>
 *
 * <p>The key of an entry is a lower bound for the keys below its child, and an upper bound for the keys below the previous child.
 * The key of the first child equals the key of the node in its parent.
 */
final class Node {
    static final int BYTES = 1024;
    static final int HEADER_BYTES = 8;

    /** Where the number of elements and the key begin within an entry. */
    static final int ELEMENTS = Reference.BYTES;

    static final int KEY = ELEMENTS + Integer.BYTES;

    private static final int CHILDREN = 2;

    private Node() {}

    static int children(MemorySegment memory, long node) {
        return getShort(memory, node + CHILDREN);
    }

    static void children(MemorySegment memory, long node, int children) {
        setShort(memory, node + CHILDREN, (short) children);
    }

    static long entry(long node, int index, int entryBytes) {
        return node + HEADER_BYTES + (long) index * entryBytes;
    }

    static long child(MemorySegment memory, long entry) {
        return Reference.read(memory, entry);
    }

    static long elements(MemorySegment memory, long entry) {
        return getInt(memory, entry + ELEMENTS) & 0xFFFFFFFFL;
    }

    static void elements(MemorySegment memory, long entry, long elements) {
        setInt(memory, entry + ELEMENTS, (int) elements);
    }
}
