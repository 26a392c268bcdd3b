package io.granary.slots.command;

import io.granary.slots.keyspace.Encoding;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.IndexTree;
import io.granary.slots.tree.Trees;
import io.granary.slots.tree.ValueHead;
import java.lang.foreign.MemorySegment;

/** A type whose values are always an {@link IndexTree}. A part of a value is a listpack with a number before each element. */
public abstract class IndexedKind extends TreeOnlyKind<IndexTree> {

    /** The number before the note of the tree, such as the cursor of an array. No element has this number. */
    public static final long NOTE = -1;

    /** Adds an element of a part. Returns false if it is invalid. */
    protected abstract boolean receive(IndexTree tree, long number, PackedElement element);

    /** Sets the note that a part has brought. Returns false if it is invalid. */
    protected abstract boolean receiveNote(IndexTree tree, long note);

    @Override
    public final int together(Encoding encoding) {
        return 2;
    }

    @Override
    protected final IndexTree treeOfType(Trees trees) {
        return trees.indexed();
    }

    @Override
    public final void pack(Trees trees, ValueHead value, long leaf, ListpackBuilder into) {
        trees.indexed().pack(leaf, into);
    }

    @Override
    public final void add(IndexTree tree, MemorySegment bytes, long listpack) {
        PackedElement element = new PackedElement();
        for (long at = Listpack.first(listpack); !Listpack.isEnd(bytes, at); at = Listpack.skip(bytes, at, 2)) {
            long value = Listpack.next(bytes, at);
            if (!Listpack.isInteger(bytes, at) || Listpack.isEnd(bytes, value)) {
                throw Errors.BAD_DATA_FORMAT;
            }
            long number = Listpack.integer(bytes, at);
            boolean valid = number == NOTE
                    ? Listpack.isInteger(bytes, value) && receiveNote(tree, Listpack.integer(bytes, value))
                    : receive(tree, number, element.read(bytes, value));
            if (!valid) {
                throw Errors.BAD_DATA_FORMAT;
            }
        }
    }
}
