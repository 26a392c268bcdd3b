package io.granary.persistence.rdb;

import io.granary.slots.command.ElementExpiry;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.ValueHead;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * The formats of hashes in an RDB: field by field, or as a listpack in a single string. Before Redis 7, this string was a
 * ziplist, and before Redis 2.6 a zipmap. Since Redis 7.4 and Valkey 9, there are also formats with an expiry for each field.
 */
final class HashFormat extends ValueFormat {

    /** The first RDB version with hashes as listpacks. */
    private static final int VERSION_OF_LISTPACKS = 10;

    private static final int VERSION_OF_EXPIRIES = 12;

    /** The number of listpack elements for a field that may expire. The last one is the expiry. */
    private static final int EXPIRING_STEP = 3;

    HashFormat() {
        super(ValueType.HASH, RdbFormat.TYPE_HASH, RdbFormat.TYPE_HASH_ZIPMAP, RdbFormat.TYPE_HASH_ZIPLIST, RdbFormat.TYPE_HASH_LISTPACK,
                RdbFormat.TYPE_HASH_EXPIRING, RdbFormat.TYPE_HASH_LISTPACK_EXPIRING, RdbFormat.TYPE_HASH_EXPIRING_VALKEY);
    }

    // -- writing

    @Override
    int rdbType(Encoding encoding, int version) {
        if (version == RdbWriter.VERSION_OF_VALKEY) {
            boolean expiring = encoding == Encoding.LISTPACK_EXPIRING || encoding == Encoding.HASHTABLE_EXPIRING;
            return expiring ? RdbFormat.TYPE_HASH_EXPIRING_VALKEY : RdbFormat.TYPE_HASH;
        }
        return switch (encoding) {
            case LISTPACK_EXPIRING -> RdbFormat.TYPE_HASH_LISTPACK_EXPIRING;
            case HASHTABLE_EXPIRING -> RdbFormat.TYPE_HASH_EXPIRING;
            // If no field of the hash expires any more, the format without expiries only loses the name of the encoding.
            case LISTPACK_PERSISTED ->
                    version >= VERSION_OF_EXPIRIES ? RdbFormat.TYPE_HASH_LISTPACK_EXPIRING : RdbFormat.TYPE_HASH;
            case LISTPACK -> version >= VERSION_OF_LISTPACKS ? RdbFormat.TYPE_HASH_LISTPACK : RdbFormat.TYPE_HASH;
            default -> RdbFormat.TYPE_HASH;
        };
    }

    @Override
    void write(int rdbType, Encoding encoding, MemorySegment bytes, long offset, long length, RdbOutput out)
            throws IOException {
        switch (rdbType) {
            case RdbFormat.TYPE_HASH -> {
                int step = encoding.hasExpiries() ? EXPIRING_STEP : 2;
                out.length(Listpack.count(bytes, offset) / step);
                fields(bytes, offset, step, out);
            }
            case RdbFormat.TYPE_HASH_EXPIRING -> {
                out.littleEndianLong(0);
                out.length(Listpack.count(bytes, offset) / EXPIRING_STEP);
                expiring(bytes, offset, out);
            }
            case RdbFormat.TYPE_HASH_LISTPACK_EXPIRING -> {
                out.littleEndianLong(0);
                out.string(bytes, offset, length);
            }
            case RdbFormat.TYPE_HASH_EXPIRING_VALKEY -> {
                out.length(Listpack.count(bytes, offset) / EXPIRING_STEP);
                expiringOfValkey(bytes, offset, out);
            }
            default -> out.string(bytes, offset, length);
        }
    }

    @Override
    int rdbType(ValueHead value, int version) {
        if (value.expiring() == 0) {
            return RdbFormat.TYPE_HASH;
        }
        return version == RdbWriter.VERSION_OF_VALKEY ? RdbFormat.TYPE_HASH_EXPIRING_VALKEY : RdbFormat.TYPE_HASH_EXPIRING;
    }

    @Override
    void begin(int rdbType, ValueHead value, RdbOutput out) throws IOException {
        if (rdbType == RdbFormat.TYPE_HASH_EXPIRING) {
            out.littleEndianLong(0);
        }
        out.length(value.elements());
    }

    @Override
    void part(int rdbType, MemorySegment bytes, RdbOutput out) throws IOException {
        if (rdbType == RdbFormat.TYPE_HASH_EXPIRING) {
            expiring(bytes, 0, out);
        } else if (rdbType == RdbFormat.TYPE_HASH_EXPIRING_VALKEY) {
            expiringOfValkey(bytes, 0, out);
        } else {
            fields(bytes, 0, EXPIRING_STEP, out);
        }
    }

    /** Writes fields and values without expiries. */
    private static void fields(MemorySegment bytes, long listpack, int step, RdbOutput out) throws IOException {
        PackedElement element = new PackedElement();
        for (long at = Listpack.first(listpack); !Listpack.isEnd(bytes, at); at = Listpack.skip(bytes, at, step)) {
            out.string(element.read(bytes, at));
            out.string(element.read(bytes, Listpack.next(bytes, at)));
        }
    }

