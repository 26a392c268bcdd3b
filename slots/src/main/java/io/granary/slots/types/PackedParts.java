package io.granary.slots.types;

import io.granary.slots.command.PartSource;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tree.CutNote;
import io.granary.slots.tree.Trees;
import io.granary.slots.tree.ValueHead;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A large value as a sequence of small ones. Each leaf of its tree is packed in the format of a small value of the same type.
 * So RDB files, payloads and slot moves need no separate format for trees. For one thread.
 */
public final class PackedParts implements AutoCloseable {

    private final ValueKinds kinds;
    private final Trees trees;
    private final NativeBytes part = new NativeBytes();

    /** The type of the value that is being packed. It is set before any part is requested. */
    private ValueType type = ValueType.STRING;

    @SuppressWarnings("NullAway.Init")
    private ValueHead value;

    private PartSource rest = PartSource.NONE;

    public PackedParts(ValueKinds kinds, Trees trees) {
        this.kinds = kinds;
        this.trees = trees;
    }

    /**
     * Begins with a large value in its state at the start of a snapshot. The caller then requests all its leaves, and after
     * them the {@link #rest}.
     */
    public void begin(CutNote note) {
        type = ValueType.ofKind(note.kind());
        value = note.head();
        trees.open(note);
        rest = kinds.of(type).rest(trees);
    }

    /** Packs a leaf as a listpack that begins at offset 0. The result is valid until the next call. */
    public NativeBytes leaf(long leaf) {
        part.clear();
        ListpackBuilder builder = new ListpackBuilder(part);
        kinds.of(type).pack(trees, value, leaf, builder);
        builder.end();
        return part;
    }

    /** Packs the next part of the data that the value has in addition to its leaves. Returns null if there are no more. */
    public @Nullable NativeBytes rest() {
        part.clear();
        ListpackBuilder builder = new ListpackBuilder(part);
        if (!rest.next(builder)) {
            return null;
        }
        builder.end();
        return part;
    }

    /** Passes all parts of a large value to the visitor, as listpacks that begin at offset 0. The caller holds the slot's lock. */
    public void forEach(SlotStore store, long record, Consumer<NativeBytes> visitor) {
        type = ValueType.of(store.type(record));
        trees.forEachLeaf(store, store.head(record), (of, leaf) -> {
            value = of;
            visitor.accept(leaf(leaf));
        });
        rest = kinds.of(type).rest(trees);
        for (NativeBytes more = rest(); more != null; more = rest()) {
            visitor.accept(more);
        }
    }

    @Override
    public void close() {
        part.close();
    }
}
