package io.granary.slots.set;

import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.IntegerSet;
import io.granary.slots.packed.Listpack;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * Edits the intset in the record of a key: the members of a small set that are all integers. An edit may move the record, so each
 * method returns it. The caller holds the slot's lock.
 */
final class IntegerMembers {

    private IntegerMembers() {}

    /** Inserts a member that is not in the set yet, before the one at an index. */
    static long insert(SlotStore store, long record, long hash, int index, long value) {
        MemorySegment memory = store.memory();
        long grown = record;
        int width = IntegerSet.width(memory, store.valueOffset(grown));
        if (IntegerSet.widthOf(value) > width) {
            width = IntegerSet.widthOf(value);
            grown = widen(store, grown, hash, width);
        }
        int count = IntegerSet.count(memory, store.valueOffset(grown));
        grown = store.splice(grown, hash, IntegerSet.HEADER_BYTES + (long) index * width, 0, width);
        IntegerSet.writeHeader(memory, store.valueOffset(grown), width, count + 1);
        IntegerSet.set(memory, store.valueOffset(grown), index, value);
        return grown;
    }

    /** Gives all members more bytes. */
    private static long widen(SlotStore store, long record, long hash, int width) {
        MemorySegment memory = store.memory();
        int count = IntegerSet.count(memory, store.valueOffset(record));
        int old = IntegerSet.width(memory, store.valueOffset(record));
        long before = store.valueLength(record);
        long grown = store.splice(record, hash, before, 0, IntegerSet.HEADER_BYTES + (long) count * width - before);
        long start = store.valueOffset(grown);
        for (int i = count - 1; i >= 0; i--) {
            IntegerSet.writeHeader(memory, start, old, count);
            long value = IntegerSet.get(memory, start, i);
            IntegerSet.writeHeader(memory, start, width, count);
            IntegerSet.set(memory, start, i, value);
        }
        IntegerSet.writeHeader(memory, start, width, count);
        return grown;
    }

    static long removeAt(SlotStore store, long record, long hash, long index) {
        MemorySegment memory = store.memory();
        int width = IntegerSet.width(memory, store.valueOffset(record));
        int count = IntegerSet.count(memory, store.valueOffset(record));
        long shrunk = store.splice(record, hash, IntegerSet.HEADER_BYTES + index * width, width, 0);
        IntegerSet.writeHeader(memory, store.valueOffset(shrunk), width, count - 1);
        return shrunk;
    }

    /** The length of the longest member as text. Integers are sorted, so this is the first or the last one. */
    static int longestText(MemorySegment memory, long intset) {
        int count = IntegerSet.count(memory, intset);
        if (count == 0) {
            return 0;
        }
        int first = Long.toString(IntegerSet.get(memory, intset, 0)).length();
        return Math.max(first, Long.toString(IntegerSet.get(memory, intset, count - 1)).length());
    }

    /** Converts the members into a listpack with another encoding. */
    static long toListpack(SlotStore store, long record, long hash, Encoding encoding) {
        MemorySegment memory = store.memory();
        long intset = store.valueOffset(record);
        int count = IntegerSet.count(memory, intset);
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment packed = arena.allocate(Listpack.EMPTY_BYTES + (long) count * Listpack.ELEMENT_EXTRA_BYTES_MAX);
            long at = Listpack.first(0);
            for (int i = 0; i < count; i++) {
                at = Listpack.write(IntegerSet.get(memory, intset, i), packed, at);
            }
            Listpack.writeEnd(packed, at);
            Listpack.writeHeader(packed, 0, at + 1, count);
            return store.overwrite(record, hash, packed, 0, at + 1, encoding.kind(ValueType.SET), store.expiry(record));
        }
    }

    /** Replaces the value with an intset of these different integers. */
    static long overwrite(SlotStore store, long record, long hash, long[] values) {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment integers = arena.allocate(IntegerSet.HEADER_BYTES + (long) values.length * Long.BYTES);
            long bytes = IntegerSet.writeSorted(values, integers);
            return store.overwrite(record, hash, integers, 0, bytes, Encoding.INTSET.kind(ValueType.SET), store.expiry(record));
        }
    }
}
