package io.granary.slots.command;

import io.granary.slots.keyspace.PackedValue;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.ByteTree;
import io.granary.slots.tree.Trees;
import io.granary.slots.tree.ValueHead;
import java.lang.foreign.MemorySegment;

/**
 * A type whose values are one sequence of bytes, such as JSON. Up to {@link PackedValue#BYTES_MAX} bytes lie in the record, and a
 * longer value is a {@link ByteTree}. A part of a tree is a listpack with one element: some bytes of the value.
 */
public abstract class ByteKind implements ValueKind {

    /**
     * Checks a value after a part was appended. More parts may follow.
     *
     * @throws CommandException if the value is damaged
     */
    protected abstract void checkReceived(ByteTree tree);

    /** Whether a value has all bytes that its beginning announces. */
    protected abstract boolean isComplete(ByteTree tree);

    /** Whether {@link #repeat} records nothing before the last part, and then one request with the whole value. */
    public abstract boolean isRepeatedWhole();

    /**
     * Checks a value to which no more parts will be added.
     *
     * @throws CommandException if the value is damaged
     */
    public final void requireValid(ByteTree tree) {
        if (!isComplete(tree)) {
            throw Errors.err("a value of the type " + type().text() + " is incomplete");
        }
        checkReceived(tree);
    }

    /** The tree of a large value. */
    protected static ByteTree treeOf(SlotStore store, long record) {
        ByteTree tree = store.newTrees().bytes();
        tree.open(store, store.head(record));
        return tree;
    }

    /** Follows the request that creates the key on replicas. */
    protected static void repeatExpiry(Effects effects, SlotStore store, long record) {
        if (store.expiry(record) >= 0) {
            effects.request(store, record, 3, "PEXPIREAT").arg(store.expiry(record));
        }
    }

    /** Creates a tree with these bytes. Returns its head. */
    public static long newTree(ByteTree tree, SlotStore store, MemorySegment bytes, long offset, long length) {
        return TreeGrowth.create(tree, store, () -> tree.append(bytes, offset, length));
    }

    /** Moves a value to a tree if it is too large for a record. If memory runs out, it stays there. Returns the record. */
    public static long moveToTree(ByteTree tree, SlotStore store, long record, long hash) {
        if (store.valueLength(record) <= PackedValue.BYTES_MAX) {
            return record;
        }
        return TreeGrowth.grow(tree, store, record, hash,
                () -> tree.append(store.memory(), store.valueOffset(record), store.valueLength(record)));
    }

    @Override
    public final long tree(SlotStore store, MemorySegment bytes, long offset, long length) {
        return newTree(store.newTrees().bytes(), store, bytes, offset, length);
    }

    @Override
    public final long tree(SlotStore store, NativeBytes bytes) {
        ByteTree tree = store.newTrees().bytes();
        return TreeGrowth.create(tree, store, () -> bytes.drain(tree::append));
    }

    @Override
    public final long grow(SlotStore store, long record, long hash) {
        return moveToTree(store.newTrees().bytes(), store, record, hash);
    }

    @Override
    public final void pack(Trees trees, ValueHead value, long leaf, ListpackBuilder into) {
        ByteTree tree = trees.bytes();
        tree.show(leaf);
        into.add(tree.memory(), tree.leafAddress(), (int) tree.leafBytes());
    }

    @Override
    public final long add(SlotStore store, long record, long hash, MemorySegment bytes, long listpack, CollectionLimits limits) {
        ByteTree tree = store.newTrees().bytes();
        long grown = TreeGrowth.openToAdd(tree, store, record, hash);
        PackedElement element = new PackedElement();
        for (long at = Listpack.first(listpack); !Listpack.isEnd(bytes, at); at = Listpack.next(bytes, at)) {
            element.read(bytes, at);
            tree.append(element.bytes(), element.offset(), element.length());
        }
        checkReceived(tree);
        if (isComplete(tree)) {
            arrived(store, grown, hash);
        }
        return grown;
    }
}
