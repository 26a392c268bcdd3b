package io.granary.slots.list;

import io.granary.slots.command.CollectionLimits;
import io.granary.slots.command.Effects;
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

/** The list type, as the rest of the server uses it. */
public final class ListKind implements ValueKind {

    @Override
    public ValueType type() {
        return ValueType.LIST;
    }

    @Override
    public long size(SlotStore store, long record) {
        return new ListValue(store, record, 0).size();
    }

    @Override
    public Encoding encodingOf(Encoding form, MemorySegment bytes, long offset, long length, CollectionLimits limits) {
        return ListValue.exceeds(limits.listNode(), length, Listpack.count(bytes, offset), 1)
                ? Encoding.QUICKLIST : Encoding.LISTPACK;
    }

    @Override
    public void digest(SlotStore store, long record, ValueDigest digest) {
        ListCursor cursor = new ListValue(store, record, 0).from(0, false);
        while (cursor.next()) {
            PackedElement element = cursor.element();
            digest.ordered(element.bytes(), element.offset(), element.length());
        }
    }

    @Override
    public long grow(SlotStore store, long record, long hash) {
        ListValue list = new ListValue(store, record, hash);
        list.growIfTooLarge();
        return list.record();
    }

    @Override
    public void pack(Trees trees, ValueHead value, long leaf, ListpackBuilder into) {
        trees.list().readLeaf(leaf, into);
    }

    @Override
    public long add(SlotStore store, long record, long hash, MemorySegment bytes, long listpack, CollectionLimits limits) {
        ListValue list = new ListValue(store, record, hash);
        if (limits != CollectionLimits.NONE) {
            list.grow(Listpack.count(bytes, listpack), Listpack.bytes(bytes, listpack), limits);
        }
        list.pushAll(bytes, listpack);
        return list.record();
    }

    @Override
    public void repeat(Effects effects, SlotStore store, long record, MemorySegment bytes, long listpack) {
        effects.request(store, record, 2 + (int) Listpack.count(bytes, listpack), "RPUSH").elements(bytes, listpack);
    }
}
