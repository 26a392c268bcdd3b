package io.granary.slots.bitmap;

import io.granary.slots.command.CollectionLimits;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Effects;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.PartSource;
import io.granary.slots.command.TreeGrowth;
import io.granary.slots.command.ValueDigest;
import io.granary.slots.command.ValueKind;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.IndexTree;
import io.granary.slots.tree.Trees;
import io.granary.slots.tree.ValueHead;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * The type of compressed bitmaps, as the rest of the server uses it. A part of a bitmap is a listpack with a number before each {@link
 * Container}. The number -1, which no container has, stands before the length of the bitmap in bytes.
 */
public final class BitmapKind implements ValueKind {

    /** The number before the length, in place of the number of a container. */
    public static final long LENGTH = -1;

    private static final CommandException DAMAGED = Errors.err("Bad data format");

    @Override
    public ValueType type() {
        return ValueType.BITMAP;
    }

    @Override
    public int together(Encoding encoding) {
        return 2;
    }

    @Override
    public FeatureLevel since(Encoding encoding) {
        return FeatureLevel.RELEASE_3;
    }

    /** The form of the containers has no influence. */
    @Override
    public void digest(SlotStore store, long record, ValueDigest digest) {
        CompressedBitmap bits = CompressedBitmap.of(store, record);
        digest.ordered(Long.toString(bits.length()));
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment room = arena.allocate(Container.BYTES);
            for (long chunk = bits.nextChunk(0); chunk != Bits.NO_CHUNK; chunk = bits.nextChunk(chunk + 1)) {
                BitString bytes = bits.chunk(chunk, room);
                digest.ordered(Long.toString(chunk));
                digest.ordered(bytes.memory(), bytes.offset(), bytes.length());
            }
        }
    }

    // -- parts

    @Override
    public boolean arrivesAsTree(long length) {
        return length > Listpack.EMPTY_BYTES;
    }

    @Override
    public long tree(SlotStore store, MemorySegment bytes, long listpack, long length) {
        IndexTree tree = store.newTrees().indexed();
        return TreeGrowth.create(tree, store, () -> add(tree, bytes, listpack));
    }

    @Override
    public void pack(Trees trees, ValueHead value, long leaf, ListpackBuilder into) {
        trees.indexed().pack(leaf, into);
    }

    /** The length follows the containers. */
    @Override
    public PartSource rest(Trees trees) {
        return PartSource.of(LENGTH, IndexTree.note(trees.indexed().head()));
    }

    @Override
    public long add(SlotStore store, long record, long hash, MemorySegment bytes, long listpack, CollectionLimits limits) {
        IndexTree tree = store.newTrees().indexed();
        long grown = TreeGrowth.openToAdd(tree, store, record, hash);
        add(tree, bytes, listpack);
        return grown;
    }

    /** Adds a valid listpack with a part of a bitmap. */
    static void add(IndexTree tree, MemorySegment bytes, long listpack) {
        CompressedBitmap bits = CompressedBitmap.received(tree);
        PackedElement element = new PackedElement();
        for (long at = Listpack.first(listpack); !Listpack.isEnd(bytes, at); at = Listpack.skip(bytes, at, 2)) {
            long value = Listpack.next(bytes, at);
            if (!Listpack.isInteger(bytes, at) || Listpack.isEnd(bytes, value)) {
                throw DAMAGED;
            }
            long index = Listpack.integer(bytes, at);
            boolean length = index == LENGTH && Listpack.isInteger(bytes, value);
            element.read(bytes, value);
            if (length ? !bits.receiveLength(Listpack.integer(bytes, value))
                    : !bits.receive(index, element.bytes(), element.offset(), element.length())) {
                throw DAMAGED;
            }
        }
    }

    @Override
    public void repeat(Effects effects, SlotStore store, long record, MemorySegment bytes, long listpack) {
        effects.request(store, record, 3, "BITLOADCHUNK")
                .argCopy(bytes, listpack, Listpack.bytes(bytes, listpack));
    }
}
