package io.granary.modules.json.document;

import io.granary.slots.tree.ByteTree;
import java.lang.foreign.MemorySegment;

/** A large document, which is changed in place. */
public final class LargeDocument extends EditableDocument {

    private final ByteTree tree;

    /** @param tree has opened the document */
    public LargeDocument(ByteTree tree) {
        this.tree = tree;
        document.at(tree);
    }

    @Override
    public void replace(long at, long removed, MemorySegment from, long offset, long added) {
        tree.replace(at, removed, from, offset, added);
        document.moved();
    }

    @Override
    public void own(long at, long count) {
        tree.own(at, count);
        document.moved();
    }

    @Override
    public void write(long at, MemorySegment from, long offset, long count) {
        tree.write(at, from, offset, count);
        document.moved();
    }
}
