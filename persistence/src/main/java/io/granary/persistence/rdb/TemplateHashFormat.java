package io.granary.persistence.rdb;

import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * The formats of hashes that have the names of their fields in common ({@link HashTemplates}), as HIMPORT of Redis 8.10 makes them.
 * This class reads them as ordinary hashes, and never writes them.
 */
final class TemplateHashFormat extends ValueFormat {

    private final HashFormat hashes = new HashFormat();

    TemplateHashFormat() {
        super(ValueType.HASH, RdbFormat.TYPE_HASH_OWN_TEMPLATE, RdbFormat.TYPE_HASH_TEMPLATE, RdbFormat.TYPE_HASH_VALUES_OWN_TEMPLATE,
                RdbFormat.TYPE_HASH_VALUES_TEMPLATE);
    }

    /** Reads the values of a large hash one by one. */
    @Override
    @Nullable RdbEntries entries(int rdbType, RdbInput in) throws IOException {
        if (rdbType != RdbFormat.TYPE_HASH_VALUES_OWN_TEMPLATE && rdbType != RdbFormat.TYPE_HASH_VALUES_TEMPLATE) {
            return null;
        }
        NativeBytes names = rdbType == RdbFormat.TYPE_HASH_VALUES_TEMPLATE
                ? in.templates().get(in.length(), in) : in.templates().readOnly(in);
        long[] name = {Listpack.first(0)};
        return new RdbEntries(Listpack.count(names.segment(), 0), into -> {
            into.copy(names.segment(), name[0], 1);
            name[0] = Listpack.next(names.segment(), name[0]);
            in.elements(into, 1);
            into.add(0);
        });
    }

    @Override
    Encoding whole(int rdbType, RdbInput in, NativeBytes entries) throws IOException {
        return hashes.whole(RdbFormat.TYPE_HASH, in, entries);
    }

    /** Reads the values of a small hash. They are a listpack, which begins with the number of the template. */
    @Override
    Encoding read(int rdbType, RdbInput in, NativeBytes into) throws IOException {
        NativeBytes own = rdbType == RdbFormat.TYPE_HASH_OWN_TEMPLATE ? in.templates().readOnly(in) : null;
        try (NativeBytes packed = new NativeBytes()) {
            in.listpack(packed);
            MemorySegment values = packed.segment();
            long value = Listpack.first(0);
            if (Listpack.isEnd(values, value) || !Listpack.isInteger(values, value)) {
                throw in.refusal("a hash has no template");
            }
            MemorySegment names = (own != null ? own : in.templates().get(Listpack.integer(values, value), in)).segment();
            if (Listpack.count(names, 0) != Listpack.count(values, 0) - 1) {
                throw in.refusal("a hash does not have a value for each field of its template");
            }
            ListpackBuilder fields = new ListpackBuilder(into);
            for (long name = Listpack.first(0); !Listpack.isEnd(names, name); name = Listpack.next(names, name)) {
                value = Listpack.next(values, value);
                fields.copy(names, name, 1);
                fields.copy(values, value, 1);
                fields.add(0);
            }
            fields.end();
        }
        return whole(rdbType, in, into);
    }

    // -- never written

    @Override
    int rdbType(Encoding encoding, int version) {
        return hashes.rdbType(encoding, version);
    }

    @Override
    void write(int rdbType, Encoding encoding, MemorySegment bytes, long offset, long length, RdbOutput out)
            throws IOException {
        hashes.write(rdbType, encoding, bytes, offset, length, out);
    }
}
