package io.granary.slots.hash;

import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.FieldEntry;
import io.granary.slots.tree.FieldTree;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/** Iterates over the fields of a hash. The hash must not change meanwhile. */
public final class HashCursor {

    private final PackedElement field = new PackedElement();
    private final PackedElement value = new PackedElement();
    private final MemorySegment memory;
    private final int step;

    /** The tree of a large hash, else null. */
    private final @Nullable FieldTree tree;

    private long element;
    private long expiryMs;

    /** Iterates over a large hash. Nothing else may use the tree meanwhile. */
    HashCursor(FieldTree tree) {
        this.tree = tree;
        this.memory = tree.entry().memory();
        this.step = 0;
        tree.rewind();
    }

    /** Iterates over a listpack from an element on. Each field consists of {@code step} elements. */
    HashCursor(MemorySegment memory, long first, int step) {
        this.tree = null;
        this.memory = memory;
        this.element = first;
        this.step = step;
    }

    /** Moves to the next field. The first call moves to the first field. Returns false after the last field. */
    public boolean next() {
        if (tree != null) {
            boolean more = tree.next();
            if (more) {
                read(tree.entry());
            }
            return more;
        }
        if (Listpack.isEnd(memory, element)) {
            return false;
        }
        field.read(memory, element);
        element = Listpack.next(memory, element);
        value.read(memory, element);
        element = Listpack.next(memory, element);
        expiryMs = HashValue.NO_EXPIRY;
        if (step == 3) {
            expiryMs = HashValue.expiry(memory, element);
            element = Listpack.next(memory, element);
        }
        return true;
    }

    private void read(FieldEntry entry) {
        field.read(memory, entry.fieldOffset(), entry.fieldLength());
        value.read(memory, entry.valueOffset(), entry.valueLength());
        expiryMs = entry.expiryMs();
    }

    /** The present field. It is valid until {@link #next}, like its value and its expiry. */
    public PackedElement field() {
        return field;
    }

    public PackedElement value() {
        return value;
    }

    /** The expiry as unix time in milliseconds, or {@link HashValue#NO_EXPIRY}. */
    public long expiryMs() {
        return expiryMs;
    }
}
