package io.granary.persistence.rdb;

import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.pathhash.PathHashKind;
import io.granary.slots.tree.ValueHead;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * The formats of path hashes in an RDB. Valkey 9.2 writes type 23, in which each path has the number of its fields. In the RDBs of
 * Redis, and so in those of Granary, this number is another type. So Granary writes path hashes as values of a module: the number of
 * entries, and each entry as a string.
 */
final class PathHashFormat extends ValueFormat {

    private static final String MODULE = "path-hash";
    private static final int ENCODING = 1;

    PathHashFormat() {
        super(ValueType.PATH_HASH, MODULE, RdbFormat.TYPE_PATH_HASH);
    }

    // -- writing

    @Override
    void write(int rdbType, Encoding encoding, MemorySegment bytes, long offset, long length, RdbOutput out)
            throws IOException {
        MemorySegment entries = bytes.asSlice(offset, length);
        begin(Listpack.count(entries, 0), out);
        part(rdbType, entries, out);
        end(rdbType, out);
    }

    @Override
    void begin(int rdbType, ValueHead value, RdbOutput out) throws IOException {
        begin(value.elements(), out);
    }

    private static void begin(long entries, RdbOutput out) throws IOException {
        out.length(ModuleData.id(MODULE, ENCODING));
        ModuleData.unsigned(entries, out);
    }

    @Override
    void part(int rdbType, MemorySegment bytes, RdbOutput out) throws IOException {
        PackedElement entry = new PackedElement();
        for (long at = Listpack.first(0); !Listpack.isEnd(bytes, at); at = Listpack.next(bytes, at)) {
            out.length(ModuleData.STRING);
            out.string(entry.read(bytes, at));
        }
    }

    @Override
    void end(int rdbType, RdbOutput out) throws IOException {
        out.length(ModuleData.END);
    }

    // -- reading

    @Override
    @Nullable RdbEntries entries(int rdbType, RdbInput in) throws IOException {
        return rdbType == RdbFormat.TYPE_PATH_HASH ? paths(in) : entries(in);
    }

    /** Reads a path with all its fields at a time. */
    private static RdbEntries paths(RdbInput in) throws IOException {
        return in.entries("a number of paths", into -> {
            try (NativeBytes path = new NativeBytes(); NativeBytes field = new NativeBytes(); NativeBytes value = new NativeBytes()) {
                in.string(path);
                long fields = in.length(Long.MAX_VALUE, "a number of fields");
                if (fields == 0) {
                    throw in.refusal("a path has no field");
                }
                for (long i = 0; i < fields; i++) {
                    in.string(field);
                    in.string(value);
                    if (!PathHashKind.fits(path.length(), field.length(), value.length())) {
                        throw in.refusal("a field of a path hash is too long");
                    }
                    PathHashKind.pack(path, field, value, into);
                }
            }
        });
    }

    private static RdbEntries entries(RdbInput in) throws IOException {
        long count = ModuleData.unsigned(in);
        if (count <= 0) {
            throw in.refusal("a path hash is empty");
        }
        long[] left = {count};
        return new RdbEntries(count, into -> {
            try (NativeBytes entry = new NativeBytes()) {
                ModuleData.string(in, entry);
                into.add(entry.segment(), 0, (int) entry.length());
            }
            if (--left[0] == 0 && in.length() != ModuleData.END) {
                throw in.refusal("there is more after a path hash");
            }
        });
    }

    @Override
    Encoding whole(int rdbType, RdbInput in, NativeBytes entries) throws IOException {
        if (Listpack.isEnd(entries.segment(), Listpack.first(0))) {
            throw in.refusal("a path hash is empty");
        }
        return Encoding.RAW;
    }
}
