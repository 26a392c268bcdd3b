package io.granary.slots.hash;

import io.granary.slots.command.CollectionLimits;
import io.granary.slots.command.Effects;
import io.granary.slots.command.ExpiringValue;
import io.granary.slots.command.ValueDigest;
import io.granary.slots.command.ValueKind;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.Trees;
import io.granary.slots.tree.ValueHead;
import java.lang.foreign.MemorySegment;

/**
 * The hash type, as the rest of the server uses it. The parts of a large hash are listpacks of fields, values and expiries.
 * Every field has an expiry there: 0 stands for none.
 */
public final class HashKind implements ValueKind {

    private static final int STEP = 3;

    @Override
    public ValueType type() {
        return ValueType.HASH;
    }

    @Override
    public int together(Encoding encoding) {
        return encoding.hasExpiries() ? 3 : 2;
    }

    @Override
    public long size(SlotStore store, long record) {
        return new HashValue(store, record, 0, store.newTrees()).size();
    }

    /** Every field has an expiry there. */
    @Override
    public int togetherInPart(Encoding encoding) {
        return together(Encoding.LISTPACK_EXPIRING);
    }

    @Override
    public Encoding encodingOf(Encoding form, MemorySegment bytes, long offset, long length, CollectionLimits limits) {
        boolean expiring = form.hasExpiries();
        boolean small = Listpack.count(bytes, offset) / (expiring ? STEP : 2) <= limits.hashEntries()
                && Listpack.longest(bytes, offset) <= limits.hashValueBytes();
        if (expiring) {
            // the first field has the earliest expiry
            boolean expires = Listpack.integer(bytes, Listpack.skip(bytes, Listpack.first(offset), 2)) != 0;
            return (small ? Encoding.LISTPACK : Encoding.HASHTABLE).expiring(expires);
        }
        return small ? Encoding.LISTPACK : Encoding.HASHTABLE;
    }

    @Override
    public long grow(SlotStore store, long record, long hash) {
        HashValue value = new HashValue(store, record, hash, store.newTrees());
        value.growIfTooLarge();
        return value.record();
    }

    @Override
    public void arrived(SlotStore store, long record, long hash) {
        if (Encoding.of(store.encoding(record)).expires()) {
            new HashValue(store, record, hash, store.newTrees()).noteDeadline();
        }
    }

    @Override
    public ExpiringValue expiring(SlotStore store, long record, Trees trees) {
        return new HashValue(store, record, store.hash(record), trees);
    }

    @Override
    public void pack(Trees trees, ValueHead value, long leaf, ListpackBuilder into) {
        trees.fields().readLeaf(leaf, entry -> {
            into.add(entry.memory(), entry.fieldOffset(), entry.fieldLength());
            into.add(entry.memory(), entry.valueOffset(), entry.valueLength());
            into.add(Math.max(0, entry.expiryMs()));
        });
    }

    @Override
    public long add(SlotStore store, long record, long hash, MemorySegment bytes, long listpack, CollectionLimits limits) {
        HashValue value = new HashValue(store, record, hash, store.newTrees());
        PackedElement field = new PackedElement();
        PackedElement of = new PackedElement();
        // Each new field of a packed hash costs a walk over all others. The expiries may take a third of a part.
        value.expect(Listpack.count(bytes, listpack) / STEP, 0, limits);
        value.growFor(Listpack.bytes(bytes, listpack) / 2);
        for (long at = Listpack.first(listpack); !Listpack.isEnd(bytes, at); at = Listpack.skip(bytes, at, STEP)) {
            long valueAt = Listpack.next(bytes, at);
            field.read(bytes, at);
            of.read(bytes, valueAt);
            value.expect(1, Math.max(field.length(), of.length()), limits);
            long expiryMs = HashValue.expiry(bytes, Listpack.next(bytes, valueAt));
            value.put(field.bytes(), field.offset(), field.length(), of.bytes(), of.offset(), of.length(), expiryMs,
                    limits);
        }
        return value.record();
    }

    @Override
    public void repeat(Effects effects, SlotStore store, long record, MemorySegment bytes, long listpack) {
        int fields = (int) (Listpack.count(bytes, listpack) / STEP);
        effects.request(store, record, 2 + 2 * fields, "HSET");
        PackedElement element = new PackedElement();
        for (long at = Listpack.first(listpack); !Listpack.isEnd(bytes, at); at = Listpack.skip(bytes, at, STEP)) {
            effects.argCopy(element.read(bytes, at));
            effects.argCopy(element.read(bytes, Listpack.next(bytes, at)));
        }
        for (long at = Listpack.first(listpack); !Listpack.isEnd(bytes, at); at = Listpack.skip(bytes, at, STEP)) {
            long expiryMs = Listpack.integer(bytes, Listpack.skip(bytes, at, 2));
            if (expiryMs > 0) {
                effects.request(store, record, 6, "HPEXPIREAT").arg(expiryMs).arg("FIELDS").arg(1).argCopy(element.read(bytes, at));
            }
        }
    }

    @Override
    public void digest(SlotStore store, long record, ValueDigest digest) {
        HashCursor cursor = new HashValue(store, record, 0, store.newTrees()).cursor();
        while (cursor.next()) {
            PackedElement field = cursor.field();
            PackedElement value = cursor.value();
            digest.part(field.bytes(), field.offset(), field.length());
            digest.part(value.bytes(), value.offset(), value.length());
            if (cursor.expiryMs() != HashValue.NO_EXPIRY) {
                digest.expires(cursor.expiryMs());
            }
            digest.endElement();
        }
    }
}
