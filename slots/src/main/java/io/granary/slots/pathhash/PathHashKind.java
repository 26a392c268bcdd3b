package io.granary.slots.pathhash;

import io.granary.slots.command.Effects;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.TreeOnlyKind;
import io.granary.slots.command.ValueDigest;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.ScoreTree;
import io.granary.slots.tree.Trees;
import io.granary.slots.tree.ValueHead;
import java.lang.foreign.MemorySegment;

/** The path hash type, as the rest of the server uses it. A part of a path hash is a listpack of {@link PathEntry entries}. */
public final class PathHashKind extends TreeOnlyKind<ScoreTree> {

    /** The most bytes of an entry. */
    private static final long ENTRY_BYTES_MAX = Integer.MAX_VALUE - 64;

    @Override
    public ValueType type() {
        return ValueType.PATH_HASH;
    }

    @Override
    public FeatureLevel since(Encoding encoding) {
        return FeatureLevel.V0_7_0;
    }

    @Override
    public void digest(SlotStore store, long record, ValueDigest digest) {
        ScoreTree tree = treeOf(store, record);
        tree.at(0);
        do {
            digest.ordered(tree.entry().memory(), tree.entry().memberOffset(), tree.entry().memberLength());
        } while (tree.next());
    }

    /** Whether an entry can hold strings of these lengths. Each byte of a path or a field may take two. */
    public static boolean fits(long path, long field, long value) {
        return 2 * (path + field) + value <= ENTRY_BYTES_MAX;
    }

    /** Packs an entry whose strings {@link #fits fit}, for a reader of another format. */
    public static void pack(NativeBytes path, NativeBytes field, NativeBytes value, ListpackBuilder into) {
        try (NativeBytes entry = new NativeBytes()) {
            new PathKey(entry).path(path.segment(), 0, path.length()).field(field.segment(), 0, field.length());
            entry.append(value.segment(), 0, value.length());
            into.add(entry.segment(), 0, (int) entry.length());
        }
    }

    // -- parts

    @Override
    protected ScoreTree treeOfType(Trees trees) {
        return trees.sortedSet();
    }

    @Override
    public void pack(Trees trees, ValueHead value, long leaf, ListpackBuilder into) {
        trees.sortedSet().readLeaf(leaf, entry -> into.add(entry.memory(), entry.memberOffset(), entry.memberLength()));
    }

    @Override
    public void add(ScoreTree tree, MemorySegment bytes, long listpack) {
        PathHashValue value = new PathHashValue(SlotStore.NONE, tree);
        PathEntry entry = new PathEntry();
        PackedElement element = new PackedElement();
        try (NativeBytes buffer = new NativeBytes()) {
            PathKey key = new PathKey(buffer);
            for (long at = Listpack.first(listpack); !Listpack.isEnd(bytes, at); at = Listpack.next(bytes, at)) {
                element.read(bytes, at);
                if (!entry.read(element.bytes(), element.offset(), element.length())) {
                    throw Errors.BAD_DATA_FORMAT;
                }
                NativeBytes path = entry.path();
                key.path(path.segment(), 0, path.length());
                NativeBytes field = entry.field();
                key.field(field.segment(), 0, field.length());
                if (!value.set(key, entry.bytes(), entry.valueOffset(), (int) entry.valueLength())) {
                    throw Errors.BAD_DATA_FORMAT;
                }
            }
        }
    }

    @Override
    public void repeat(Effects effects, SlotStore store, long record, MemorySegment bytes, long listpack) {
        effects.request(store, record, 2 + 5 * (int) Listpack.count(bytes, listpack), "PHMSET");
        PathEntry entry = new PathEntry();
        PackedElement element = new PackedElement();
        for (long at = Listpack.first(listpack); !Listpack.isEnd(bytes, at); at = Listpack.next(bytes, at)) {
            element.read(bytes, at);
            entry.read(element.bytes(), element.offset(), element.length());
            NativeBytes path = entry.path();
            effects.argCopy(path.segment(), 0, path.length()).arg("FIELDS").arg(1);
            NativeBytes field = entry.field();
            effects.argCopy(field.segment(), 0, field.length());
            effects.argCopy(entry.bytes(), entry.valueOffset(), entry.valueLength());
        }
    }
}
