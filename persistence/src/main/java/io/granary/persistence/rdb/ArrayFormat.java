package io.granary.persistence.rdb;

import io.granary.slots.array.ArrayKind;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.IndexTree;
import io.granary.slots.tree.ValueHead;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The format of arrays in an RDB: the number of elements, the last index that ARINSERT has written, and each element with its index.
 * A tag before an element tells how Redis stores it: as a string, an integer or a double.
 */
final class ArrayFormat extends ValueFormat {

    private static final int STRING = 0;
    private static final int INTEGER = 1;
    private static final int DOUBLE = 2;
    private static final int SHORT_STRING = 3;

    /** The longest string with its own tag. */
    private static final int SHORT_BYTES_MAX = 7;

    ArrayFormat() {
        super(ValueType.ARRAY, RdbFormat.TYPE_ARRAY);
    }

    // -- writing

    /** Writes an array that was read from another RDB. */
    @Override
    void write(int rdbType, Encoding encoding, MemorySegment bytes, long offset, long length, RdbOutput out)
            throws IOException {
        MemorySegment pairs = bytes.asSlice(offset, length);
        long elements = Listpack.count(pairs, 0) / 2;
        long cursor = 0;
        for (long at = Listpack.first(0); !Listpack.isEnd(pairs, at); at = Listpack.skip(pairs, at, 2)) {
            if (Listpack.integer(pairs, at) == ArrayKind.CURSOR) {
                cursor = Listpack.integer(pairs, Listpack.next(pairs, at));
                elements--;
            }
        }
        begin(elements, cursor, out);
        part(rdbType, pairs, out);
    }

    @Override
    void begin(int rdbType, ValueHead value, RdbOutput out) throws IOException {
        begin(value.elements(), IndexTree.note(value), out);
    }

    private static void begin(long elements, long cursor, RdbOutput out) throws IOException {
        out.length(elements);
        out.length(cursor == 0 ? 0 : 1);
        if (cursor != 0) {
            out.length(cursor - 1);
        }
    }

    @Override
    void part(int rdbType, MemorySegment bytes, RdbOutput out) throws IOException {
        PackedElement element = new PackedElement();
        for (long at = Listpack.first(0); !Listpack.isEnd(bytes, at); at = Listpack.skip(bytes, at, 2)) {
            long index = Listpack.integer(bytes, at);
            long value = Listpack.next(bytes, at);
            if (index == ArrayKind.CURSOR) {
                continue;
            }
            out.length(index);
            if (Listpack.isInteger(bytes, value)) {
                out.length(INTEGER);
                out.littleEndianLong(Listpack.integer(bytes, value));
            } else {
                element.read(bytes, value);
                out.length(element.length() <= SHORT_BYTES_MAX ? SHORT_STRING : STRING);
                out.string(element);
            }
        }
    }

    // -- reading

    @Override
    @Nullable RdbEntries entries(int rdbType, RdbInput in) throws IOException {
        long count = in.length(Long.MAX_VALUE, "a number of elements");
        long cursor = in.length(1, "the mark of a cursor") == 0 ? 0 : in.length() + 1;
        return new RdbEntries(count, new Elements(in, cursor));
    }

    /** Reads the elements. The cursor comes before the first one. */
    private static final class Elements implements RdbEntries.Reader {

        private final RdbInput in;
        private long cursor;

        Elements(RdbInput in, long cursor) {
            this.in = in;
            this.cursor = cursor;
        }

        @Override
        public void next(ListpackBuilder into) throws IOException {
            if (cursor != 0) {
                into.add(ArrayKind.CURSOR);
                into.add(cursor);
                cursor = 0;
            }
            long index = in.length();
            if (index == ArrayKind.CURSOR) {
                throw in.refusal("an array has no index " + Long.toUnsignedString(index));
            }
            into.add(index);
            int tag = (int) in.length(SHORT_STRING, "the kind of an element");
            switch (tag) {
                case INTEGER -> into.add(in.littleEndianLong());
                case DOUBLE -> text(Double.longBitsToDouble(in.littleEndianLong()), into);
                default -> in.elements(into, 1);
            }
        }

        private static void text(double value, ListpackBuilder into) {
            byte[] bytes = ArrayKind.text(value).getBytes(StandardCharsets.US_ASCII);
            try (Arena arena = Arena.ofConfined()) {
                into.add(arena.allocateFrom(ValueLayout.JAVA_BYTE, bytes), 0, bytes.length);
            }
        }
    }

    @Override
    Encoding whole(int rdbType, RdbInput in, NativeBytes entries) throws IOException {
        if (Listpack.isEnd(entries.segment(), Listpack.first(0)) || !UniqueElements.areUnique(entries.segment(), 2)) {
            throw in.damage("an array is damaged: it is empty, or has an index twice");
        }
        return Encoding.RAW;
    }
}
