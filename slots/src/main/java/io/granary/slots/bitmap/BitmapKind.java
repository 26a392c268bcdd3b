package io.granary.slots.bitmap;

import io.granary.slots.command.Effects;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.IndexedKind;
import io.granary.slots.command.PartSource;
import io.granary.slots.command.ValueDigest;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.IndexTree;
import io.granary.slots.tree.Trees;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * The type of compressed bitmaps, as the rest of the server uses it. A part of a bitmap is a listpack with a number before each {@link
 * Container}. The number -1, which no container has, stands before the length of the bitmap in bytes.
 */
public final class BitmapKind extends IndexedKind {

    /** The number before the length, in place of the number of a container. */
    public static final long LENGTH = NOTE;

    @Override
    public ValueType type() {
        return ValueType.BITMAP;
    }

    @Override
    public FeatureLevel since(Encoding encoding) {
        return FeatureLevel.V0_7_0;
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

    /** The length follows the containers. */
    @Override
    public PartSource rest(Trees trees) {
        return PartSource.of(LENGTH, IndexTree.note(trees.indexed().head()));
    }

    @Override
    protected boolean receive(IndexTree tree, long number, PackedElement element) {
        return CompressedBitmap.received(tree).receive(number, element.bytes(), element.offset(), element.length());
    }

    @Override
    protected boolean receiveNote(IndexTree tree, long note) {
        return CompressedBitmap.received(tree).receiveLength(note);
    }

    @Override
    public void repeat(Effects effects, SlotStore store, long record, MemorySegment bytes, long listpack) {
        effects.request(store, record, 3, "BITLOADCHUNK")
                .argCopy(bytes, listpack, Listpack.bytes(bytes, listpack));
    }
}
