package io.granary.persistence.rdb;

import io.granary.slots.keyspace.ValueType;
import java.io.IOException;
import java.util.List;
import java.util.function.Predicate;

/** The value types that can be read and written. To add a type, add a line here. */
final class ValueFormats {

    private static final List<ValueFormat> ALL = List.of(
            new StringFormat(),
            new HashFormat(),
            new ListFormat(),
            new SetFormat(),
            new SortedSetFormat(),
            new StreamFormat(),
            new JsonFormat(),
            new BloomFormat(),
            new ArrayFormat(),
            new VectorSetFormat(),
            new TemplateHashFormat(),
            new PathHashFormat(),
            new BitmapFormat(),
            new CuckooFormat(),
            new CountMinFormat(),
            new TopKFormat(),
            new TDigestFormat(),
            new TimeSeriesFormat());

    private ValueFormats() {}

    static ValueFormat of(ValueType type) {
        for (ValueFormat format : ALL) {
            if (format.type() == type) {
                return format;
            }
        }
        throw new IllegalArgumentException("a " + type.text() + " cannot be written");
    }

    /** Reads a value of this type, or the first part of a large one. Returns false if the type is not supported. */
    static boolean read(RdbDialect dialect, int rdbType, RdbInput in, RdbValue into) throws IOException {
        if (dialect == RdbDialect.REDIS
                && (rdbType == RdbFormat.TYPE_HASH_EXPIRING_VALKEY || rdbType == RdbFormat.TYPE_PATH_HASH)) {
            // formats of hashes that Redis only had before version 7.4
            return false;
        }
        if (rdbType == RdbFormat.TYPE_MODULE) {
            return readModule(in.length(), in, into);
        }
        return read(format -> format.reads(rdbType), rdbType, in, into);
    }

    /** As the other method, for the type of a module with this ID. */
    static boolean readModule(long id, RdbInput in, RdbValue into) throws IOException {
        return read(format -> format.module().equals(ModuleData.typeName(id)), ModuleData.rdbType(id), in, into);
    }

    private static boolean read(Predicate<ValueFormat> reader, int rdbType, RdbInput in, RdbValue into) throws IOException {
        for (ValueFormat format : ALL) {
            if (reader.test(format)) {
                into.read(format, rdbType, in);
                return true;
            }
        }
        return false;
    }
}
