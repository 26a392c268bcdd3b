package io.granary.slots.set;

import io.granary.slots.command.CollectionLimits;
import io.granary.slots.command.Effects;
import io.granary.slots.command.ExpiringValue;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.ValueDigest;
import io.granary.slots.command.ValueKind;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.members.ExpiringMembers;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.packed.IntegerSet;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.Trees;
import io.granary.slots.tree.ValueHead;
import java.lang.foreign.MemorySegment;

/**
 * The set type, as the rest of the server uses it. The parts of a large set are listpacks of members. If one of its members expires,
 * the expiry of each member follows it.
 */
public final class SetKind implements ValueKind {

    /** A member and its expiry. */
    private static final int STEP = 2;

    @Override
    public ValueType type() {
        return ValueType.SET;
    }

    @Override
    public boolean isValid(Encoding encoding, MemorySegment bytes, long offset, long length) {
        return encoding == Encoding.INTSET
                ? IntegerSet.isValid(bytes, offset, length) : ValueKind.super.isValid(encoding, bytes, offset, length);
    }

    @Override
    public int together(Encoding encoding) {
        return encoding.hasExpiries() ? 2 : 1;
    }

    @Override
    public FeatureLevel since(Encoding encoding) {
        return encoding.expires() ? FeatureLevel.V0_7_0 : FeatureLevel.REDIS;
    }

    @Override
    public long size(SlotStore store, long record) {
        return new SetValue(store, record, 0).size();
    }

    @Override
    public Encoding encodingOf(Encoding form, MemorySegment bytes, long offset, long length, CollectionLimits limits) {
        if (form == Encoding.INTSET) {
            return Encoding.INTSET;
        }
        boolean expiring = form.hasExpiries();
        boolean small = Listpack.count(bytes, offset) / (expiring ? STEP : 1) <= limits.setEntries()
                && Listpack.longest(bytes, offset) <= limits.setValueBytes();
        Encoding encoding = small ? Encoding.LISTPACK : Encoding.HASHTABLE;
        // the first member has the earliest expiry
        long first = Listpack.first(offset);
        return expiring
                ? encoding.expiring(!Listpack.isEnd(bytes, first) && Listpack.integer(bytes, Listpack.next(bytes, first)) != 0) : encoding;
    }

    @Override
    public long grow(SlotStore store, long record, long hash) {
        SetValue set = new SetValue(store, record, hash);
        set.growIfTooLarge();
        return set.record();
    }

    @Override
    public long applyLimits(SlotStore store, long record, long hash, CollectionLimits limits) {
        if (store.encoding(record) == Encoding.LISTPACK.code) {
            return record;
        }
        SetValue set = new SetValue(store, record, hash);
        try {
            set.expect(set.size(), limits);
            set.packIntegers(limits);
            set.growIfTooLarge();
        } catch (MemoryExhaustedException _) {
            // The set is complete in its present encoding.
        }
        return set.record();
    }

    @Override
    public ExpiringValue expiring(SlotStore store, long record, Trees trees) {
        return new SetValue(store, record, store.hash(record), trees, 0);
    }

    @Override
    public void arrived(SlotStore store, long record, long hash) {
        if (Encoding.of(store.encoding(record)).hasExpiries()) {
            new SetValue(store, record, hash).noteExpiries();
        }
    }

    @Override
    public void pack(Trees trees, ValueHead value, long leaf, ListpackBuilder into) {
        boolean expiring = value.expiring() > 0;
        trees.set().readLeaf(leaf, member -> {
            into.add(member.memory(), member.fieldOffset(), member.fieldLength());
            if (expiring) {
                into.add(Math.max(0, member.expiryMs()));
            }
        });
    }

    @Override
    public long add(SlotStore store, long record, long hash, MemorySegment bytes, long listpack, CollectionLimits limits) {
        SetValue set = new SetValue(store, record, hash);
        PackedElement member = new PackedElement();
        int step = set.step();
        // Each new member of a packed set costs a walk over all others.
        set.expect(Listpack.count(bytes, listpack) / step, limits);
        set.growFor(Listpack.bytes(bytes, listpack));
        for (long at = Listpack.first(listpack); !Listpack.isEnd(bytes, at); at = Listpack.skip(bytes, at, step)) {
            set.add(member.read(bytes, at), limits);
            long expiryMs = step == 1 ? ExpiringMembers.NO_EXPIRY : SetValue.expiry(bytes, Listpack.next(bytes, at));
            if (expiryMs != ExpiringMembers.NO_EXPIRY) {
                set.expire(member.bytes(), member.offset(), member.length(), expiryMs, limits);
            }
        }
        return set.record();
    }

    @Override
    public void repeat(Effects effects, SlotStore store, long record, MemorySegment bytes, long listpack) {
        int step = Encoding.of(store.encoding(record)).hasExpiries() ? STEP : 1;
        effects.request(store, record, 2 + (int) Listpack.count(bytes, listpack) / step, "SADD");
        PackedElement member = new PackedElement();
        for (long at = Listpack.first(listpack); !Listpack.isEnd(bytes, at); at = Listpack.skip(bytes, at, step)) {
            effects.argCopy(member.read(bytes, at));
        }
        for (long at = Listpack.first(listpack); step > 1 && !Listpack.isEnd(bytes, at); at = Listpack.skip(bytes, at, step)) {
            long expiryMs = SetValue.expiry(bytes, Listpack.next(bytes, at));
            if (expiryMs != ExpiringMembers.NO_EXPIRY) {
                effects.request(store, record, 6, "SPEXPIREAT").arg(expiryMs).arg("MEMBERS").arg(1).argCopy(member.read(bytes, at));
            }
        }
    }

    @Override
    public void digest(SlotStore store, long record, ValueDigest digest) {
        SetCursor cursor = new SetCursor(new SetValue(store, record, 0));
        while (cursor.next()) {
            PackedElement member = cursor.member();
            if (cursor.expiryMs() == ExpiringMembers.NO_EXPIRY) {
                digest.unordered(member.bytes(), member.offset(), member.length());
            } else {
                digest.part(member.bytes(), member.offset(), member.length());
                digest.expires(cursor.expiryMs());
                digest.endElement();
            }
        }
    }
}
