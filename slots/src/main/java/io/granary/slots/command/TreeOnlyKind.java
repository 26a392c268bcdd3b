package io.granary.slots.command;

import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.packed.Listpack;
import io.granary.slots.tree.BlockTree;
import io.granary.slots.tree.Trees;
import java.lang.foreign.MemorySegment;

/** A type whose values are always trees. Only an empty value is packed: it is the beginning of one whose parts will follow. */
public abstract class TreeOnlyKind<T extends BlockTree> implements ValueKind {

    /** The one of the trees that gives access to the values of this type. */
    protected abstract T treeOfType(Trees trees);

    /**
     * Adds a valid listpack with a part of a value.
     *
     * @throws CommandException if the listpack is no part of a value of this type
     */
    public abstract void add(T tree, MemorySegment bytes, long listpack);

    /** The tree of a value that is not empty. */
    protected final T treeOf(SlotStore store, long record) {
        T tree = treeOfType(store.newTrees());
        tree.open(store, store.head(record));
        return tree;
    }

    @Override
    public final boolean arrivesAsTree(long length) {
        return length > Listpack.EMPTY_BYTES;
    }

    @Override
    public final long tree(SlotStore store, MemorySegment bytes, long listpack, long length) {
        T tree = treeOfType(store.newTrees());
        return TreeGrowth.create(tree, store, () -> add(tree, bytes, listpack));
    }

    @Override
    public final long add(SlotStore store, long record, long hash, MemorySegment bytes, long listpack, CollectionLimits limits) {
        T tree = treeOfType(store.newTrees());
        long grown = TreeGrowth.openToAdd(tree, store, record, hash);
        add(tree, bytes, listpack);
        return grown;
    }
}
