package io.granary.persistence.rdb;

import io.granary.slots.bitmap.BitmapKind;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tree.IndexTree;
import io.granary.slots.tree.Trees;
import io.granary.slots.tree.ValueHead;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * The format of compressed bitmaps in an RDB: the length in bytes, and a string with a 64-bit Roaring bitmap in its portable format.
 * The string begins with the sizes of its containers. So a snapshot reads the tree several times, and a payload collects the containers
 * first.
 */
final class BitmapFormat extends ValueFormat {

    BitmapFormat() {
        super(ValueType.BITMAP, RdbFormat.TYPE_BITMAP);
    }

    // -- writing

    /** Writes a bitmap that was read from another RDB. */
    @Override
    void write(int rdbType, Encoding encoding, MemorySegment bytes, long offset, long length, RdbOutput out)
            throws IOException {
        MemorySegment pairs = bytes.asSlice(offset, length);
        for (long at = Listpack.first(0); !Listpack.isEnd(pairs, at); at = Listpack.skip(pairs, at, 2)) {
            if (Listpack.integer(pairs, at) == BitmapKind.LENGTH) {
                begin(Listpack.integer(pairs, Listpack.next(pairs, at)), out);
            }
        }
        part(rdbType, pairs, out);
        end(rdbType, out);
    }

    @Override
    boolean writeTree(Trees trees, RdbOutput out) throws IOException {
        out.length(IndexTree.note(trees.indexed().head()));
        PortableBitmapWriter.write(new BitmapContainers.InTree(trees.indexed()), out);
        return true;
    }

    @Override
    void begin(int rdbType, ValueHead value, RdbOutput out) throws IOException {
        begin(IndexTree.note(value), out);
    }

    private static void begin(long length, RdbOutput out) throws IOException {
        out.length(length);
        out.collected().clear();
    }

    @Override
    void part(int rdbType, MemorySegment bytes, RdbOutput out) {
        BitmapContainers.Collected.add(bytes, out.collected());
    }

    @Override
    void end(int rdbType, RdbOutput out) throws IOException {
        PortableBitmapWriter.write(new BitmapContainers.Collected(out.collected()), out);
        out.collected().clear();
    }

    // -- reading

    @Override
    @Nullable RdbEntries entries(int rdbType, RdbInput in) throws IOException {
        return PortableBitmapReader.begin(in);
    }

    /** The reader has checked everything. */
    @Override
    Encoding whole(int rdbType, RdbInput in, NativeBytes entries) {
        return Encoding.RAW;
    }
}
