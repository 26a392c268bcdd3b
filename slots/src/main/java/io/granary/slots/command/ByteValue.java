package io.granary.slots.command;

import io.granary.slots.keyspace.PackedValue;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.ByteTree;
import java.lang.foreign.MemorySegment;

/**
 * A value that is one sequence of bytes, such as a JSON document. Up to {@link PackedValue#BYTES_MAX} bytes lie in the record, and
 * a longer value is a {@link ByteTree}. A part of a tree is a listpack with one element: some bytes of the value.
 */
public final class ByteValue {

    private ByteValue() {}

    /** Creates a tree with these bytes. Returns its head. */
    public static long tree(ByteTree tree, SlotStore store, MemorySegment bytes, long offset, long length) {
        return TreeGrowth.create(tree, store, () -> tree.append(bytes, offset, length));
    }

    /** Moves a value to a tree if it is too large for a record. If memory runs out, it stays there. Returns the record. */
    public static long grow(ByteTree tree, SlotStore store, long record, long hash) {
        if (store.valueLength(record) <= PackedValue.BYTES_MAX) {
            return record;
        }
        return TreeGrowth.grow(tree, store, record, hash,
                () -> tree.append(store.memory(), store.valueOffset(record), store.valueLength(record)));
    }

    public static void pack(ByteTree tree, long leaf, ListpackBuilder into) {
        tree.show(leaf);
        into.add(tree.memory(), tree.leafAddress(), (int) tree.leafBytes());
    }

    /**
     * Appends a part to a value, which is a tree or still empty. Then {@code tree} has selected the value. Returns the record, which
     * may have moved.
     */
    public static long append(ByteTree tree, SlotStore store, long record, long hash, MemorySegment bytes, long listpack) {
        long grown = TreeGrowth.openToAdd(tree, store, record, hash);
        PackedElement element = new PackedElement();
        for (long at = Listpack.first(listpack); !Listpack.isEnd(bytes, at); at = Listpack.next(bytes, at)) {
            element.read(bytes, at);
            tree.append(element.bytes(), element.offset(), element.length());
        }
        return grown;
    }
}
