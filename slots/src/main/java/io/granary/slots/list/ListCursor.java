package io.granary.slots.list;

import io.granary.slots.keyspace.PackedValue;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.PlaceTree;
import java.lang.foreign.MemorySegment;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Iterates over the elements of a list in either direction. The list must not change meanwhile. */
public final class ListCursor {

    private final MemorySegment memory;
    private final boolean backwards;
    private final PackedElement element = new PackedElement();

    /** The tree of a large list, else null. */
    private final @Nullable PlaceTree tree;

    /** The elements of a small list, else null. */
    private final @Nullable PackedValue packed;

    /** Places in a small list. They are no addresses, because SORT reads other values meanwhile, which may end the list's view. */
    private long next;
    private long current;
    private long elementBytes;

    ListCursor(PackedValue packed, long first, boolean backwards) {
        this.memory = packed.memory();
        this.packed = packed;
        this.next = first;
        this.backwards = backwards;
        this.tree = null;
    }

    /** @param tree shows the list, and must not be used for anything else meanwhile */
    ListCursor(PlaceTree tree, long index, boolean backwards) {
        this.memory = tree.memory();
        this.packed = null;
        this.backwards = backwards;
        this.tree = tree;
        if (index >= 0 && index < tree.size()) {
            tree.at(index);
        } else {
            next = -1;
        }
    }

    /** Moves to the next element. The first call moves to the first element. Returns false after the last element. */
    public boolean next() {
        if (tree != null) {
            return next(tree);
        }
        long start = Objects.requireNonNull(packed).start();
        if (next < 0 || Listpack.isEnd(memory, start + next)) {
            return false;
        }
        current = next;
        elementBytes = element.readAndMeasure(memory, start + current);
        if (!backwards) {
            next = current + elementBytes;
        } else {
            next = current == Listpack.first(0) ? -1 : Listpack.previous(memory, start + current) - start;
        }
        return true;
    }

    private boolean next(PlaceTree list) {
        // the constructor has already found the first element
        if (next < 0 || (current > 0 && !(backwards ? list.previous() : list.next(elementBytes)))) {
            return false;
        }
        current++;
        elementBytes = list.read(element);
        return true;
    }

    /** The element; valid until {@link #next}. */
    public PackedElement element() {
        return element;
    }
}