    /**
     * Writes each field after its expiry. In this format, expiries are relative to the earliest one plus 1, and 0 stands for
     * none. This class always writes 0 as the earliest expiry.
     */
    private static void expiring(MemorySegment bytes, long listpack, RdbOutput out) throws IOException {
        PackedElement element = new PackedElement();
        for (long at = Listpack.first(listpack); !Listpack.isEnd(bytes, at); at = Listpack.skip(bytes, at, EXPIRING_STEP)) {
            long valueAt = Listpack.next(bytes, at);
            long expiryMs = Listpack.integer(bytes, Listpack.next(bytes, valueAt));
            out.length(expiryMs == 0 ? 0 : expiryMs + 1);
            out.string(element.read(bytes, at));
            out.string(element.read(bytes, valueAt));
        }
    }

    /** Writes each field with its value and its expiry. -1 stands for none. */
    private static void expiringOfValkey(MemorySegment bytes, long listpack, RdbOutput out) throws IOException {
        PackedElement element = new PackedElement();
        for (long at = Listpack.first(listpack); !Listpack.isEnd(bytes, at); at = Listpack.skip(bytes, at, EXPIRING_STEP)) {
            long valueAt = Listpack.next(bytes, at);
            out.string(element.read(bytes, at));
            out.string(element.read(bytes, valueAt));
            long expiryMs = Listpack.integer(bytes, Listpack.next(bytes, valueAt));
            out.littleEndianLong(expiryMs == 0 ? -1 : expiryMs);
        }
    }

    // -- reading

    /** Reads the fields with their values and expiries. An expiry of 0 stands for none. */
    @Override
    @Nullable RdbEntries entries(int rdbType, RdbInput in) throws IOException {
        if (rdbType == RdbFormat.TYPE_HASH) {
            return in.entries("a number of fields", into -> {
                in.elements(into, 2);
                into.add(0);
            });
        }
        if (rdbType == RdbFormat.TYPE_HASH_EXPIRING_VALKEY) {
            return in.entries("a number of fields", into -> {
                in.elements(into, 2);
                // unix time, or -1
                into.add(time(in.littleEndianLong() + 1, -1, in));
            });
        }
        if (rdbType != RdbFormat.TYPE_HASH_EXPIRING) {
            return null;
        }
        long earliestMs = in.littleEndianLong();
        return in.entries("a number of fields", into -> {
            long expiry = in.length();
            in.elements(into, 2);
            into.add(time(expiry, earliestMs - 1, in));
        });
    }

    /** The expiry of a field, or 0 for none. {@code expiry} is relative to {@code baseMs}, and 0 for none. */
    private static long time(long expiry, long baseMs, RdbInput in) throws RdbException {
        long expiryMs = expiry == 0 ? 0 : baseMs + expiry;
        if (expiryMs < 0) {
            throw in.damage("the expiry of a field is no time");
        }
        return Math.min(expiryMs, ElementExpiry.MS_MAX);
    }

    /** The fields may come in any order. The listpack orders them by their expiry, with the fields that do not expire at the end. */
    @Override
    Encoding whole(int rdbType, RdbInput in, NativeBytes entries) throws IOException {
        EntryOrder.rewrite(entries, (gathered, fields) -> {
            if (rdbType == RdbFormat.TYPE_HASH) {
                for (long at = Listpack.first(0); !Listpack.isEnd(gathered, at); at = Listpack.skip(gathered, at, EXPIRING_STEP)) {
                    fields.copy(gathered, at, 2);
                }
            } else {
                ExpiryOrder.sort(gathered, EXPIRING_STEP, fields);
            }
        });
        return checked(rdbType != RdbFormat.TYPE_HASH, in, entries);
    }

    @Override
    Encoding read(int rdbType, RdbInput in, NativeBytes into) throws IOException {
        boolean expiring = rdbType == RdbFormat.TYPE_HASH_LISTPACK_EXPIRING;
        if (expiring) {
            // skips the earliest expiry, because the first field contains it as well
            in.littleEndianLong();
        }
        if (expiring || rdbType == RdbFormat.TYPE_HASH_LISTPACK) {
            in.listpack(into);
        } else {
            ListpackBuilder fields = new ListpackBuilder(into);
            readOld(rdbType, in, fields);
            fields.end();
        }
        return checked(expiring, in, into);
    }

    private static Encoding checked(boolean expiring, RdbInput in, NativeBytes fields) throws IOException {
        int step = expiring ? EXPIRING_STEP : 2;
        long elements = Listpack.count(fields.segment(), 0);
        if (elements == 0 || elements % step != 0 || (expiring && !ExpiryOrder.isValid(fields.segment(), EXPIRING_STEP))
                || !UniqueElements.areUnique(fields.segment(), step)) {
            throw in.damage("a hash is damaged: it is empty, has a field twice, or lacks a value");
        }
        if (expiring) {
            ExpiryOrder.clamp(fields, EXPIRING_STEP);
        }
        return expiring ? Encoding.LISTPACK_EXPIRING : Encoding.LISTPACK;
    }

    private static void readOld(int rdbType, RdbInput in, ListpackBuilder fields) throws IOException {
        try (NativeBytes old = new NativeBytes()) {
            in.string(old);
            if (!(rdbType == RdbFormat.TYPE_HASH_ZIPLIST ? Ziplist.copy(old, fields) : Zipmap.copy(old, fields))) {
                throw in.damage("a hash is damaged");
            }
        }
    }
}
