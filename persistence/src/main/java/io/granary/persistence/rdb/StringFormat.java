package io.granary.persistence.rdb;

import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tree.ValueHead;
import java.io.IOException;
import java.lang.foreign.MemorySegment;

/** The format of strings in an RDB. It is the same in all versions. */
final class StringFormat extends ValueFormat {

    StringFormat() {
        super(ValueType.STRING, RdbFormat.TYPE_STRING);
    }

    @Override
    int rdbType(ValueHead value, int version) {
        throw new IllegalStateException("a string has no parts");
    }

    @Override
    void write(int rdbType, Encoding encoding, MemorySegment bytes, long offset, long length, RdbOutput out)
            throws IOException {
        out.string(bytes, offset, length);
    }

    @Override
    Encoding read(int rdbType, RdbInput in, NativeBytes into) throws IOException {
        in.string(into);
        return Encoding.RAW;
    }
}
