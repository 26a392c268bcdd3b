package io.granary.persistence.rdb;

import io.granary.slots.command.ElementExpiry;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.IntegerSet;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.ValueHead;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * The formats of sets in an RDB: member by member, or as an intset or a listpack in a single string. Since Redis 8.12, there are also
 * formats with an expiry for each member.
 */
final class SetFormat extends ValueFormat {

    /** The first RDB version with sets as listpacks. */
    private static final int VERSION_OF_LISTPACKS = 11;

    /** The number of listpack elements for a member that may expire. The last one is the expiry, or 0 for none. */
    private static final int EXPIRING_STEP = 2;

    SetFormat() {
        super(ValueType.SET, RdbFormat.TYPE_SET, RdbFormat.TYPE_SET_INTSET, RdbFormat.TYPE_SET_LISTPACK, RdbFormat.TYPE_SET_EXPIRING,
                RdbFormat.TYPE_SET_LISTPACK_EXPIRING);
    }

    @Override
    int rdbType(Encoding encoding, int version) {
        return switch (encoding) {
            case INTSET -> RdbFormat.TYPE_SET_INTSET;
            case LISTPACK_EXPIRING -> RdbFormat.TYPE_SET_LISTPACK_EXPIRING;
            case HASHTABLE_EXPIRING -> RdbFormat.TYPE_SET_EXPIRING;
            case LISTPACK -> version >= VERSION_OF_LISTPACKS ? RdbFormat.TYPE_SET_LISTPACK : RdbFormat.TYPE_SET;
            // If no member expires any more, the format without expiries only loses the name of the encoding.
            default -> RdbFormat.TYPE_SET;
        };
    }

    @Override
    void write(int rdbType, Encoding encoding, MemorySegment bytes, long offset, long length, RdbOutput out)
            throws IOException {
        int step = encoding.hasExpiries() ? EXPIRING_STEP : 1;
        switch (rdbType) {
            case RdbFormat.TYPE_SET -> {
                out.length(Listpack.count(bytes, offset) / step);
                members(bytes, offset, step, out);
            }
            case RdbFormat.TYPE_SET_EXPIRING -> {
                out.littleEndianLong(0);
                out.length(Listpack.count(bytes, offset) / step);
                expiring(bytes, offset, out);
            }
            case RdbFormat.TYPE_SET_LISTPACK_EXPIRING -> {
                out.littleEndianLong(ExpiryOrder.expiryMs(bytes, Listpack.first(offset), step));
                out.string(bytes, offset, length);
            }
            default -> out.string(bytes, offset, length);
        }
    }

    @Override
    int rdbType(ValueHead value, int version) {
        return value.expiring() > 0 ? RdbFormat.TYPE_SET_EXPIRING : RdbFormat.TYPE_SET;
    }

    @Override
    void begin(int rdbType, ValueHead value, RdbOutput out) throws IOException {
        if (rdbType == RdbFormat.TYPE_SET_EXPIRING) {
            out.littleEndianLong(0);
        }
        out.length(value.elements());
    }

    @Override
    void part(int rdbType, MemorySegment bytes, RdbOutput out) throws IOException {
        if (rdbType == RdbFormat.TYPE_SET_EXPIRING) {
            expiring(bytes, 0, out);
        } else {
            out.elements(bytes, 0);
        }
    }

    private static void members(MemorySegment bytes, long listpack, int step, RdbOutput out) throws IOException {
        PackedElement member = new PackedElement();
        for (long at = Listpack.first(listpack); !Listpack.isEnd(bytes, at); at = Listpack.skip(bytes, at, step)) {
            out.string(member.read(bytes, at));
        }
    }

    /** Writes each member after its expiry, as {@link HashFormat} does with fields. */
    private static void expiring(MemorySegment bytes, long listpack, RdbOutput out) throws IOException {
        PackedElement member = new PackedElement();
        for (long at = Listpack.first(listpack); !Listpack.isEnd(bytes, at); at = Listpack.skip(bytes, at, EXPIRING_STEP)) {
            long expiryMs = ExpiryOrder.expiryMs(bytes, at, EXPIRING_STEP);
            out.length(expiryMs == 0 ? 0 : expiryMs + 1);
            out.string(member.read(bytes, at));
        }
    }

    @Override
    @Nullable RdbEntries entries(int rdbType, RdbInput in) throws IOException {
        if (rdbType == RdbFormat.TYPE_SET) {
            return in.entries("a number of members", into -> in.elements(into, 1));
        }
        if (rdbType != RdbFormat.TYPE_SET_EXPIRING) {
            return null;
        }
        long earliestMs = in.littleEndianLong();
        return in.entries("a number of members", into -> {
            long expiry = in.length();
            in.elements(into, 1);
            long expiryMs = expiry == 0 ? 0 : earliestMs + expiry - 1;
            if (expiryMs < 0) {
                throw in.damage("the expiry of a member is no time");
            }
            into.add(Math.min(expiryMs, ElementExpiry.MS_MAX));
        });
    }

    @Override
    Encoding partForm(int rdbType) {
        return rdbType == RdbFormat.TYPE_SET_EXPIRING ? Encoding.LISTPACK_EXPIRING : Encoding.LISTPACK;
    }

    @Override
    Encoding whole(int rdbType, RdbInput in, NativeBytes entries) throws IOException {
        if (rdbType == RdbFormat.TYPE_SET_EXPIRING) {
            EntryOrder.rewrite(entries, (gathered, members) -> ExpiryOrder.sort(gathered, EXPIRING_STEP, members));
            return expiring(in, entries);
        }
        if (Listpack.isEnd(entries.segment(), Listpack.first(0)) || !UniqueElements.areUnique(entries.segment(), 1)) {
            throw in.damage("a set is empty or has a member twice");
        }
        return Encoding.LISTPACK;
    }

    private static Encoding expiring(RdbInput in, NativeBytes members) throws IOException {
        MemorySegment bytes = members.segment();
        long elements = Listpack.count(bytes, 0);
        if (elements == 0 || elements % EXPIRING_STEP != 0 || !ExpiryOrder.isValid(bytes, EXPIRING_STEP)
                || !UniqueElements.areUnique(bytes, EXPIRING_STEP)) {
            throw in.damage("a set is damaged: it is empty, has a member twice, or lacks an expiry");
        }
        ExpiryOrder.clamp(members, EXPIRING_STEP);
        return Encoding.LISTPACK_EXPIRING;
    }

    @Override
    Encoding read(int rdbType, RdbInput in, NativeBytes into) throws IOException {
        if (rdbType == RdbFormat.TYPE_SET_INTSET) {
            in.string(into);
            if (!IntegerSet.isValid(into.segment(), 0, into.length())) {
                throw in.damage("a set of integers is damaged");
            }
            return Encoding.INTSET;
        }
        if (rdbType == RdbFormat.TYPE_SET_LISTPACK_EXPIRING) {
            // skips the earliest expiry, because the first member has it as well
            in.littleEndianLong();
            in.listpack(into);
            return expiring(in, into);
        }
        in.listpack(into);
        return whole(rdbType, in, into);
    }
}
